// Checks the certificates and keys that etcd is configured with. Private to this library.
#pragma once

#include "rescue/live/cluster/live_members.h"
#include "rescue/repair/datadir/data_dir.h"
#include "rescue/repair/observe/live_source.h"

namespace rescue::live {

// `view` is the one that the layout's paths are in.
observe::LiveCertificateProblems CheckTlsFiles(const datadir::Target& target, const FileView& view,
                                               const MemberSurvey& survey);

}  // namespace rescue::live
