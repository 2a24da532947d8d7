// TLS for connections to etcd members, from the node's configuration or from named files.
#pragma once

#include "rescue/live/network/client.h"
#include "rescue/repair/datadir/data_dir.h"

namespace rescue::live {

using datadir::TlsFiles;

// Returns the certificate that this node's etcd presents when it connects to other members, or
// else the operator's.
TlsFiles PeerTlsFiles(const datadir::Target& target);
// Returns the operator's files, completed by those of the node that etcd's client port should accept.
TlsFiles ClientTlsFiles(const datadir::Target& target);

// Errors: kUsage "bad-certificate" names a file that cannot be loaded.
Result<http::TlsContext> LoadTls(const TlsFiles& files);
// Loads what it can, and accepts any server, because a member with an invalid certificate is alive
// too. No credentials may be sent with this context.
http::TlsContext LoadTlsForProbe(const TlsFiles& files);

}  // namespace rescue::live
