// Objects of Kubernetes that somebody deleted, and the documents with which `kubectl create` brings
// them back.
#pragma once

#include "rescue/datadir/data_dir.h"
#include "rescue/session/options.h"
#include "rescue/undelete/report.h"

namespace rescue::undelete {

struct MissingRequest {
  // "shop" (a namespace with what went with it, or an object that has none), "vault/db",
  // "widgets.example.com" (a definition with its objects). None: everything.
  std::vector<std::string> names;
  session::BackupOptions backup;  // `from` is empty: none is looked into
  std::string encryption;  // an EncryptionConfiguration; "": the one of this node's API server
  bool older = false;      // also what was changed after the value that is there
};

struct Document {
  std::string kind;
  std::string text;  // JSON in one line
};

struct FoundMissing {
  Missing missing;
  // In the order in which they can be created; only what has all that it needs.
  std::vector<Document> documents;
  std::vector<std::string> waiting;  // for others that have to be there first, one line each
};

// `documents`: make them, too. Beside an etcd that runs. Errors: those of reading; kUsage
// "nothing-deleted" for a name that nothing deleted has.
Result<FoundMissing> FindMissing(const datadir::Target& target, const MissingRequest& request,
                                 bool documents);

// Of an etcd without Kubernetes: its keys that start so, and their values one after the other.
Result<Missing> FindMissingKeys(
    const datadir::Target& target, const std::string& prefix, const session::BackupOptions& backup,
    const std::function<Status(const MissingObject& key, ByteView value)>& take);

}  // namespace rescue::undelete
