// The names under which the parts of causes::Observations stand in a recording.
#pragma once

#include "rescue/advice/causes/observations.h"
#include "rescue/common/base/json.h"
#include "rescue/etcd/plan/keys_json.h"

namespace rescue::decisions {

// Fields<T>::ForEach(visit) calls visit(name, pointer to the member) for each field of T.
template <typename T>
struct Fields;

// The structured binding does not compile unless the list has every field. A field that is added
// to the observations can therefore not be left out of the recordings by mistake.
#define RESCUE_VISIT_FIELD(field) visit(#field, &Described::field);
#define RESCUE_FIELDS(Struct, ...)                                               \
  template <>                                                                    \
  struct Fields<Struct> {                                                        \
    using Described = Struct;                                                    \
    static void ForEach(const auto& visit) {                                     \
      NLOHMANN_JSON_EXPAND(NLOHMANN_JSON_PASTE(RESCUE_VISIT_FIELD, __VA_ARGS__)) \
    }                                                                            \
    static void CheckComplete(const Described& described) {                      \
      [[maybe_unused]] const auto& [__VA_ARGS__] = described;                    \
    }                                                                            \
  }

RESCUE_FIELDS(StepPlace, kind, name);
RESCUE_FIELDS(Step, sentence, command, place, action, members, is_one_line, is_verbatim, destroys);
RESCUE_FIELDS(CommandOption, name, value);
RESCUE_FIELDS(Error, kind, code, message, hint, retry, steps);
RESCUE_FIELDS(raftlog::Member, id, name, peer_urls, client_urls, is_learner);

RESCUE_FIELDS(etcd::Alarm, member_id, type);
RESCUE_FIELDS(etcd::TermRun, term, first, last, leads_alone, writes_since);
RESCUE_FIELDS(etcd::FollowerProgress, id, match, next);
RESCUE_FIELDS(etcd::RevisionBump, from, to);
RESCUE_FIELDS(etcd::KeySpaceHash, hash, revision, compact_revision, latest_revision,
              compaction_pending, records);
RESCUE_FIELDS(etcd::Copy, label, unreadable, cluster_id, member_id, member_name, cluster_version,
              server_version, has_log, is_log_intact, term, last_term, last_index, commit, terms,
              entry_samples, origin, replaced_cluster, has_logged_writes, has_failed_guards,
              last_change, serves, is_running, followers, has_backend, consistent_index, revision,
              compact_revision, hash, keys, samples, bumps, unapplied_writes, differs_from,
              is_outvoted, repair_loss, is_beyond_repair, learner, removed, alone, was_rescued,
              damage, corrupt_members, peer_urls, partner_urls);

RESCUE_FIELDS(causes::KeyHash, revision, compact_revision, hash);
RESCUE_FIELDS(causes::ClusterState, alarms, db_size, version, needs_login);
RESCUE_FIELDS(causes::MemberState, member, reach, reason, cluster_id, members, is_leader,
              is_on_this_machine, is_peer_port_blocked, reads, cluster, revision, hash, data,
              is_listed_at_loopback, are_keys_hidden, lacked_revision, fault, is_named);
RESCUE_FIELDS(causes::Corruption, database, wal, behind_snapshot, is_database_missing,
              is_wal_missing, is_wal_older, skips_writes, is_served, zeroed_key);
RESCUE_FIELDS(causes::Alarms, no_space, corrupt);
RESCUE_FIELDS(causes::UpgradeObstacles, v2_data, revived, learners);
RESCUE_FIELDS(causes::Repair, is_possible, options, consents, loss, needs_stopped_etcd);
RESCUE_FIELDS(causes::Data, state, cluster_id, version, oldest_version, size, is_removed,
              has_current_members, hidden_learners, newer_history, is_database_checked,
              confirmed_values, corruption, alarms, upgrade, usage, beyond_compaction, summary,
              repair, can_undo, removed_by_rescue, peers_before_rescue, keys);
RESCUE_FIELDS(causes::OtherCopy, data, path, is_other_member, is_from_rejoin, is_partial,
              is_given_up, put_back, is_outside, age, is_untrusted);
RESCUE_FIELDS(causes::PathProblem, text, cure, is_proven);
RESCUE_FIELDS(causes::Access, unreadable, needs_root, as_owner, unusable, etcd_user, closed_parent,
              missing_wal, deleted_files, unfinished_apply, rejoin_markers, has_rejoin_guard,
              remove_guard, refusals, no_volume, unmounted, other_directory, without_etcd, sqlite,
              is_sqlite_recent, lacks_inodes, free_bytes);
RESCUE_FIELDS(causes::MachineSearch, has_found_nothing, missing, copies, other_clusters,
              network_mounts, stopped_at, addresses);
RESCUE_FIELDS(causes::Process, is_running, age, lock_holder, lock_holder_id, is_holder_hidden,
              is_connected, commits, overdue);
RESCUE_FIELDS(causes::FileFault, file, line, reason);
RESCUE_FIELDS(causes::Configuration, name, file, is_pod, is_generated, checks_own_address,
              is_address_set, version, quota, new_peer_urls, new_client_urls, lists_only_itself,
              remove_force_flag, foreign_address, faults, ignored_lines, settings_file, places,
              is_on_docker_volume, has_default_directory, is_directory_guessed, is_port_taken);
RESCUE_FIELDS(causes::CertificateProblem, kind, is_for_peers, text, cure, member, is_early);
RESCUE_FIELDS(causes::RejoinObstacle, reason, cure);
RESCUE_FIELDS(causes::RejoinSite, quota, how_to_raise_quota, free_bytes, max_learners,
              advertised_peer_urls, listen_peer_urls, listens_on, other_directory,
              forces_new_cluster, immovable, unwritable, cannot_start);
RESCUE_FIELDS(causes::Slowness, warnings, syncs, writes, large_reads, longest, is_lasting);
RESCUE_FIELDS(causes::KernelLog, is_unreadable, oom_kill, denial, device_error);
RESCUE_FIELDS(causes::Log, command, lines, last_fatal, foreign_fatal, last_before_exit,
              keeps_restarting, was_signalled, is_signalled_repeatedly, has_script_failed,
              supervisor_report, supervisor_command, longest_sync, slowness);
RESCUE_FIELDS(causes::Commands, target, target_options, directory, start, stop, confirm_stop,
              shut_down, restart, access, launcher, has_etcdctl, etcdctl, etcdctl_of_others,
              etcdctl_of_leader, is_etcdctl_portable, get_etcdctl, renew, rejoin, set_aside,
              untried, leave_layer, save_first, free_disk, free_quota);
RESCUE_FIELDS(causes::Observations, is_copy, self, others, is_dns_down, endpoint_problem, data,
              copies, access, search, process, configuration, certificates, site, log, kernel,
              commands, checked, unchecked);

inline std::string_view WordOf(Action action) { return Name(action); }

inline std::string_view WordOf(Destroys destroys) { return Name(destroys); }

inline std::string_view WordOf(etcd::AlarmType type) { return Name(type); }

inline std::string_view WordOf(etcd::LogOrigin origin) { return Name(origin); }

inline std::string_view WordOf(StepPlace::Kind kind) {
  return WordFor(kind, {"local", "here", "there", "member", "other"});
}

inline std::string_view WordOf(causes::Reach reach) {
  return WordFor(reach, {"not-probed", "unresolved", "unreachable", "down", "no-answer", "alive",
                         "no-leader", "has-leader"});
}

inline std::string_view WordOf(causes::DataState state) {
  return WordFor(state, {"unknown", "empty", "present"});
}

inline std::string_view WordOf(causes::CertificateProblem::Kind kind) {
  return WordFor(kind, {"expired", "missing", "wrong-key", "untrusted", "not-reloaded"});
}

}  // namespace rescue::decisions
