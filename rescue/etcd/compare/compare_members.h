// The one rule for choosing among copies of etcd's data: it places them in their histories, and says
// what is lost by keeping each one. Every command and interface that chooses calls Compare. Pure.
//
// Histories are ordered by these criteria, the first of which counts most:
//  1. It can be started or repaired.
//  2. It has writes. An empty cluster never wins.
//  3. It is not known to be wrong, by the hash of a majority or by a CORRUPT alarm. That applies only
//     to a difference that no rescue or restore explains.
//  4. It is a recorded restore, or has objects to lose (preference.h).
//  5. It serves; a rescue has removed the other members from it; it has more writes, less those
//     that its repair loses; more members have it.
//
// Within one history the order is Raft's (Raft paper 5.4.1): the copy that has more of the entries
// that no later leader has replaced comes first, less the writes that its repair loses. A copy whose
// repair is impossible or unknown, or that has a CORRUPT alarm, comes after the others. An intact
// member that serves comes first however early its report was made, because it follows the leader.
//
// Where two histories both have objects of their own, none is recommended, and the operator chooses.
#pragma once

#include "rescue/etcd/compare/loss_text.h"
#include "rescue/etcd/compare/preference.h"

namespace rescue::etcd {

// Where all of them can be hashed: the highest revision that every database has reached, and the
// highest compact revision. Absent if one was compacted beyond another's end, or if fewer than two
// have a database.
struct CommonRevision {
  std::uint64_t revision = 0;
  std::uint64_t compact_revision = 0;
};
std::optional<CommonRevision> FindCommonRevision(const std::vector<Copy>& survivors);

// What is known about one copy beside all others.
struct Standing {
  std::uint64_t writes = 0;  // in its whole history
  // Its last entry that no later leader has replaced. It may be in the database alone.
  std::uint64_t position = 0;
  std::size_t history = 0;        // 0 is the best one; copies of one history can form one cluster
  std::vector<Parting> partings;  // with each copy; this one is the first of each pair
  // An intact copy whose database this corrupt copy's WAL continues. `apply --from` with that
  // database repairs this copy without a loss.
  std::optional<std::size_t> base;
  bool is_outvoted = false;  // Its report says so, and that of a serving member agrees.
};

// Copies are named by their positions in `survivors`.
struct Comparison {
  std::vector<Copy> survivors;  // as given
  std::vector<Standing> standings;
  std::optional<CommonRevision> common;
  std::vector<std::size_t> ranking;  // best first
  // The first of the ranking, unless the copies have to be chosen from, or are of unrelated clusters.
  std::optional<std::size_t> recommended;
  bool needs_choice = false;
  std::vector<std::string> reasons;  // why that one, or why none
  std::vector<std::string> warnings;
  // Data that should be equal and is not: different hashes, records or committed entries.
  std::vector<std::string> divergence;

  const Parting& Between(std::size_t a, std::size_t b) const { return standings[a].partings[b]; }
  // What only `given_up` has.
  const OwnPart& Lost(std::size_t kept, std::size_t given_up) const {
    return Between(kept, given_up).second;
  }
  LossVerdict Verdict(std::size_t kept, std::size_t given_up) const {
    return JudgeLoss(Between(given_up, kept));
  }
  // Whether it can be started or repaired, if need be on another copy's database.
  bool CanBeKept(std::size_t copy) const {
    return survivors[copy].usable() && (!survivors[copy].is_beyond_repair || standings[copy].base);
  }
  // The writes that its own repair is known to lose.
  std::uint64_t RepairLoss(std::size_t copy) const {
    return standings[copy].base ? 0 : survivors[copy].repair_loss.value_or(0);
  }
  // The copies of one history, best first.
  std::vector<std::size_t> History(std::size_t number) const;
};

// `copies` carry their hashes at the common revision where those could be made.
Comparison Compare(std::vector<Copy> copies);

// What keeping one copy costs, with a line for each history or unreadable copy that it gives up.
struct Cost {
  // These need consent: "2 objects that only m1 and m2 have: 2 Secrets in shop".
  std::vector<std::string> lost;
  std::vector<Prose> notes;  // sentences on what needs none
};
// The copies in `except` are left out.
Cost CostOfKeeping(const Comparison& comparison, std::size_t kept,
                   const std::vector<std::size_t>& except = {});

// Returns one line for each key that keeping this copy loses.
std::vector<std::string> ListLostKeys(const Comparison& comparison, std::size_t kept);

inline constexpr const char* kChooseHistory =
    "Only one of these histories can be kept, and you have to choose.";

// One copy that can be kept, and what that loses, including what its own repair loses.
struct Choice {
  std::size_t kept = 0;
  std::string text;  // "keeping m0 loses 2 objects: 2 Secrets in shop"
};
// Returns the choices, best first, if each of them loses something. Otherwise it returns none,
// because the best copy has everything.
std::vector<Choice> ListChoices(const Comparison& comparison);

// What a script should see: no error if a copy is recommended, nothing diverges, and giving up the
// others needs no consent. Otherwise "survivors-diverge" or "no-survivor" (kDataDamaged), or
// "different-clusters" or "would-lose-writes" (kRefused).
Status Judge(const Comparison& comparison);

}  // namespace rescue::etcd
