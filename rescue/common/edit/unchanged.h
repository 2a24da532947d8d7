// The proof that precedes every undo: the files are as a run of the journal's edits left them, and
// nothing has been written since.
#pragma once

#include "rescue/common/base/base.h"
#include "rescue/common/base/file.h"
#include "rescue/common/edit/journal.h"

namespace rescue::edit {

enum class UndoScope {
  kEverything,
  // The old files have been used since, but the change had only built a directory beside them. That
  // directory may be removed, and nothing else may be touched.
  kOnlyBuilt,
};

// `step` name edits are done. Writes nothing. Error: kRefused "changed-since".
Result<UndoScope> ProveUnchanged(const FileView& data, const Journal& journal, std::size_t step);

// Returns whether each of these renames would give an original file, unchanged, its name back.
Result<bool> AreOriginalFiles(const FileView& data, const FileView& journals,
                              std::string_view journal_path, const std::vector<Rename>& back);

// The error "changed-since".
std::unexpected<Error> Changed(std::string_view path, std::string_view reason);

// A path in the data directory, as messages show it.
inline std::string_view Shown(std::string_view path) { return path.empty() ? "." : path; }

}  // namespace rescue::edit
