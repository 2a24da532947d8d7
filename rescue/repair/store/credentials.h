// Who asks a store: the secret that an operator names, or what the provider's own programs would
// use here. Whatever form it has, it becomes etcdbrctl's fields (etcd-backup-restore v0.44,
// pkg/snapstore).
#pragma once

#include "rescue/repair/store/access.h"

namespace rescue::store {

// Of a secret or a CA. Errors: kUsage "not-found", with this hint; those of reading.
Result<std::string> ReadText(const std::string& path, std::string_view hint = {});

// A file, or a folder of files, one for each field. A file may be JSON, a Kubernetes Secret as
// kubectl prints it, a profile of AWS's, OpenStack's clouds.yaml, lines of NAME=VALUE, or the one
// field that its name says.
Result<Fields> ReadSecret(std::string_view scheme, const std::string& path);
// Variables, and the files that they name or that lie at their usual place; empty without any.
Result<Fields> FindCredentials(std::string_view scheme);

// What such credentials are got from, when that is something that this program does not ask: a
// browser, a metadata service.
std::string NeedsElse(const Fields& fields);
// The command that turns any login into what is taken here.
Prose HintFor(const Access& access);

}  // namespace rescue::store
