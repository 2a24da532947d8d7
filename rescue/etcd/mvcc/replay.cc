#include "rescue/etcd/mvcc/replay.h"

#include "rescue/common/base/proto.h"

namespace rescue::etcd {

// What a request would leave, while it is tried.
struct KeySpace::Attempt {
  std::uint64_t revision = 0;
  Effect effect;
  // The newest record of each key in `effect`; looked for only where there are several.
  std::map<std::string, std::size_t, std::less<>> changed;
  bool is_refused = false;
  bool may_be_refused = false;
  bool may_lack_some = false;  // keys that are deleted only if they are there

  void Add(WrittenRecord record) {
    changed[record.key] = effect.records.size();
    effect.records.push_back(std::move(record));
  }
};

std::optional<KeyState> KeySpace::Find(std::string_view key) const {
  const auto it = keys_.find(key);
  if (it != keys_.end()) return it->second;
  return knows_all() ? KeyState{} : former_(key);
}

std::optional<bool> KeySpace::IsAlive(std::uint64_t lease) const {
  const auto it = leases_.find(lease);
  if (it != leases_.end()) return it->second;
  return knows_all() ? std::optional(false) : std::nullopt;
}

namespace {

Effect Rejection() { return {.records = {}, .is_rejected = true}; }

// Returns whether the effect of an admitted request depends on the keys or leases before it.
bool DependsOnState(const Operation& operation) {
  if (operation.kind == Operation::Kind::kPut) {
    return operation.lease != 0 || operation.keeps_value || operation.keeps_lease;
  }
  if (operation.kind == Operation::Kind::kRange) return operation.revision != 0;
  return operation.kind == Operation::Kind::kDeletion || !operation.comparisons.empty() ||
         std::ranges::any_of(operation.success, DependsOnState);
}

Applied::Outcome OutcomeOf(const Effect& effect) {
  if (effect.writes()) return Applied::Outcome::kWrote;
  return effect.is_rejected ? Applied::Outcome::kRejected : Applied::Outcome::kNothing;
}

// Numbers are signed in etcd, but none of these is ever negative.
std::optional<bool> Compares(const Condition& comparison, const KeyState& state) {
  using Relation = Condition::Relation;
  const auto tell = [&](auto is, auto wanted) {
    switch (comparison.relation) {
      case Relation::kEqual:
        return is == wanted;
      case Relation::kGreater:
        return is > wanted;
      case Relation::kLess:
        return is < wanted;
      case Relation::kNotEqual:
        return is != wanted;
      case Relation::kUnknown:
        break;
    }
    return true;
  };
  const auto number = static_cast<std::int64_t>(comparison.number);
  const auto tell_number = [&](std::uint64_t is) {
    return tell(static_cast<std::int64_t>(is), number);
  };
  switch (comparison.target) {
    case Condition::Target::kVersion:
      return tell_number(state.version);
    case Condition::Target::kCreation:
      return tell_number(state.created);
    case Condition::Target::kModification:
      return tell_number(state.modified);
    case Condition::Target::kLease:
      return tell_number(state.lease);
    case Condition::Target::kUnknown:
      return tell(0, 0);
    case Condition::Target::kValue:
      break;
  }
  // Of what is not there no value compares.
  if (state.created == 0) return false;
  // Which one is greater the digest does not say.
  const bool is_about_order =
      comparison.relation == Relation::kGreater || comparison.relation == Relation::kLess;
  const std::uint64_t wanted = DigestOf(comparison.value);
  if (is_about_order && state.value != wanted) return std::nullopt;
  return tell(state.value, wanted);
}

bool IsAlike(const WrittenRecord& written, const HeldRecord& held) {
  if (written.key != held.key || written.deletes() != (held.state.created == 0)) return false;
  return written.state.value == held.state.value && written.state.lease == held.state.lease;
}

// Returns the encoded transaction without the header that identifies its sender, or an empty view.
ByteView TransactionOf(const KeyRequest& request) {
  ByteView transaction;
  const auto read = ReadMessage(request.encoded, "request", Field{kTransactionField, transaction});
  return read ? transaction : ByteView();
}

}  // namespace

std::optional<bool> KeySpace::Holds(const Condition& comparison) const {
  const bool ignores_keys = comparison.target == Condition::Target::kUnknown ||
                            (comparison.relation == Condition::Relation::kUnknown &&
                             comparison.target != Condition::Target::kValue);
  if (ignores_keys) return Compares(comparison, {});
  if (comparison.range_end.empty()) {
    const auto state = Find(comparison.key);
    return state ? Compares(comparison, *state) : std::nullopt;
  }
  if (!knows_all()) return std::nullopt;
  std::optional<bool> holds = true;
  bool is_empty = true;
  for (auto it = keys_.lower_bound(comparison.key);
       it != keys_.end() && IsInRange(comparison.key, comparison.range_end, it->first); ++it) {
    is_empty = false;
    const auto one = Compares(comparison, it->second);
    if (one == false) return false;
    if (!one) holds.reset();
  }
  return is_empty ? Compares(comparison, {}) : holds;
}

std::optional<bool> KeySpace::Hold(const std::vector<Condition>& comparisons) const {
  std::optional<bool> hold = true;
  for (const Condition& comparison : comparisons) {
    const auto one = Holds(comparison);
    if (one == false) return false;
    if (!one) hold.reset();
  }
  return hold;
}

void KeySpace::TryPut(const Operation& put, Attempt& attempt) const {
  // What a transaction asks for is checked before any of it is done.
  const auto before = Find(put.key);
  if (put.keeps_value || put.keeps_lease) {
    if (!before) {
      attempt.effect.is_open = attempt.may_be_refused = true;
      return;
    }
    attempt.is_refused = attempt.is_refused || before->created == 0;
  }
  if (put.lease != 0) {
    const auto alive = IsAlive(put.lease);
    attempt.is_refused = attempt.is_refused || alive == false;
    attempt.may_be_refused = attempt.may_be_refused || !alive;
  }
  const auto changed = attempt.changed.find(put.key);
  const std::optional<KeyState> now =
      changed == attempt.changed.end()
          ? before
          : std::optional(attempt.effect.records[changed->second].state);
  WrittenRecord record;
  record.key = put.key;
  record.is_exact = now.has_value();
  const bool is_new = !now || now->created == 0;
  record.state.created = is_new ? attempt.revision : now->created;
  record.state.modified = attempt.revision;
  record.state.version = is_new ? 1 : now->version + 1;
  record.state.lease = put.keeps_lease ? before->lease : put.lease;
  record.state.value = put.keeps_value ? before->value : DigestOf(put.value);
  if (!put.keeps_value) record.value = put.value;
  attempt.Add(std::move(record));
}

void KeySpace::TryDeletion(const Operation& deletion, Attempt& attempt) const {
  const auto remove = [&](std::string_view key) {
    WrittenRecord record;
    record.key = key;
    attempt.Add(std::move(record));
  };
  if (deletion.range_end.empty()) {
    const auto changed = attempt.changed.find(deletion.key);
    const auto now = changed == attempt.changed.end()
                         ? Find(deletion.key)
                         : std::optional(attempt.effect.records[changed->second].state);
    if (!now) {
      attempt.may_lack_some = true;
      remove(deletion.key);
    } else if (now->created != 0) {
      remove(deletion.key);
    }
    return;
  }
  if (!knows_all()) {
    attempt.effect.is_open = attempt.may_be_refused = true;
    return;
  }
  // The range includes keys that this transaction has put, and excludes those that it has deleted.
  const auto in_range = [&](const auto& entry) {
    return IsInRange(deletion.key, deletion.range_end, entry.first);
  };
  std::vector<std::string_view> present;
  for (auto it = keys_.lower_bound(deletion.key); it != keys_.end() && in_range(*it); ++it) {
    if (!attempt.changed.contains(it->first)) present.push_back(it->first);
  }
  const auto unchanged = std::ssize(present);
  for (auto it = attempt.changed.lower_bound(deletion.key);
       it != attempt.changed.end() && in_range(*it); ++it) {
    if (!attempt.effect.records[it->second].deletes()) present.push_back(it->first);
  }
  std::ranges::inplace_merge(present, present.begin() + unchanged);
  std::ranges::for_each(present, remove);
}

void KeySpace::Try(const std::vector<Operation>& operations, Attempt& attempt) const {
  for (const Operation& operation : operations) {
    switch (operation.kind) {
      case Operation::Kind::kRange:
        // A revision that is compacted, or not there yet, refuses all.
        attempt.may_be_refused = attempt.may_be_refused || operation.revision != 0;
        break;
      case Operation::Kind::kPut:
        TryPut(operation, attempt);
        break;
      case Operation::Kind::kDeletion:
        TryDeletion(operation, attempt);
        break;
      case Operation::Kind::kTransaction:
        if (const auto hold = operation.is_opaque ? std::nullopt : Hold(operation.comparisons)) {
          Try(*hold ? operation.success : operation.failure, attempt);
        } else {
          attempt.effect.is_open = attempt.may_be_refused = true;
        }
    }
  }
}

// The keys of a lease are deleted with it, in their order.
void KeySpace::AddRevocation(std::uint64_t lease, std::vector<Effect>& possible) const {
  const auto alive = IsAlive(lease);
  if (alive != true || !knows_all()) possible.emplace_back();
  if (alive == false) return;
  Effect& effect = possible.emplace_back();
  effect.is_open = !knows_all();
  const auto attached = attached_.find(lease);
  if (effect.is_open || attached == attached_.end()) return;
  for (const std::string& key : attached->second) {
    effect.records.emplace_back().key = key;
  }
}

std::vector<Effect> KeySpace::Possible(const KeyRequest& request, std::uint64_t revision) const {
  if (!request.MayWrite()) return {Effect()};
  const Fact is_admitted = admission_.Admits(request);
  if (is_admitted.is_no()) return {Rejection()};
  bool may_be_refused = is_admitted.is_unknown();

  std::vector<Effect> possible;
  const auto add = [&](const std::vector<Operation>& operations) {
    Attempt attempt;
    attempt.revision = revision;
    Try(operations, attempt);
    if (attempt.is_refused) {
      possible.push_back(Rejection());
      return;
    }
    // Alone it is one record or none; among others it moves them.
    const bool is_alone = attempt.effect.records.size() == 1;
    attempt.effect.is_open = attempt.effect.is_open || (attempt.may_lack_some && !is_alone);
    may_be_refused = may_be_refused || attempt.may_be_refused || attempt.may_lack_some;
    possible.push_back(std::move(attempt.effect));
  };
  const Operation& operation = request.operation;
  if (request.kind == RequestKind::kLeaseRevoke) {
    AddRevocation(request.lease, possible);
  } else if (operation.kind != Operation::Kind::kTransaction) {
    add({operation});
  } else {
    const auto hold = Hold(operation.comparisons);
    if (hold != false) add(operation.success);
    if (hold != true) add(operation.failure);
  }
  const bool all_write = std::ranges::all_of(possible, &Effect::writes);
  if (may_be_refused && all_write) possible.emplace_back();
  return possible;
}

void KeySpace::Grant(const KeyRequest& request) {
  const Fact is_admitted = admission_.Admits(request);
  // A rejected grant leaves an existing lease with this ID as it is.
  if (is_admitted.is_no() || IsAlive(request.lease) == true) return;
  leases_[request.lease] = is_admitted.is_yes() ? std::optional(true) : std::nullopt;
}

void KeySpace::Take(const KeyRequest& request, const Effect& effect) {
  if (GrantsLease(request)) Grant(request);
  if (request.kind == RequestKind::kLeaseRevoke) {
    const Fact is_admitted = admission_.Admits(request);
    if (is_admitted.is_yes() || effect.writes()) {
      leases_[request.lease] = false;
    } else if (is_admitted.is_unknown() && IsAlive(request.lease) != false) {
      leases_[request.lease].reset();
    }
  }
  admission_.Follow(request);
  for (const WrittenRecord& record : effect.records) {
    const auto it = keys_.find(record.key);
    if (it != keys_.end() && it->second.lease != 0) {
      attached_[it->second.lease].erase(record.key);
    }
    if (record.deletes() && knows_all()) {
      if (it != keys_.end()) keys_.erase(it);
      continue;
    }
    keys_[record.key] = record.state;
    if (record.state.lease != 0) attached_[record.state.lease].insert(record.key);
  }
}

std::span<const HeldRecord> HeldRecords::Of(std::uint64_t revision) const {
  const auto main = [](const HeldRecord& record) { return record.revision.main; };
  const auto found = std::ranges::equal_range(records, revision, {}, main);
  return {found.begin(), found.end()};
}

KeyState StateOf(const KeyOutline& record) {
  if (record.tombstone) return {};
  return {record.create_revision, record.mod_revision, record.version, record.lease,
          record.value_digest()};
}

KeyState StateOf(const KeyRecord& record) {
  return StateOf(OutlineOf(record, {.value_crc = true}));
}

HeldRecord HeldOf(const etcd::KeyRecord& record) {
  return {record.revision, std::string(AsText(record.key)), StateOf(record)};
}

bool IsSame(const WrittenRecord& written, const HeldRecord& held) {
  return IsAlike(written, held) && (!written.is_exact || written.state == held.state);
}

NamedWrites::NamedWrites(const KeyRequest& request)
    : revokes_lease_(request.kind == RequestKind::kLeaseRevoke) {
  ForEachWrite(request, [this](const Operation& it) {
    (it.range_end.empty() ? keys_ : ranges_).push_back(&it);
  });
  std::ranges::sort(keys_, {}, &Operation::key);
}

bool NamedWrites::MayLeave(const HeldRecord& held) const {
  const bool deletes = held.state.created == 0;
  if (revokes_lease_) return deletes;
  const auto leaves = [&](const Operation* it) {
    if ((it->kind == Operation::Kind::kDeletion) != deletes) return false;
    return deletes || ((it->keeps_value || DigestOf(it->value) == held.state.value) &&
                       (it->keeps_lease || it->lease == held.state.lease));
  };
  return std::ranges::any_of(std::ranges::equal_range(keys_, held.key, {}, &Operation::key),
                             leaves) ||
         std::ranges::any_of(ranges_, [&](const Operation* it) {
           return deletes && IsInRange(it->key, it->range_end, held.key);
         });
}

// Beside the records of the revision that comes next.
KeyReplay::Fit KeyReplay::FitOf(const KeyRequest& request, const Effect& effect) const {
  const std::uint64_t revision = revision_ + 1;
  const auto held = held_.Of(revision);
  const bool may_lack = held_.may_lack(revision);
  if (held.empty()) return may_lack ? Fit::kNotThere : Fit::kDiffers;
  if (effect.is_open) {
    return NamedWrites(request).MayLeaveAll(held) ? Fit::kSame : Fit::kDiffers;
  }
  if (!may_lack && held.size() != effect.records.size()) return Fit::kDiffers;
  const bool fits = std::ranges::all_of(held, [&](const HeldRecord& it) {
    return it.revision.sub < effect.records.size() && IsSame(effect.records[it.revision.sub], it);
  });
  return fits ? Fit::kSame : Fit::kDiffers;
}

// An equal request before it was taken for the one that wrote, as when a client retries after it has
// logged in. The effect then lacks the deletions that the replay has made already.
// A retried transaction can have any effect, because it compares keys that the replay has changed.
bool KeyReplay::MadeTheNewest(const KeyRequest& request, const Effect& effect) const {
  if (doubtful_ == 0) return false;
  if (!doubtful_transaction_.empty() && Equal(doubtful_transaction_, TransactionOf(request))) {
    return true;
  }
  const auto held = held_.Of(revision_);
  auto written = effect.records.begin();
  for (const HeldRecord& record : held) {
    if (written != effect.records.end() && IsAlike(*written, record)) {
      ++written;
    } else if (record.state.created != 0) {
      return false;
    }
  }
  return written == effect.records.end() && effect.records.empty() == held.empty();
}

// Returns the effect that the rules or the database prove, or null.
Effect* KeyReplay::Choose(const KeyRequest& request, std::vector<Effect>& possible) const {
  if (possible.size() == 1) return &possible.front();
  const auto nothing = std::ranges::find_if_not(possible, &Effect::writes);
  if (std::ranges::none_of(possible, &Effect::writes)) return &*nothing;
  Effect* fitting = nullptr;
  for (Effect& effect : possible) {
    if (effect.writes() && FitOf(request, effect) == Fit::kSame) fitting = &effect;
  }
  const bool did_nothing =
      fitting == nullptr && nothing != possible.end() && !held_.may_lack(revision_ + 1);
  return did_nothing ? &*nothing : fitting;
}

void KeyReplay::Presume(const Effect& effect) {
  is_presumed_ = true;
  space_.Take({}, effect);
}

void KeyReplay::PresumeRevision(std::uint64_t revision) {
  is_presumed_ = true;
  revision_ = revision;
}

void KeyReplay::ApplyPresumed(const KeyRequest& request, std::vector<Effect>& possible,
                              Applied& applied) {
  const auto writes = std::ranges::find_if(possible, &Effect::writes);
  Effect& effect = writes != possible.end() ? *writes : possible.front();
  const bool depends_on_state =
      request.kind == RequestKind::kLeaseRevoke || DependsOnState(request.operation);
  const bool is_certain =
      applied.is_admitted.is_no() || (is_presumed_ && applied.is_by_rules && !depends_on_state);
  is_presumed_ = true;
  applied.outcome = is_certain ? OutcomeOf(effect) : Applied::Outcome::kUnknown;
  applied.is_exact = false;
  applied.is_open = effect.is_open;
  if (effect.writes()) applied.revision = ++revision_;
  if (follows_) {
    std::erase_if(effect.records, [this](const WrittenRecord& record) {
      return !follows_(record.key, record.state.lease);
    });
  }
  for (WrittenRecord& record : effect.records) record.is_exact = false;
  space_.Take(request, effect);
  applied.records = std::move(effect.records);
}

Fact JudgeCompaction(std::uint64_t revision, const RevisionRange& current, Fact is_admitted) {
  if (is_admitted.is_no() || revision > current.highest) return Fact::No();
  return revision <= current.lowest ? is_admitted : Fact::Unknown();
}

Applied KeyReplay::Apply(const KeyRequest& request) {
  Applied applied;
  if (request.kind == RequestKind::kCompaction) {
    const auto current = is_presumed_ ? RevisionRange() : RevisionRange{revision_, revision_};
    applied.compacts = JudgeCompaction(request.compaction, current, admission().Admits(request));
  }
  if (request.MayWrite()) applied.is_admitted = admission().Admits(request);
  std::vector<Effect> possible = space_.Possible(request, revision_ + 1);
  const bool is_certain = applied.is_by_rules = possible.size() == 1;
  Effect* const did = is_presumed_ ? nullptr : Choose(request, possible);
  if (did == nullptr) {
    ApplyPresumed(request, possible, applied);
    return applied;
  }
  if (!did->writes()) {
    applied.outcome = OutcomeOf(*did);
    space_.Take(request, *did);
    return applied;
  }
  applied.outcome = Applied::Outcome::kWrote;
  const Fit fit = FitOf(request, *did);
  applied.differs = fit == Fit::kDiffers;
  // In a run of equal requests, the surplus ones show only at the end of the run.
  const bool repeats_newest = MadeTheNewest(request, *did);
  if (repeats_newest && fit == Fit::kNotThere) {
    // This is the surplus one, or its revision was compacted.
    ApplyPresumed(request, possible, applied);
    return applied;
  }
  if (applied.differs && repeats_newest) {
    applied.revision = revision_;
    applied.differs = false;
    --doubtful_;
    return applied;
  }
  applied.revision = ++revision_;
  applied.is_open = did->is_open && fit != Fit::kSame;
  // Where the rules do not say all of it, the backend does.
  if (!applied.differs) {
    const auto held = held_.Of(revision_);
    if (did->is_open) did->records.resize(held.size());
    for (const HeldRecord& it : held) {
      if (it.revision.sub >= did->records.size()) continue;
      WrittenRecord& record = did->records[it.revision.sub];
      record.key = it.key;
      record.state = it.state;
      record.is_exact = true;
    }
  }
  space_.Take(request, *did);
  doubtful_ = (repeats_newest ? doubtful_ : 0) + (is_certain ? 0 : 1);
  doubtful_transaction_ = doubtful_ > 0 ? ToBytes(TransactionOf(request)) : Bytes();
  applied.records = std::move(did->records);
  return applied;
}

KeyRecord RecordOf(const Revision& revision, const WrittenRecord& written) {
  return {.revision = revision,
          .tombstone = written.deletes(),
          .key = AsBytes(written.key),
          .create_revision = written.state.created,
          .mod_revision = written.state.modified,
          .version = written.state.version,
          .value = written.value.value_or(ByteView()),
          .lease = written.state.lease,
          .raw_key = {},
          .raw_value = {}};
}

}  // namespace rescue::etcd
