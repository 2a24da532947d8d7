// What a request did to the keys when etcd applied it. The WAL also holds every request that had no
// effect, for example because its lease had expired or its comparison failed. Most callers use these
// classes through wal_interpreter.h.
//
//   KeySpace    the keys and leases before a request, and the effects that the request can have
//   KeyReplay   applies requests in order; a database's records decide what the rules leave open
//
// The data does not record etcd's patch release. A rule that changed in one allows both outcomes.
//
// Sources: etcdserver/apply.go, apply_auth.go, quota.go, lease/lessor.go, mvcc/kvstore_txn.go (3.4
// and 3.5); etcdserver/apply and txn (3.6 and 3.7).
#pragma once

#include "rescue/etcd/mvcc/admission.h"
#include "rescue/etcd/mvcc/key_outline.h"

namespace rescue::etcd {

struct KeyState {
  std::uint64_t created = 0;  // 0: the key is not there
  std::uint64_t modified = 0;
  std::uint64_t version = 0;
  std::uint64_t lease = 0;
  std::uint64_t value = 0;  // as DigestOf gives it
  bool operator==(const KeyState&) const = default;
};

// A record that a request leaves in the backend; its place in the list is its sub revision.
struct WrittenRecord {
  std::string key;
  KeyState state;
  // Ends with the request. Nothing where the key's former value stays.
  std::optional<ByteView> value;
  // False where it is not known since when the key was there: then `created` and `version` say
  // nothing.
  bool is_exact = true;

  bool deletes() const { return state.created == 0; }
};

struct Effect {
  std::vector<WrittenRecord> records;  // none: refused, or there was nothing to change
  bool is_open = false;                // it wrote, but the records cannot be listed
  bool is_rejected = false;            // etcd returned an error

  bool writes() const { return is_open || !records.empty(); }
};

class KeySpace {
 public:
  // What is known of a key before the first request. Nothing: it is not known.
  using Former = std::function<std::optional<KeyState>(std::string_view key)>;

  // If `former` is empty, there are no keys and no leases.
  explicit KeySpace(Former former = {}, Admission admission = {})
      : former_(std::move(former)), admission_(std::move(admission)) {}
  // It knows only the users of a later time, and no alarms.
  KeySpace(Former former, const Users& later)
      : former_(std::move(former)),
        admission_(later, later.are_in_force ? Fact::Unknown() : Fact::No()) {}

  // All that the request can have done, as the write of this revision. Only one: it is certain.
  std::vector<Effect> Possible(const KeyRequest& request, std::uint64_t revision) const;
  // What it did: from now on that is so.
  void Take(const KeyRequest& request, const Effect& effect);
  // Records whether a lease exists, for a caller with other evidence. nullopt means unknown.
  void SetLease(std::uint64_t lease, std::optional<bool> exists) { leases_[lease] = exists; }

  Admission& admission() { return admission_; }

  // Every key that is there, if all are known.
  const std::map<std::string, KeyState, std::less<>>& keys() const { return keys_; }

 private:
  struct Attempt;
  bool knows_all() const { return !former_; }
  std::optional<KeyState> Find(std::string_view key) const;
  std::optional<bool> IsAlive(std::uint64_t lease) const;
  std::optional<bool> Holds(const Condition& comparison) const;
  std::optional<bool> Hold(const std::vector<Condition>& comparisons) const;
  void Try(const std::vector<Operation>& operations, Attempt& attempt) const;
  void TryPut(const Operation& put, Attempt& attempt) const;
  void TryDeletion(const Operation& deletion, Attempt& attempt) const;
  void AddRevocation(std::uint64_t lease, std::vector<Effect>& possible) const;
  void Grant(const KeyRequest& request);

  Former former_;
  Admission admission_;
  // Where not all are known, keys that were deleted stay in it.
  std::map<std::string, KeyState, std::less<>> keys_;
  std::map<std::uint64_t, std::set<std::string, std::less<>>> attached_;  // keys of each lease
  std::map<std::uint64_t, std::optional<bool>> leases_;                   // whether it is there
};

// A record as a backend holds it.
struct HeldRecord {
  etcd::Revision revision;
  std::string key;
  KeyState state;
};

// The outline must have its `value_crc`.
KeyState StateOf(const KeyOutline& record);
KeyState StateOf(const KeyRecord& record);
HeldRecord HeldOf(const etcd::KeyRecord& record);
bool IsSame(const WrittenRecord& written, const HeldRecord& held);

// What a request names, to be asked for many records; the request must outlive it.
class NamedWrites {
 public:
  explicit NamedWrites(const KeyRequest& request);
  // Whether the request can have left this record, whatever else it did.
  bool MayLeave(const HeldRecord& held) const;
  bool MayLeaveAll(std::span<const HeldRecord> held) const {
    return std::ranges::all_of(held, [this](const HeldRecord& it) { return MayLeave(it); });
  }

 private:
  bool revokes_lease_;
  std::vector<const Operation*> keys_;  // by their names
  std::vector<const Operation*> ranges_;
};

// Some of a backend's records, ascending, and which revisions may lack some.
struct HeldRecords {
  std::vector<HeldRecord> records;
  std::function<bool(std::uint64_t revision)> may_lack;

  std::span<const HeldRecord> Of(std::uint64_t revision) const;
};

// Bounds for the revision of the key space at some entry.
struct RevisionRange {
  std::uint64_t lowest = 1;
  std::uint64_t highest = kLargestRevision;
};

// Returns whether etcd accepted a request to compact `revision`. It rejects a future revision, and
// everything under a CORRUPT alarm. A revision that was compacted before counts as accepted, because
// the result is the same.
Fact JudgeCompaction(std::uint64_t revision, const RevisionRange& current, Fact is_admitted);

struct Applied {
  enum class Outcome {
    kWrote,     // it took a revision
    kNothing,   // it changed no key: its comparison failed, or it is not a write
    kRejected,  // etcd returned an error: an alarm, a denied permission, a missing lease or key
    kUnknown,   // neither the rules nor the database tell
  };
  Outcome outcome = Outcome::kNothing;
  Fact is_admitted = Fact::Yes();  // by alarms, users and permissions
  Fact compacts = Fact::No();      // It is a compaction that etcd accepted.

  // With kUnknown, these three describe the presumed effect: a request that can have written did.
  std::uint64_t revision = 0;  // that it took, or 0
  std::vector<WrittenRecord> records;
  bool is_open = false;  // it changed keys that `records` lacks

  bool is_exact = true;     // false from the first kUnknown on, because revisions are then presumed
  bool differs = false;     // the database has other records at this revision
  bool is_by_rules = true;  // false if the rules allow several effects
};

// After a request with an unknown outcome, the replay goes on from its presumed effect. Every later
// outcome that depends on keys or leases is then unknown, too.
class KeyReplay {
 public:
  using KeyFilter = std::function<bool(std::string_view key, std::uint64_t lease)>;

  // Starts from the state after `revision`; `held` must outlive it. If `follows` is given, only those
  // keys are kept and reported, and no revision is exact.
  KeyReplay(KeySpace space, std::uint64_t revision, const HeldRecords& held, KeyFilter follows = {})
      : space_(std::move(space)),
        revision_(revision),
        held_(held),
        follows_(std::move(follows)),
        is_presumed_(follows_ != nullptr) {}

  Applied Apply(const KeyRequest& request);

  // These two add what a caller has inferred from other evidence.
  void Presume(const Effect& effect);
  void PresumeRevision(std::uint64_t revision);

  std::uint64_t revision() const { return revision_; }
  const KeySpace& space() const { return space_; }
  Admission& admission() { return space_.admission(); }

 private:
  enum class Fit { kSame, kDiffers, kNotThere };
  Fit FitOf(const KeyRequest& request, const Effect& effect) const;
  bool MadeTheNewest(const KeyRequest& request, const Effect& effect) const;
  Effect* Choose(const KeyRequest& request, std::vector<Effect>& possible) const;
  void ApplyPresumed(const KeyRequest& request, std::vector<Effect>& possible, Applied& applied);

  KeySpace space_;
  std::uint64_t revision_;
  const HeldRecords& held_;
  KeyFilter follows_;
  bool is_presumed_;
  // In the run of equal requests up to the newest revision, so many may have been rejected.
  std::uint64_t doubtful_ = 0;
  Bytes doubtful_transaction_;  // the newest of that run, encoded; empty if it is not a transaction
};

// Returns the fields of the record that etcd stores. The views point into `written`.
KeyRecord RecordOf(const Revision& revision, const WrittenRecord& written);

}  // namespace rescue::etcd
