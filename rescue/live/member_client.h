// TLS for connections to etcd members, from the node's configuration or from named files.
#pragma once

#include "rescue/http/client.h"
#include "rescue/node/layout.h"

namespace rescue::live {

// PEM files on this machine, named like etcdctl's options. Any of them may be empty.
struct TlsFiles {
  std::string cacert = {};
  std::string cert = {};
  std::string key = {};
  bool insecure_skip_tls_verify = false;
};

// Returns the certificate that this node's etcd presents when it connects to other members.
TlsFiles PeerTlsFiles(const node::Layout& layout);
// Returns a certificate from the node's configuration that etcd's client port should accept.
TlsFiles ClientTlsFiles(const node::Layout& layout);

// Errors: kUsage "bad-certificate" names a file that cannot be loaded.
Result<http::TlsContext> LoadTls(const TlsFiles& files);
// Loads what it can, and accepts any server, because a member with an invalid certificate is alive
// too. No credentials may be sent with this context.
http::TlsContext LoadTlsForProbe(const TlsFiles& files);

}  // namespace rescue::live
