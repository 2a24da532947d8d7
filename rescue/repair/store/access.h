// Which object store, and with which right: what an operator says, and what the cluster's own
// backup program (etcdbrctl) was given. Its secrets are taken in the form in which they are mounted
// there (etcd-backup-restore v0.44, pkg/snapstore).
//
//     s3://BUCKET/PREFIX       S3, MinIO, Ceph, ECS, OCS        abs://CONTAINER/PREFIX     Azure
//     gs://BUCKET/PREFIX       Google Cloud Storage             swift://CONTAINER/PREFIX   OpenStack
//     oss://BUCKET/PREFIX      Alibaba
#pragma once

#include "rescue/common/base/fields.h"

namespace rescue::store {

struct Access {
  std::string scheme;  // "s3"
  std::string bucket;
  std::string prefix;    // without a slash at its end; may name a single object
  std::string endpoint;  // "https://HOST:PORT/PATH"; empty: the provider's own
  std::string ca;        // PEM, for servers with a private CA; empty: the system's
  Fields secret;         // by etcdbrctl's names; old names are replaced

  std::string Field(const std::string& name) const { return ValueIn(secret, name); }
  bool Has(const std::string& name) const { return !Field(name).empty(); }
  // As messages call it.
  std::string Label() const;
};

// True for a text that begins with one of the schemes above.
bool IsStore(std::string_view from);

struct AccessOptions {
  std::string secret;    // a folder with a file for each field, or a JSON file; empty: see below
  std::string endpoint;  // overrides the secret's
  std::string ca;        // a PEM file; overrides the secret's

  bool operator==(const AccessOptions&) const = default;
};

// Without a named secret: systemd's credential etcd-rescue.store-secret, then the variables that
// etcdbrctl and the providers' own programs read. Errors (kUsage): "bad-store", "no-store-secret";
// those of reading.
Result<Access> ReadAccess(std::string_view from, const AccessOptions& options);

// Between the two processes; it holds the secret.
std::string ToText(const Access& access);
Result<Access> FromText(std::string_view text);

}  // namespace rescue::store
