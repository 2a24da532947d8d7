// Checks the certificates of the node's etcd. Expired peer certificates cut off members that are
// all alive, which looks like quorum loss.
#pragma once

#include "rescue/advice/node/certificates.h"
#include "rescue/repair/datadir/data_dir.h"
#include "rescue/repair/observe/live_source.h"

namespace rescue::observe {

node::CertificateFaults FindCertificateFaults(const datadir::Target& target);

// Returns the certificate problems as warnings for a plan that was not refused.
std::vector<std::string> CertificateWarnings(const datadir::Target& target);

// Returns a warning for each certificate that is not valid for the address that etcd will use.
std::vector<std::string> CertificateAddressWarnings(const datadir::Target& target,
                                                    const std::vector<std::string>& peer_urls);

// Returns all problems for a diagnosis. `view` is the one that the layout's paths are in.
std::vector<causes::CertificateProblem> ListCertificateProblems(
    const datadir::Target& target, const FileView& view, const node::CertificateFaults& faults,
    const std::vector<std::string>& peer_urls, const LiveCertificateProblems& live);

}  // namespace rescue::observe
