// Checks the certificates of the node's etcd. Expired peer certificates cut off members that are
// all alive, which looks like quorum loss.
#pragma once

#include "rescue/advice/node/certificates.h"
#include "rescue/repair/datadir/data_dir.h"

namespace rescue::live {

node::CertificateFaults FindCertificateFaults(const datadir::Target& target);

// Returns the certificate problems as warnings for a plan that was not refused.
std::vector<std::string> CertificateWarnings(const datadir::Target& target);

// Returns a warning for each certificate that is not valid for the address that etcd will use.
std::vector<std::string> CertificateAddressWarnings(const datadir::Target& target,
                                                    const std::vector<std::string>& peer_urls);

// Returns the path of the peer CA file if it was replaced after the running etcd started, or an
// empty string. etcd reads its CA only at startup.
std::string CaChangedSinceStart(const datadir::Target& target);

}  // namespace rescue::live
