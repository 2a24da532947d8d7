// The keys that a recovery cannot vouch for, by name.
#pragma once

#include <ranges>
#include <set>

#include "rescue/common/base/base.h"

namespace rescue::etcd {

// From the mildest to the worst.
enum class Harm : std::uint8_t {
  kUnverified,  // The value is kept, but neither the WAL nor a second copy confirms it.
  kUncertain,   // It may be outdated or missing, or it may have been deleted.
  kLost,        // A newer write is proven, and is not in the result.
  kCorrupt,     // Its newest value is corrupt.
};

inline constexpr Harm kHarms[] = {Harm::kCorrupt, Harm::kLost, Harm::kUncertain, Harm::kUnverified};

inline std::string_view Name(Harm harm) {
  return WordFor(harm, {"unverified", "uncertain", "lost", "corrupt"});
}

struct AffectedKeys {
  // More keys than these are not named.
  static constexpr std::size_t kMaxNames = 100'000;

  std::map<std::string, Harm, std::less<>> names;
  bool is_complete = true;
  // Of the uncertain keys, those whose only doubt is that a compaction may have removed their
  // deletion.
  std::set<std::string> may_be_deleted;

  void Add(std::string_view key, Harm harm) {
    if (const auto found = names.find(key); found != names.end()) {
      found->second = std::max(found->second, harm);
    } else if (names.size() < (harm >= Harm::kLost ? 2 : 1) * kMaxNames) {
      names.emplace(key, harm);
    } else {
      is_complete = false;
    }
  }

  std::uint64_t Count(Harm harm) const {
    return static_cast<std::uint64_t>(std::ranges::count(names | std::views::values, harm));
  }

  // Keys that are certainly not what they were.
  std::uint64_t CountCertain() const { return Count(Harm::kLost) + Count(Harm::kCorrupt); }
};

// What a recovered database lacks, measured on the result.
struct DatabaseLoss {
  AffectedKeys keys;
  std::uint64_t writes = 0;  // that are certainly lost
  // Writes may be missing that no evidence names, so there is no upper bound.
  bool has_gaps = false;
  std::vector<std::pair<std::uint64_t, std::uint64_t>> gaps;  // their first and last revisions
  bool has_reused_revisions = false;
  bool risks_values = false;        // The damage is of a kind that can hide in an unverified value.
  std::vector<std::string> doubts;  // about anything but keys, one sentence each

  bool none() const {
    const std::uint64_t harmless = risks_values ? 0 : keys.Count(Harm::kUnverified);
    return !has_gaps && doubts.empty() && keys.names.size() == harmless;
  }
};

// What a backup or another member's database has contributed (supplement.h).
struct SupplementUse {
  std::string name;
  std::string from;                // as the operator has named it
  std::string file;                // the snapshot with its time, or the other member
  bool is_incomplete = false;      // It lacks revisions of its own.
  std::size_t search_limit = 0;    // the number of snapshots tried, if older ones might have helped
  std::uint64_t proven_until = 0;  // The histories are the same up to this revision.
  std::uint64_t conflicts = 0;     // records that contradict each other, and that both look intact
  std::string first_conflict;      // its key
  std::set<std::string, std::less<>> taken;  // the keys whose current value is from there
  // Keys that it has only after `proven_until`, and that may have had a record in a lost page.
  std::vector<std::string> unproven;
};

}  // namespace rescue::etcd
