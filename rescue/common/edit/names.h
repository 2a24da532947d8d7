// What a list of edits does to names: which path an entry had before, and has after, some of them.
// Used by the journal and the executor only.
#pragma once

#include "rescue/common/base/base.h"
#include "rescue/common/edit/edit.h"

namespace rescue::edit {

// What each kind of edit holds, in the journal's words: its JSON, and the fingerprint of a plan,
// follow from this.
template <typename T>
struct Field {
  const char* name;
  T& value;
};
auto FieldsOf(MaybeConst<WriteRange> auto& e) {
  return std::tuple{Field{"path", e.path}, Field{"offset", e.offset}, Field{"bytes", e.bytes}};
}
auto FieldsOf(MaybeConst<Truncate> auto& e) {
  return std::tuple{Field{"path", e.path}, Field{"size", e.size}};
}
auto FieldsOf(MaybeConst<CreateFile> auto& e) {
  return std::tuple{Field{"path", e.path}, Field{"bytes", e.content},
                    Field{"attributes", e.attributes}};
}
auto FieldsOf(MaybeConst<MakeDirectory> auto& e) {
  return std::tuple{Field{"path", e.path}, Field{"attributes", e.attributes}};
}
auto FieldsOf(MaybeConst<BuildDirectory> auto& e) {
  return std::tuple{Field{"path", e.path}, Field{"recipe", e.recipe}, Field{"size", e.bytes},
                    Field{"attributes", e.attributes}};
}
auto FieldsOf(MaybeConst<Exchange> auto& e) {
  return std::tuple{Field{"from", e.first}, Field{"to", e.second}, Field{"marker", e.marker}};
}
auto FieldsOf(MaybeConst<Rename> auto& e) {
  return std::tuple{Field{"from", e.from}, Field{"to", e.to}};
}
auto FieldsOf(MaybeConst<Remove> auto& e) { return std::tuple{Field{"path", e.path}}; }
// Calls `take` with each field of an edit.
void ForEachField(MaybeConst<Edit> auto& edit, auto take) {
  std::visit(
      [&](auto& e) {
        std::apply([&](const auto&... field) { (take(field.name, field.value), ...); },
                   FieldsOf(e));
      },
      edit);
}

// Creates, moves or removes a name (CreateFile, MakeDirectory, BuildDirectory, Rename, Exchange,
// Remove).
bool ChangesNames(const Edit& edit);

// The edits of the list that change names, in order. A step is a position in this sequence: at step
// k the first k of them are done. Pointers into `edits`.
std::vector<const Edit*> NameEdits(const EditList& edits);

// Every path that appears as an argument of a name edit, and both places of an Exchange's marker;
// sorted, each once.
std::vector<std::string> NamedPaths(const EditList& edits);

// The path that `path` (valid when `done` name edits are done) had before the first of them;
// nothing for an entry that one of them made.
std::optional<std::string> FormerPath(const std::vector<const Edit*>& names, std::size_t done,
                                      std::string_view path);

// Where an entry that is at `path` at step `from` is at the later step `to`; nothing when it is
// removed by then.
std::optional<std::string> LaterPath(const std::vector<const Edit*>& names, std::size_t from,
                                     std::size_t to, std::string_view path);

// All paths that an edit names, and the directories that hold them.
std::vector<std::string> PathsOf(const Edit& edit);
std::set<std::string> ParentsOf(const Edit& edit);

}  // namespace rescue::edit
