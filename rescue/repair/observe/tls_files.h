// Checks the certificates and keys that etcd is configured with. Private to this library.
#pragma once

#include "rescue/advice/causes/observations.h"
#include "rescue/advice/node/certificates.h"
#include "rescue/live/cluster/live_members.h"
#include "rescue/repair/datadir/data_dir.h"

namespace rescue::observe {

// `view` is the one that the layout's paths are in.
std::vector<causes::CertificateProblem> CheckTlsFiles(const datadir::Target& target,
                                                      const FileView& view,
                                                      const node::CertificateFaults& faults,
                                                      const live::MemberSurvey& survey);

}  // namespace rescue::observe
