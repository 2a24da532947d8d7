// Reads files that a running etcd writes to, and repeats a read that etcd has disturbed.
#pragma once

#include <thread>

#include "rescue/common/base/file.h"
#include "rescue/etcd/bolt/database.h"

namespace rescue::etcd {

// Calls `read` until it returns true, and returns false at the deadline. That is 10 s after the end
// of the first call. A read that takes long, or may fail for other reasons than etcd's writes, has
// `max_attempts` instead, and 5 minutes for them.
inline bool RetryRead(const std::function<bool()>& read, std::optional<int> max_attempts = {}) {
  if (read()) return true;
  const auto deadline =
      std::chrono::steady_clock::now() + std::chrono::seconds(max_attempts ? 300 : 10);
  for (int done = 1; done != max_attempts && std::chrono::steady_clock::now() < deadline; ++done) {
    std::this_thread::sleep_for(std::chrono::milliseconds(10));
    if (read()) return true;
  }
  return false;
}

// Returns what `look` returns, which is whether it saw damage, or nullopt if etcd has committed
// meanwhile. Otherwise all that was read fits together, because bbolt overwrites the pages of a
// commit only after the next one. A file that is not a bbolt database counts as damaged.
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

// Returns what `read` makes of a single commit, or T() if the file is not a bbolt database.
// Error: kRefused "etcd-writes" if etcd commits during every attempt.
template <typename T, typename Read>
Result<T> ReadOneCommit(const FileView& data, std::string_view path, const Read& read) {
  Result<T> result;
  const bool is_read = RetryRead([&] {
    result = T();
    const auto looked = LookAtOnce(data, path, [&](const auto& file, const auto& database) {
      result = read(file, database);
      return !result;
    });
    if (!looked) result = Fail(looked.error());
    return !looked || looked->has_value();
  });
  if (is_read) return result;
  return Fail(ErrorKind::kRefused, "etcd-writes",
              fmt::format("cannot read {}: etcd writes to it continuously", path),
              "try again, or stop etcd first");
}

}  // namespace rescue::etcd
