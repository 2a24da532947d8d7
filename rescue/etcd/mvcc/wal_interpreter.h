// Iterates over the requests of a WAL, and says what each one did when etcd applied it: it wrote,
// it changed nothing, it was rejected, or that is unknown. The rules are in admission.h (alarms,
// users and permissions) and replay.h (comparisons and leases).
//
//   ASSIGN_OR_RETURN(auto wal, WalInterpreter::Open(data, log, {.after = index, ...}));
//   RETURN_IF_ERROR(wal.ForEach([&](const InterpretedEntry& entry) { ...; return true; }));
#pragma once

#include "rescue/etcd/mvcc/backend.h"
#include "rescue/etcd/mvcc/replay.h"

namespace rescue::etcd {

struct InterpretedEntry : Applied {
  std::uint64_t index = 0;
  std::size_t position = 0;  // in Log::entries
  KeyRequest request;        // Its views, and those of the records, end with the next entry.
};

// The state from which the entries are applied. The default is a new cluster.
struct WalStart {
  std::uint64_t after = 0;     // the index of the last entry that is not visited
  std::uint64_t revision = 1;  // the revision after that entry
  // The keys after that entry. If it is empty, there are no keys and no leases.
  KeySpace::Former keys = {};
  // The alarms and users of a database at the same or a later entry. If it is empty, there are none
  // at the start.
  std::optional<StoredRules> rules = {};
  // Optional: records of the revisions after `revision`, which decide what the rules leave open.
  // They must outlive the interpreter.
  const HeldRecords* held = nullptr;
};

StoredRules RulesOf(const Backend& backend);

// For a caller that follows a few keys through millions of entries. Every member is optional.
struct WalFocus {
  // Is asked once for each position. It must accept every request that does not name keys.
  std::function<bool(std::size_t position)> visits = {};
  KeyReplay::KeyFilter follows = {};
  // Is called before a request is applied, to add what the caller infers from it.
  std::function<void(const KeyRequest&, KeyReplay&)> prepare = {};
};

class WalInterpreter {
 public:
  // The view and the log must outlive the result.
  static Result<WalInterpreter> Open(const FileView& data, const raftlog::Log& log, WalStart start,
                                     WalFocus focus = {});

  // Returns the next entry that holds a request which etcd can decode, or nullopt at the end. That
  // includes entries above the commit index.
  Result<std::optional<InterpretedEntry>> Next();
  // Visits the remaining entries until `visit` returns false.
  Status ForEach(const std::function<bool(const InterpretedEntry&)>& visit);

  // The keys and the revision after the last entry that was returned.
  KeyReplay& state() { return replay_; }

 private:
  WalInterpreter(const FileView& data, const raftlog::Log& log, WalStart start, WalFocus focus,
                 Admission admission);

  std::span<const raftlog::EntryRef> entries_;
  std::unique_ptr<raftlog::EntryReader> reader_;
  std::size_t position_;
  std::optional<StoredRules> later_rules_;
  WalFocus focus_;
  KeyReplay replay_;
};

}  // namespace rescue::etcd
