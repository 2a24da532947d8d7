// Private to this library: reading a backend that an etcd writes to.
#pragma once

#include "rescue/common/base/file.h"
#include "rescue/etcd/bolt/database.h"

namespace rescue::etcd {

// Nothing of a tree is written over before the second transaction after it begins: what was read
// fits together when no transaction has ended meanwhile. Whether `look` saw damage; nothing: one has.
template <typename Look>
Result<std::optional<bool>> LookAtOnce(const FileView& data, std::string_view path,
                                       const Look& look) {
  ASSIGN_OR_RETURN(const auto file, data.Open(path));
  const auto before = bolt::Database::Open(*file);
  const bool is_damaged = !before || look(*file, *before);
  // It may have grown.
  ASSIGN_OR_RETURN(const auto now, data.Open(path));
  const auto after = bolt::Database::Open(*now);
  const bool is_same = before ? after && before->meta() == after->meta() : !after;
  return is_same ? std::optional(is_damaged) : std::nullopt;
}

}  // namespace rescue::etcd
