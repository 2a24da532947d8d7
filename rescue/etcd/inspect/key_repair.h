// What damage took from the backend's bucket of keys, as far as it can be had again: from the
// damaged pages themselves (salvage.h), and from the log, where that proves what etcd made of it
// (replay.h). Damage inside a record may leave one that can be read: only the log tells.
#pragma once

#include "rescue/base/file.h"
#include "rescue/bolt/transaction.h"

namespace rescue::etcd {

struct Findings;

struct MendedKeys {
  std::vector<bolt::KeyChange> records;  // to be put back, ascending
  // Of these, records that only a damaged page holds: they can be read, but nothing proves them.
  std::uint64_t unproven = 0;
  // And these are there, but damage has changed them.
  std::uint64_t corrected = 0;
  // The same in a backend that shows no other damage: they stay as they are.
  std::uint64_t changed = 0;
  std::uint64_t lost = 0;  // writes on damaged pages that are nowhere else, at most
  // The log makes all that the backend holds, from its first entry on, but for the damage.
  bool log_is_whole = false;
  // What LogMakesBackend says.
  std::optional<bool> log_makes_backend;

  // The newest revisions are lost: what stands for them is higher than any of them can have been.
  bool is_end_guessed() const {
    return !records.empty() && records.back().value && records.back().value->empty();
  }
  bool is_whole() const { return unproven == 0 && lost == 0 && changed == 0; }
};

// Of findings with a checked backend; `data` is what they were made from. Fails only when something
// could not be read.
Result<MendedKeys> MendKeys(const FileView& data, const Findings& findings);

// What a member that joins the rescued one will get. Without a snapshot to start from, the leader
// sends it the log from the first entry on, and nobody compares what becomes of that: where
// somebody had put an older db beside the log, the two members serve different keys from then on.
//
// True when the log, carried out from its first entry on, makes the key space that the backend
// holds; nothing for a log that is long, or does not reach back to there. `data` is what the
// findings were made from.
Result<std::optional<bool>> LogMakesBackend(const FileView& data, const Findings& findings);

}  // namespace rescue::etcd
