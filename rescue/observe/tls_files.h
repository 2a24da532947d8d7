// Checks the certificates and keys that etcd is configured with. Private to this library.
#pragma once

#include "rescue/causes/observations.h"
#include "rescue/datadir/data_dir.h"
#include "rescue/live/live_members.h"
#include "rescue/node/certificates.h"

namespace rescue::observe {

// `view` is the one that the layout's paths are in.
std::vector<causes::CertificateProblem> CheckTlsFiles(const datadir::Target& target,
                                                      const FileView& view,
                                                      const node::CertificateFaults& faults,
                                                      const live::MemberSurvey& survey);

}  // namespace rescue::observe
