// A model of a small cluster for tests: its true state, and what one of its nodes can observe of it.
#pragma once

#include "rescue/advice/causes/diagnosis.h"
#include "rescue/etcd/compare/key_index_builder.h"
#include "rescue/etcd/mvcc/bump.h"

namespace rescue::causes::model {

enum class State {
  kServing,
  kNoLeader,
  kStopped,
  kStale,    // stopped, with older data
  kCorrupt,  // the newest data, which a repair keeps
  kEmptied,
  kRemoved,
  kOtherCluster,  // it serves alone, with another cluster ID
  kGone,
};

// How much a probe shows of a machine.
enum class View { kFull, kNotAsked, kUnresolved, kTimeout, kClientPortOnly, kHangs };

inline constexpr std::size_t kMaxMachines = 5;
inline constexpr std::uint64_t kNewest = 12;  // writes
inline constexpr std::uint64_t kBump = 8'700 * etcd::kRevisionUnit;
inline constexpr std::uint64_t kEntriesOfBootstrap = 4;
using MachineSet = unsigned;  // a bit for each machine

// Which writes a copy has: the first ones of the original cluster, and then those of one branch.
struct History {
  std::uint64_t trunk = 0;
  std::uint32_t branch = 0;
  std::uint64_t own = 0;

  std::uint64_t total() const { return trunk + own; }
  std::uint64_t SharedWith(const History& other) const {
    const bool is_one_branch = branch == other.branch && trunk == other.trunk;
    return std::min(trunk, other.trunk) + (is_one_branch ? std::min(own, other.own) : 0);
  }
  std::uint64_t NotIn(const History& other) const { return total() - SharedWith(other); }
  bool operator==(const History&) const = default;
};

// What shows of the rescue that a copy has been through.
enum class Traces {
  kAll,
  kEarlierRelease,  // its report has neither keys, nor bumps, nor counted writes
  kLongAgo,         // the WAL no longer reaches back to it
};

struct Rescue {
  std::uint64_t after = 0;  // writes
  std::uint64_t bump = kBump;
  Traces traces = Traces::kAll;
};

struct Disk {
  std::uint64_t cluster_id = 0;  // 0 without data
  History history = {};
  MachineSet members = 0;  // as its own data lists them
  bool is_corrupt = false;
  MachineSet learners = 0;
  MachineSet corrupt_alarms = 0;
  std::optional<Rescue> rescue = {};
  bool is_restore = false;
};

struct Machine {
  bool is_up = true;
  bool runs = false;
  bool is_cut_off = false;  // its etcd does not reach the others
  Disk disk = {};
  std::optional<Disk> before_rescue = {};  // as long as undo works
  std::optional<Disk> aside = {};
  bool has_marker = false;  // of a rejoin, which has then moved `aside`
  View view = View::kFull;
};

inline bool Has(MachineSet set, std::size_t number) { return (set >> number & 1U) != 0; }

inline raftlog::Member MemberAt(std::size_t number) {
  return {0xa0 + number,
          fmt::format("m{}", number),
          {fmt::format("http://10.0.0.{}:2380", number + 1)},
          {fmt::format("http://10.0.0.{}:2379", number + 1)},
          false};
}

inline std::uint64_t RevisionAfter(const Disk& disk, std::uint64_t writes) {
  return 1 + writes + (disk.rescue && writes > disk.rescue->after ? disk.rescue->bump : 0);
}

inline std::uint64_t RevisionOf(const Disk& disk) {
  return 1 + disk.history.total() + (disk.rescue ? disk.rescue->bump : 0);
}

// A rescue appends two entries that remove the others, and goes on in a higher term.
inline void AddRescue(const Disk& disk, etcd::Copy& copy) {
  const Rescue& rescue = *disk.rescue;
  const std::uint64_t fork = kEntriesOfBootstrap + rescue.after + 1;
  copy.last_index += 3;
  copy.last_term += etcd::kTermUnit;
  copy.terms = {
      {2, 1, fork - 1}, {2, fork, fork + 1, true}, {copy.last_term, fork + 2, copy.last_index}};
  if (rescue.traces == Traces::kLongAgo) copy.terms = {copy.terms.back()};
  if (rescue.traces == Traces::kAll)
    copy.terms[1].writes_since = disk.history.total() - rescue.after;
  if (rescue.traces != Traces::kEarlierRelease && rescue.bump != 0) {
    copy.bumps = {{1 + rescue.after, 1 + rescue.after + rescue.bump}};
  }
}

// Each write creates a key, and the history is compacted. compare/forks_test.cc has the other loads.
inline std::shared_ptr<const etcd::KeyIndex> KeysOf(const Disk& disk) {
  static std::map<std::array<std::uint64_t, 5>, std::shared_ptr<const etcd::KeyIndex>> known;
  const History& history = disk.history;
  auto& keys = known[{history.trunk, history.branch, history.own, RevisionOf(disk),
                      disk.rescue ? disk.rescue->after : 0}];
  if (keys) return keys;
  etcd::KeyIndexBuilder builder;
  for (std::uint64_t write = 1; write <= history.total(); ++write) {
    const std::uint64_t revision = RevisionAfter(disk, write);
    builder.Add(fmt::format("{}-{}", write, write <= history.trunk ? 0 : history.branch), revision,
                {revision, revision, 1, 0, write});
  }
  return keys = std::make_shared<etcd::KeyIndex>(
             std::move(builder).Finish(RevisionOf(disk), RevisionOf(disk)));
}

inline etcd::Copy CopyOfDisk(const Disk& disk, std::size_t number) {
  etcd::Copy copy;
  if (disk.cluster_id == 0) return copy;
  copy.label = copy.member_name = MemberAt(number).name;
  copy.cluster_id = disk.cluster_id;
  copy.member_id = MemberAt(number).id;
  copy.has_log = copy.has_backend = copy.is_log_intact = true;
  copy.last_term = 2;
  copy.last_index = kEntriesOfBootstrap + disk.history.total();
  copy.terms = {{2, 1, copy.last_index}};
  if (disk.rescue) AddRescue(disk, copy);
  copy.commit = copy.consistent_index = copy.last_index;
  copy.revision = RevisionOf(disk);
  if (!disk.rescue || disk.rescue->traces != Traces::kEarlierRelease) copy.keys = KeysOf(disk);
  if (disk.is_restore) {
    copy.origin = etcd::LogOrigin::kRestore;
    copy.replaced_cluster = 1;
  }
  for (std::uint64_t write = 2; write <= disk.history.total(); write += 2) {
    copy.samples[RevisionAfter(disk, write)] =
        write <= disk.history.trunk ? 0 : disk.history.branch;
  }
  copy.alone = std::popcount(disk.members) == 1;
  copy.learner = Has(disk.learners, number);
  copy.repair_loss = 0;
  if (disk.is_corrupt) copy.damage = {"page 4"};
  for (std::size_t i = 0; i < kMaxMachines; ++i) {
    if (Has(disk.corrupt_alarms, i)) copy.corrupt_members.push_back(MemberAt(i).id);
  }
  return copy;
}

struct World {
  std::size_t size = 0;
  std::array<Machine, kMaxMachines> machines = {};
  bool has_hashes = true;         // false if the members tell neither hashes nor keys
  bool has_configuration = true;  // that lists the members

  // Returns nullopt if the states contradict each other.
  static std::optional<World> Of(std::span<const State> states) {
    World world{.size = states.size()};
    MachineSet members = 0;
    int serving = 0;
    int leaderless = 0;
    for (std::size_t i = 0; i < states.size(); ++i) {
      if (states[i] != State::kRemoved) members |= 1U << i;
      serving += states[i] == State::kServing ? 1 : 0;
      leaderless += states[i] == State::kNoLeader ? 1 : 0;
    }
    const int voters = std::popcount(members);
    if (voters == 0 || (serving > 0 && 2 * serving <= voters)) return std::nullopt;
    for (std::size_t i = 0; i < states.size(); ++i) {
      Machine& machine = world.machines[i];
      const State state = states[i];
      machine.is_up = state != State::kGone;
      machine.runs = state <= State::kNoLeader || state == State::kOtherCluster;
      machine.is_cut_off = state == State::kNoLeader && 2 * (serving + leaderless) > voters;
      Disk& disk = machine.disk;
      disk = {1, {kNewest}, members | 1U << i, state == State::kCorrupt};
      if (state == State::kStale) disk.history.trunk = kNewest / 2;
      if (state == State::kRemoved) disk.history.trunk = kNewest / 4;
      if (state == State::kEmptied || state == State::kGone) disk = {.members = members};
      if (state == State::kOtherCluster) disk = {2, {0, 2, 1}, 1U << i};
    }
    return world;
  }

  const Disk& DiskOf(std::size_t number) const { return machines[number].disk; }

  bool AreConnected(std::size_t a, std::size_t b) const {
    const Machine& one = machines[a];
    const Machine& other = machines[b];
    return one.runs && other.runs && !one.is_cut_off && !other.is_cut_off &&
           one.disk.cluster_id != 0 && one.disk.cluster_id == other.disk.cluster_id &&
           Has(one.disk.members, b) && Has(other.disk.members, a);
  }

  // Whether this machine's etcd has a leader, if the machine `without` is left out.
  bool Serves(std::size_t number, std::size_t without = kMaxMachines) const {
    const MachineSet voters = DiskOf(number).members & ~DiskOf(number).learners;
    int connected = 0;
    for (std::size_t i = 0; i < size; ++i) {
      connected += i != without && Has(voters, i) && AreConnected(number, i) ? 1 : 0;
    }
    return 2 * connected > std::popcount(voters);
  }

  raftlog::Member MemberIn(const Disk& disk, std::size_t number) const {
    raftlog::Member member = MemberAt(number);
    member.is_learner = Has(disk.learners, number);
    return member;
  }

  std::vector<raftlog::Member> ListOf(const Disk& disk) const {
    std::vector<raftlog::Member> list;
    for (std::size_t i = 0; i < size; ++i) {
      if (Has(disk.members, i)) list.push_back(MemberIn(disk, i));
    }
    return list;
  }

  MemberState Probe(std::size_t number, View view) const {
    const Machine& machine = machines[number];
    MemberState state{.member = MemberAt(number), .reason = "a reason"};
    if (view == View::kNotAsked) return state;
    state.reach = view == View::kUnresolved                  ? Reach::kUnresolved
                  : view == View::kTimeout || !machine.is_up ? Reach::kUnreachable
                  : !machine.runs                            ? Reach::kDown
                  : view == View::kHangs                     ? Reach::kNoAnswer
                  : Serves(number)                           ? Reach::kHasLeader
                                                             : Reach::kNoLeader;
    state.is_peer_port_blocked = view == View::kClientPortOnly;
    if (state.reach < Reach::kNoLeader || state.is_peer_port_blocked) return state;
    state.cluster_id = machine.disk.cluster_id;
    state.members = ListOf(machine.disk);
    if (has_hashes) state.revision = RevisionOf(machine.disk);
    if (state.reach != Reach::kHasLeader) return state;
    state.reads = Fact::Yes();
    if (has_hashes) {
      state.data = etcd::CopyAtRevision("", *state.revision, state.cluster_id);
      state.data->keys = KeysOf(machine.disk);
    }
    return state;
  }

  etcd::Copy SummaryOf(std::size_t number) const { return CopyOfDisk(DiskOf(number), number); }

  Data DataOf(std::size_t number) const {
    const Machine& machine = machines[number];
    Data data;
    data.state = machine.disk.cluster_id != 0 ? DataState::kPresent : DataState::kEmpty;
    if (data.state == DataState::kEmpty) return data;
    data.cluster_id = machine.disk.cluster_id;
    data.has_current_members = true;
    data.summary = SummaryOf(number);
    data.repair.is_possible = Fact::Yes();
    data.alarms.corrupt = data.summary.corrupt_members;
    if (machine.disk.is_corrupt) data.corruption.database = "page 4";
    data.can_undo = machine.before_rescue.has_value();
    if (data.can_undo) data.removed_by_rescue = ListOf(*machine.before_rescue);
    return data;
  }

  void HashBesideRunningMember(std::size_t number, Observations& seen) const {
    const auto running = std::ranges::find_if(seen.others, [&](const MemberState& other) {
      return other.reach >= Reach::kNoLeader && other.member.id != 0 &&
             other.cluster_id == seen.data.cluster_id;
    });
    if (running == seen.others.end() || DiskOf(number).is_corrupt) return;
    const History& own = DiskOf(number).history;
    const History& theirs = DiskOf(running->member.id - MemberAt(0).id).history;
    const std::uint64_t common = std::min(own.total(), theirs.total());
    seen.self.hash = KeyHash{1 + common, 0, 0};
    running->hash = KeyHash{1 + common, 0, own.SharedWith(theirs) == common ? 0U : 1U};
  }

  Observations SeenFrom(std::size_t number) const {
    const Machine& machine = machines[number];
    Observations seen;
    seen.self = machine.runs ? Probe(number, View::kFull) : MemberState{MemberAt(number)};
    seen.self.member = MemberIn(machine.disk, number);
    seen.process.is_running = machine.runs;
    seen.data = DataOf(number);
    const bool has_data = seen.data.state == DataState::kPresent;
    if (!has_data) seen.self.member.id = 0;
    for (std::size_t i = 0; i < size; ++i) {
      const bool is_listed = has_data && Has(machine.disk.members, i);
      if (i == number || (!is_listed && !has_configuration)) continue;
      seen.others.push_back(Probe(i, machines[i].view));
      seen.others.back().member = MemberIn(machine.disk, i);
      if (!is_listed) seen.others.back().member.id = 0;
    }
    if (has_hashes && has_data && !machine.runs) HashBesideRunningMember(number, seen);
    if (machine.aside) {
      seen.copies = {{.data = CopyOfDisk(*machine.aside, number),
                      .is_from_rejoin = machine.has_marker,
                      .is_given_up = machine.has_marker,
                      .put_back = {{.command = "mv"}}}};
      seen.copies.front().data.label = "aside";
    }
    if (machine.has_marker) seen.access.rejoin_markers = {"marker"};
    seen.commands.target = "/data";
    seen.commands.start = {{.command = "start", .action = Action::kStart}};
    seen.commands.stop = {{.command = "stop", .action = Action::kStop}};
    seen.commands.rejoin = {{.command = "etcd-rescue rejoin /data", .action = Action::kRejoin}};
    return seen;
  }
};

inline std::string Describe(const Disk& disk) {
  return fmt::format("cluster {}, writes {} + {} of branch {}, members {:05b}{}{}{}{}",
                     disk.cluster_id, disk.history.trunk, disk.history.own, disk.history.branch,
                     disk.members, disk.is_corrupt ? ", corrupt" : "",
                     disk.learners != 0 ? ", learners" : "",
                     disk.corrupt_alarms != 0 ? ", alarm" : "",
                     disk.rescue ? fmt::format(", rescued with {}", disk.rescue->bump) : "");
}

inline std::string Describe(const World& world) {
  std::string text;
  for (std::size_t i = 0; i < world.size; ++i) {
    const Machine& m = world.machines[i];
    text += fmt::format("m{}: up {}, runs {}, serves {}, view {}, marker {}, undo {}; {}{}\n", i,
                        m.is_up, m.runs, world.Serves(i), std::to_underlying(m.view), m.has_marker,
                        m.before_rescue.has_value(), Describe(m.disk),
                        m.aside ? "; aside: " + Describe(*m.aside) : "");
  }
  return text +
         fmt::format("hashes {}, configuration {}\n", world.has_hashes, world.has_configuration);
}

}  // namespace rescue::causes::model
