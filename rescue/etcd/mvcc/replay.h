// What log entries did to the key space when etcd applied them. The log also holds every request
// that etcd refused: a lease that had ended, a comparison that failed, a full database. This is the
// one place that knows etcd's rules for that.
//
//   KeySpace   the keys as they were before an entry, and what a request may do to them
//   KeyReplay     entry by entry, beside the records that a backend holds: they decide what the rules
//              leave open, and show where the two differ
//
// The data does not record etcd's patch release. A rule that changed in one allows both outcomes.
//
// Sources: etcdserver/apply.go, apply_auth.go, quota.go, lease/lessor.go, mvcc/kvstore_txn.go (3.4
// and 3.5); etcdserver/apply and txn (3.6 and 3.7).
#pragma once

#include "rescue/etcd/mvcc/key_request.h"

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

  bool writes() const { return is_open || !records.empty(); }
};

class KeySpace {
 public:
  // What is known of a key before the first request. Nothing: it is not known.
  using Former = std::function<std::optional<KeyState>(std::string_view key)>;

  // Before the first entry of a log nothing is there, and no users are; `users` came later.
  explicit KeySpace(Users users = {}) : users_(std::move(users)) {}
  // Before a later one. Somebody may have been forbidden to write.
  KeySpace(Former former, Users users)
      : former_(std::move(former)), users_(std::move(users)), has_users_(users_.are_in_force) {}

  // All that the request can have done, as the write of this revision. Only one: it is certain.
  std::vector<Effect> Possible(const KeyRequest& request, std::uint64_t revision) const;
  // What it did: from now on that is so.
  void Take(const KeyRequest& request, const Effect& effect);

  // Returns whether a NOSPACE alarm makes etcd reject the request, or nullopt if either can happen.
  std::optional<bool> IsRejectedForSpace(const KeyRequest& request) const;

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
  void Set(const AlarmRequest& request);
  void Grant(const KeyRequest& request);

  Former former_;
  Users users_;
  bool has_users_ = false;
  // Where not all are known, keys that were deleted stay in it.
  std::map<std::string, KeyState, std::less<>> keys_;
  std::map<std::uint64_t, std::set<std::string, std::less<>>> attached_;  // keys of each lease
  std::map<std::uint64_t, std::optional<bool>> leases_;                   // whether it is there
  std::set<std::uint64_t> full_;     // members with alarm NOSPACE
  std::set<std::uint64_t> corrupt_;  // members with alarm CORRUPT
  bool is_quota_in_doubt_ = false;   // NOSPACE is set, but etcd may not enforce it
  bool was_corrupt_ = false;         // alarm CORRUPT was set at some time
};

// A record as a backend holds it.
struct HeldRecord {
  etcd::Revision revision;
  std::string key;
  KeyState state;
};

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

struct Applied {
  enum class Outcome {
    kWrote,
    kNothing,
    kUnknown,  // neither the log nor the backend tells; nor do they for any later entry
  };
  Outcome outcome = Outcome::kNothing;
  std::uint64_t revision = 0;          // that it made
  std::vector<WrittenRecord> records;  // of it, when it wrote
  bool differs = false;                // the backend holds others there
  bool is_by_rules = true;             // false: the backend decided what etcd's rules leave open
};

class KeyReplay {
 public:
  // From the state after `revision`; `held` must outlive it.
  KeyReplay(KeySpace space, std::uint64_t revision, const HeldRecords& held)
      : space_(std::move(space)), revision_(revision), held_(held) {}

  // A request that cannot be decoded changes nothing: etcd ends at it.
  Applied Apply(const KeyRequest& request);

  std::uint64_t revision() const { return revision_; }
  const KeySpace& space() const { return space_; }

 private:
  enum class Fit { kSame, kDiffers, kNotThere };
  Fit FitOf(const KeyRequest& request, const Effect& effect) const;
  bool MadeTheNewest(const KeyRequest& request, const Effect& effect) const;

  KeySpace space_;
  std::uint64_t revision_;
  const HeldRecords& held_;
  // In the run of equal requests up to the newest revision, so many may have been rejected.
  std::uint64_t doubtful_ = 0;
  Bytes doubtful_transaction_;  // the newest of that run, encoded; empty if it is not a transaction
  bool is_lost_ = false;
};

}  // namespace rescue::etcd
