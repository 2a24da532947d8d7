// A model of a small cluster for tests: its true state, and what one of its nodes can observe of it.
#pragma once

#include "rescue/causes/diagnosis.h"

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
inline constexpr std::uint64_t kNewest = 100;  // writes
inline constexpr std::uint64_t kBump = 1'000'000;
using MachineSet = unsigned;  // a bit for each machine

struct Machine {
  bool is_up = true;
  bool runs = false;
  bool is_cut_off = false;  // its etcd does not reach the others
  bool is_corrupt = false;
  std::uint64_t cluster_id = 1;  // 0 without data
  std::uint64_t writes = kNewest;
  bool is_rescued = false;  // its history went through an apply
  MachineSet members = 0;   // as its own data lists them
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

struct World {
  std::size_t size = 0;
  std::array<Machine, kMaxMachines> machines = {};
  bool has_hashes = true;         // false as with --quick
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
      machine.is_corrupt = state == State::kCorrupt;
      machine.members = state == State::kRemoved ? members | 1U << i : members;
      if (state == State::kStale) machine.writes = kNewest / 2;
      if (state == State::kRemoved) machine.writes = kNewest / 4;
      if (state == State::kEmptied || state == State::kGone)
        machine.cluster_id = machine.writes = 0;
      if (state == State::kOtherCluster) {
        machine = {.runs = true, .cluster_id = 2, .writes = kNewest / 10, .members = 1U << i};
      }
    }
    return world;
  }

  bool AreConnected(std::size_t a, std::size_t b) const {
    const Machine& one = machines[a];
    const Machine& other = machines[b];
    return one.runs && other.runs && !one.is_cut_off && !other.is_cut_off &&
           one.cluster_id == other.cluster_id && Has(one.members, b) && Has(other.members, a);
  }

  // Whether this machine's etcd has a leader, if the machine `without` is left out.
  bool Serves(std::size_t number, std::size_t without = kMaxMachines) const {
    int connected = 0;
    for (std::size_t i = 0; i < size; ++i) {
      connected += i != without && AreConnected(number, i) ? 1 : 0;
    }
    return 2 * connected > std::popcount(machines[number].members);
  }

  std::vector<raftlog::Member> ListOf(std::size_t number) const {
    std::vector<raftlog::Member> list;
    for (std::size_t i = 0; i < size; ++i) {
      if (Has(machines[number].members, i)) list.push_back(MemberAt(i));
    }
    return list;
  }

  std::uint64_t RevisionOf(std::size_t number) const {
    return machines[number].writes + (machines[number].is_rescued ? kBump : 0);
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
    state.cluster_id = machine.cluster_id;
    state.members = ListOf(number);
    if (state.reach != Reach::kHasLeader) return state;
    state.reads = Fact::Yes();
    if (has_hashes) state.revision = RevisionOf(number);
    return state;
  }

  etcd::Copy SummaryOf(std::size_t number) const {
    const Machine& machine = machines[number];
    etcd::Copy summary;
    if (machine.cluster_id == 0) return summary;
    summary.label = summary.member_name = MemberAt(number).name;
    summary.cluster_id = machine.cluster_id;
    summary.member_id = MemberAt(number).id;
    summary.has_log = summary.has_backend = true;
    summary.last_term = 2;
    summary.last_index = summary.commit = summary.consistent_index = machine.writes;
    summary.revision = RevisionOf(number);
    summary.alone = std::popcount(machine.members) == 1;
    summary.repair_loss = 0;
    if (machine.is_corrupt) summary.damage = {"page 4"};
    return summary;
  }

  Observations SeenFrom(std::size_t number) const {
    const Machine& machine = machines[number];
    Observations seen;
    seen.self = machine.runs ? Probe(number, View::kFull) : MemberState{MemberAt(number)};
    seen.process.is_running = machine.runs;
    const bool has_data = machine.cluster_id != 0;
    if (!has_data) seen.self.member.id = 0;
    seen.data.state = has_data ? DataState::kPresent : DataState::kEmpty;
    seen.data.cluster_id = machine.cluster_id;
    seen.data.has_current_members = has_data;
    seen.data.summary = SummaryOf(number);
    if (has_data) seen.data.repair.is_possible = Fact::Yes();
    if (machine.is_corrupt) seen.data.corruption.database = "page 4";
    for (std::size_t i = 0; i < size; ++i) {
      const bool is_listed = has_data && Has(machine.members, i);
      if (i == number || (!is_listed && !has_configuration)) continue;
      seen.others.push_back(Probe(i, machines[i].view));
      if (!is_listed) seen.others.back().member.id = 0;
    }
    seen.commands.target = "/data";
    seen.commands.start = {{.command = "start", .action = Action::kStart}};
    seen.commands.stop = {{.command = "stop", .action = Action::kStop}};
    seen.commands.rejoin = {{.command = "etcd-rescue rejoin /data", .action = Action::kRejoin}};
    return seen;
  }
};

}  // namespace rescue::causes::model
