// A data directory as it would look after a list of edits, without writing anything: what the
// rehearsal inspects. Modification times are the former ones (0 for new entries).
#pragma once

#include "rescue/common/base/base.h"
#include "rescue/common/base/file.h"
#include "rescue/common/edit/edit.h"

namespace rescue::edit {

// Sees the overlay after every edit (with the edit's index) and may stop it.
using AfterEdit = std::function<Status(const FileView&, std::size_t)>;
// `base` must outlive the overlay. Fails when an edit does not fit what it would meet (a missing
// file, a name that is taken): "plan-stale" (kRefused).
Result<std::unique_ptr<FileView>> MakeOverlay(const FileView& base, const EditList& edits,
                                              const AfterEdit& after_each = {});

}  // namespace rescue::edit
