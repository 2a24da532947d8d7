#include "rescue/etcd/mvcc/wal_interpreter.h"

namespace rescue::etcd {
namespace {

const HeldRecords& NoHeldRecords() {
  static const HeldRecords kNone{{}, [](std::uint64_t) { return true; }};
  return kNone;
}

std::size_t PositionAfter(const raftlog::Log& log, std::uint64_t index) {
  const auto next = std::ranges::upper_bound(log.entries, index, {}, &raftlog::EntryRef::index);
  return static_cast<std::size_t>(next - log.entries.begin());
}

}  // namespace

StoredRules RulesOf(const Backend& backend) {
  return {backend.consistent_index, backend.users, backend.alarms};
}

Result<WalInterpreter> WalInterpreter::Open(const FileView& data, const raftlog::Log& log,
                                            WalStart start, WalFocus focus) {
  Admission admission;
  if (start.rules) {
    ASSIGN_OR_RETURN(admission, Admission::After(data, log, start.after, *start.rules));
    if (start.rules->index <= start.after) start.rules.reset();
  }
  return WalInterpreter(data, log, std::move(start), std::move(focus), std::move(admission));
}

WalInterpreter::WalInterpreter(const FileView& data, const raftlog::Log& log, WalStart start,
                               WalFocus focus, Admission admission)
    : entries_(log.entries),
      reader_(std::make_unique<raftlog::EntryReader>(data, log)),
      position_(PositionAfter(log, start.after)),
      later_rules_(std::move(start.rules)),
      focus_(std::move(focus)),
      replay_(KeySpace(std::move(start.keys), std::move(admission)), start.revision,
              start.held != nullptr ? *start.held : NoHeldRecords(), focus_.follows) {}

Result<std::optional<InterpretedEntry>> WalInterpreter::Next() {
  while (position_ < entries_.size()) {
    const std::size_t position = position_++;
    const raftlog::EntryRef& entry = entries_[position];
    Admission& admission = replay_.admission();
    if (later_rules_ && entry.index > later_rules_->index) {
      admission.CatchUpWith(*std::exchange(later_rules_, std::nullopt));
    }
    // Permissions depend on every key of a request, and on the other keys of its leases.
    const bool needs_everything = admission.may_check_permissions();
    const bool is_visited = !focus_.visits || focus_.visits(position);
    if (!is_visited && !needs_everything) continue;
    PutMatters matters;
    if (focus_.follows && !needs_everything) {
      matters = [this](std::string_view key) { return focus_.follows(key, 0); };
    }
    ASSIGN_OR_RETURN(auto request, ReadKeyRequest(*reader_, entry, matters));
    if (!request) continue;
    if (!is_visited) {
      admission.Follow(*request);
      continue;
    }
    if (focus_.prepare) focus_.prepare(*request, replay_);
    return InterpretedEntry{replay_.Apply(*request), entry.index, position, *std::move(request)};
  }
  return std::nullopt;
}

Status WalInterpreter::ForEach(const std::function<bool(const InterpretedEntry&)>& visit) {
  while (true) {
    ASSIGN_OR_RETURN(const auto entry, Next());
    if (!entry || !visit(*entry)) return {};
  }
}

}  // namespace rescue::etcd
