// Replaces each Exchange by plain renames, for file systems such as NFS that have no atomic one.
#pragma once

#include "rescue/common/edit/edit.h"

namespace rescue::edit {

// Between those renames a directory is missing, and etcd would create an empty one. But before it
// opens anything else, etcd writes a file of this name to test its data directory. While that name
// is a directory, etcd exits with "cannot access data directory".
inline constexpr std::string_view kStartBlocker = ".touch";

// Whether those renames were interrupted. Only undo can then tell which directory is which.
inline bool IsStartBlocked(const FileView& data) { return data.List(kStartBlocker).has_value(); }

// Returns edits with the same result. etcd cannot start on any of their additional states.
Result<EditList> WithoutExchange(const FileView& data, const EditList& edits);

}  // namespace rescue::edit
