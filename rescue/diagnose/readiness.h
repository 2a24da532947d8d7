// Whether a healthy member could be rescued today: what a rescue would look at, beside an etcd that
// serves.
#pragma once

#include "rescue/diagnose/readiness_report.h"
#include "rescue/session/pipeline.h"

namespace rescue::diagnose {

// `backup` names none: none is looked at. `disk`: its secret has to open it; it stays closed.
// Of one that is sealed to this machine's TPM, the TPM has to have the key.
// Reads only. Errors: those of etcd::Inspect; what is wrong with backup or disk is a concern.
Result<Readiness> CheckReadiness(const datadir::Target& target,
                                 const session::BackupOptions& backup,
                                 const std::optional<session::DiskRequest>& disk);

}  // namespace rescue::diagnose
