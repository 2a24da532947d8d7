// Sealing the secret to the machine's TPM: the command seal-secret, and a job that seals.
#pragma once

#include "rescue/repair/unattended/job_run.h"
#include "rescue/unlock/secret/supply.h"

namespace rescue::cli {

using Sealed = unattended::JobHooks::Sealed;

// `read` supplies the secret; a PIN is asked for, or read, as `sources` say. `out`: a file; empty:
// where the job says.
Result<Sealed> Seal(const unattended::SealJob& job, const std::string& out,
                    const std::function<Result<secret::Secret>()>& read,
                    const secret::SecretSources& sources);

}  // namespace rescue::cli
