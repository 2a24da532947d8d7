// Causes on the node: it keeps etcd from its data, or from its peers.
#include "rescue/advice/causes/detectors.h"
#include "rescue/advice/causes/table.h"
#include "rescue/common/base/step_list.h"

namespace rescue::causes {
namespace {

using Kind = CertificateProblem::Kind;

Steps CorrectAddress(const Situation& s) {
  const Configuration& configuration = s.configuration;
  if (!configuration.checks_own_address || configuration.is_address_set) {
    return Reconfigure(
        s, fmt::format("give the machine its old address again, or set the new address {}; then "
                       "run this command again",
                       InConfiguration(s, "-urls")));
  }
  Steps steps = {Heading("give the machine its old address again, or go on with the new one")};
  Append(steps, s.commands.start);
  steps.push_back(OwnCommand(s, Action::kDiagnose));
  return steps;
}

Step GainAccess(const Situation& s) {
  const std::string diagnose = OwnCommand(s, Action::kDiagnose).command.text();
  if (s.access.needs_root) return {.command = "sudo " + diagnose, .action = Action::kDiagnose};
  if (s.access.as_owner.empty()) {
    return {"check for disk errors, and copy a failing disk with ddrescue", "dmesg | tail -n 50"};
  }
  return {.sentence =
              "root has no access here, so run every command, or the whole container, as the owner "
              "of the data",
          .command = fmt::format("{} {}", s.access.as_owner, diagnose),
          .action = Action::kDiagnose};
}

// A hidden holder is usually this member's own etcd in a container, so it takes further evidence.
Detected LockedFromElsewhere(const Situation& s) {
  if (!s.process.is_holder_hidden || s.responds()) return {};
  const auto last_lines = std::span(s.log.lines).last(std::min<std::size_t>(s.log.lines.size(), 3));
  const bool is_etcd_waiting =
      s.process.age || !FindInLog(RowOf("data-locked"), last_lines).empty();
  if (!is_etcd_waiting && s.self.reach != Reach::kDown) return {};
  return Cause{
      .summary = s.Failing("") + ": another machine or container has locked its database.",
      .evidence = "member/snap/db is locked, but not by a process that is visible here",
      .note = Say("an NFS server releases the locks of a dead client only after some minutes"),
      .steps = {
          {.sentence = "find out where else this volume is mounted, and stop the process there",
           .command = "findmnt -T " + s.commands.directory,
           .action = Action::kLook}}};
}

Detected GuessedDirectory(const Situation& s) {
  const std::vector<std::string> paths = s.ListPossibleDirectories();
  if (!s.configuration.is_directory_guessed || !s.is_directory_empty || s.responds() ||
      paths.empty()) {
    return {};
  }
  Cause cause{.summary = fmt::format("It is unknown which data directory etcd on {} uses.", s.name),
              .evidence = fmt::format("a script starts it, and {} is only etcd's default",
                                      s.commands.directory),
              .steps = {Heading("examine the directory that the script gives to etcd")}};
  for (const std::string& path : paths) {
    cause.steps.push_back(
        {.command = RescueCommand("diagnose", ShellWord(path)), .action = Action::kDiagnose});
  }
  return cause;
}

// Returns the problem of one of these kinds that matters most: that of a peer certificate.
const CertificateProblem* FindProblem(const Situation& s, std::initializer_list<Kind> kinds) {
  const CertificateProblem* found = nullptr;
  for (const CertificateProblem& problem : s.certificates) {
    if (!compat::Contains(kinds, problem.kind)) continue;
    if (found == nullptr || (problem.is_for_peers && !found->is_for_peers)) found = &problem;
  }
  return found;
}

// etcd reads its certificate again for each connection, so a new one needs no restart.
Steps CorrectCertificates(const Situation& s, const CertificateProblem& first) {
  const bool is_own = std::ranges::any_of(s.certificates, [](const CertificateProblem& problem) {
    return problem.is_for_peers && problem.member.empty();
  });
  Steps steps;
  if (!first.member.empty() && !is_own) {
    for (const CertificateProblem& problem : s.certificates) {
      if (!problem.member.empty()) Append(steps, DiagnoseOn({0, problem.member, {}, {}}));
    }
    return steps;
  }
  for (const CertificateProblem& problem : s.certificates) Append(steps, problem.cure);
  if (first.cure.empty()) {
    return Say(
        "reissue the mismatched certificate from the cluster's CA, for this member's "
        "addresses; then restart etcd");
  }
  steps.push_back(OwnCommand(s, Action::kDiagnose));
  return steps;
}

}  // namespace

Detected DataUnreadable(const Situation& s) {
  if (Detected path = PathUnusable(s)) return path;
  if (!s.access.unreadable.empty()) {
    return Cause{
        .summary = fmt::format("The data directory of etcd on {} is not readable.", s.name),
        .evidence = s.access.unreadable,
        .steps = {GainAccess(s)}};
  }
  // etcd logs a missing permission for a directory that it cannot create, but the data is missing.
  const bool is_logged = s.Logs("data-unreadable") && !s.is_directory_empty;
  if (s.responds() || (s.access.unusable.empty() && !is_logged)) return {};
  const std::string& user = s.access.etcd_user;
  Cause cause{.summary = s.Failing("") + ": it cannot read or write its data directory.",
              .evidence = s.access.unusable,
              .note = s.access.unusable.empty() ? IfAlreadyCorrected(s) : Steps(),
              .is_only_logged = s.access.unusable.empty()};
  if (!s.access.unusable.empty() && !user.empty()) {
    cause.steps = {{.command = fmt::format("chown -R {0} {1} && chmod -R u+rwX {1}",
                                           ShellWord(user), s.commands.directory)}};
  } else if (!s.kernel.denial.empty()) {
    cause.steps = {
        {"SELinux or AppArmor denies the access, so correct the label of the files, or "
         "etcd's profile",
         "ls -lRZ " + s.commands.directory}};
  } else {
    cause.steps = {{"correct the owner, the mode, the SELinux label or the mount options",
                    fmt::format("ls -lRZ {0}; findmnt -T {0}", s.commands.directory)}};
    if (s.kernel.is_unreadable) cause.steps.push_back(ReadKernelLogStep());
  }
  return cause;
}

Detected FilesDeleted(const Situation& s) {
  if (!s.access.deleted_files) return {};
  return Cause{
      .summary = fmt::format("The database of {} was deleted while etcd is running.", s.name),
      .evidence = s.access.deleted_files->message,
      .steps = s.access.deleted_files->steps};
}

Detected NoEtcd(const Situation& s) {
  if (s.access.without_etcd.empty() || s.data.state != DataState::kEmpty || s.process.is_running) {
    return {};
  }
  return Cause{.summary = "This node is not meant to run etcd.",
               .evidence = s.access.without_etcd,
               .steps = DiagnoseAt(StepPlace::Other("on a node that runs etcd, if there is one"))};
}

Detected Sqlite(const Situation& s) {
  if (s.access.sqlite.empty()) return {};
  const std::string query = "sqlite3 -readonly " + ShellWord(s.access.sqlite);
  if (s.data.state == DataState::kEmpty) {
    return Cause{.summary = "This node stores its data in SQLite, not in etcd.",
                 .evidence = s.access.sqlite + " exists, and etcd's data directory is empty",
                 .steps = {{"check the SQLite database, and the server's own log",
                            query + " 'PRAGMA integrity_check'"}}};
  }
  // The file also stays behind when a server joins a cluster, or is reset from a snapshot.
  if (s.serves || s.voters > 1 || !s.access.is_sqlite_recent) return {};
  Cause cause{
      .summary = "The migration from SQLite to etcd on this node may not have finished.",
      .evidence = s.access.sqlite +
                  " was in use until etcd's last write; a finished migration to etcd would "
                  "have renamed this SQLite file",
      .question = "did this outage begin with the migration, and does etcd have fewer keys?",
      .if_yes = ConfirmedStop(s),
      .steps = {{.sentence = "count the keys in both",
                 .command = fmt::format("{} 'SELECT COUNT(DISTINCT name) FROM kine'; "
                                        "etcd-rescue keys {} | wc -l",
                                        query, TargetArguments(s.commands)),
                 .action = Action::kLook}}};
  cause.if_yes.push_back({.command = fmt::format("mv {0} {0}.unfinished", s.commands.directory)});
  Append(cause.if_yes, s.commands.start);
  return cause;
}

Detected NoVolume(const Situation& s) {
  if (!s.access.no_volume.empty()) {
    return Cause{
        .summary = fmt::format("etcd on {} will lose its data when its container is removed: the "
                               "data directory is not on a volume.",
                               s.name),
        .evidence = fmt::format("no hostPath volume {} covers --data-dir {}",
                                InConfiguration(s, ""), s.access.no_volume),
        .note = Say("if the container has newer data than the volume, first save a snapshot, and "
                    "restore it on the volume"),
        .steps = Reconfigure(
            s, "make --data-dir match the volume's mountPath " + InConfiguration(s, "--data-dir"))};
  }
  if (s.access.unmounted.empty() || s.responds()) return {};
  if (s.configuration.is_on_docker_volume && !s.is_copy) {
    return Cause{
        .summary = fmt::format("The volume with etcd's data on {} is not mounted.", s.name),
        .evidence =
            fmt::format("Docker mounts {} only while a container uses it", s.access.unmounted),
        .note =
            Say("if etcd exits again, mount that volume elsewhere, and run diagnose on its data"),
        .steps = s.commands.start};
  }
  return Cause{
      .summary = fmt::format("The volume with etcd's data on {} is not mounted.", s.name),
      .evidence =
          fmt::format("the node is configured to mount {} for etcd's data", s.access.unmounted),
      .steps = {s.is_copy ? Step{.command = RescueCommand("diagnose", "",
                                                          {{"--disk", s.access.unmounted}}),
                                 .action = Action::kDiagnose}
                          : Step{"stop etcd, mount the volume, and start etcd again", "mount -a"}}};
}

Detected OtherDirectory(const Situation& s) {
  if (s.access.other_directory.empty()) return GuessedDirectory(s);
  return Cause{.summary = "etcd on this node does not use this data directory.",
               .evidence = "it uses " + Printable(s.access.other_directory, 200),
               .steps = {s.is_copy ? Step{Offer("[specify that directory with <--data-dir>]")}
                                   : Step{.command = RescueCommand(
                                              "diagnose", ShellWord(s.access.other_directory)),
                                          .action = Action::kDiagnose}}};
}

Detected ForceFlagLeft(const Situation& s) {
  if (s.configuration.remove_force_flag.empty()) return {};
  // Starting this member would take it out of a cluster that works, or that could.
  const bool blocks_start = !s.serves && !OnRunningMachines(s).empty();
  return Cause{
      .severity = blocks_start ? Severity::kOutage : Severity::kDegraded,
      .summary = fmt::format("etcd on {} will remove all other members at its next start.", s.name),
      .evidence = "--force-new-cluster is still set, and it takes effect at every start",
      .steps = Reconfigure(s, s.configuration.remove_force_flag.front().sentence)};
}

Detected DataLocked(const Situation& s) {
  if (s.process.lock_holder.empty()) return LockedFromElsewhere(s);
  return Cause{.summary = s.Failing("") + ": another process has locked its database.",
               .evidence = s.process.lock_holder + " holds the lock on member/snap/db",
               .note = Say("etcd continues by itself when the process that holds the lock exits"),
               .steps = {{.command = fmt::format("kill {}", s.process.lock_holder_id)}}};
}

Detected DiskFull(const Situation& s) {
  if (!s.access.free_bytes && !s.access.lacks_inodes) return {};
  // With a little space, etcd runs until it needs its next WAL segment.
  const bool is_fatal =
      !s.serves && (s.access.free_bytes.value_or(0) < kMiB || s.Logs("disk-full"));
  Cause cause{
      .severity = is_fatal ? Severity::kOutage : Severity::kDegraded,
      .summary = is_fatal ? fmt::format("etcd on {} cannot run: its disk is full.", s.name)
                          : fmt::format("The disk of etcd on {} is full or nearly full.", s.name),
      .evidence = "the file system has no free inodes",
      .steps = {{"delete files that do not belong to etcd; the following command lists the "
                 "directories with the most files",
                 fmt::format("du -x --inodes \"$(stat -c %m {})\" | sort -n | tail",
                             s.commands.directory)}}};
  if (!s.access.free_bytes) return cause;
  cause.evidence = FormatSize(*s.access.free_bytes) + " of free space is left";
  cause.steps = s.commands.free_disk;
  return cause;
}

Detected WrongVersion(const Situation& s) {
  if (s.responds()) return {};
  const unsigned installed = s.configuration.version;
  const bool are_known = installed != 0 && s.data.version != 0;
  const bool is_too_old = are_known && installed < s.data.oldest_version;
  // etcd supports upgrades by one minor version only, but does not always refuse others.
  const bool is_too_new = are_known && installed > s.data.version + 1 &&
                          !s.log.last_fatal.empty() && !s.data.corruption.any();
  if (!is_too_old && !is_too_new && !s.Logs("wrong-version")) return {};
  Cause cause{
      .summary = s.Failing("") + ": it has the wrong version for its data or its cluster.",
      .steps = Reconfigure(s, "install the etcd version that the other members run, and start it")};
  const unsigned of_cluster = s.home == nullptr ? 0 : s.home->cluster.version;
  cause.is_only_logged =
      !is_too_old && (installed == 0 || of_cluster == 0 || installed == of_cluster);
  if (s.data.version == 0 || installed == s.data.version) return cause;
  cause.evidence = "the data was written by " + Release(s.data.version);
  if (installed != 0) cause.evidence += ", and the node starts " + Release(installed);
  // The cluster serves with that version, so it is the data that does not fit.
  if (installed != 0 && s.home != nullptr && s.home->cluster.version == installed)
    return WithRejoin(s, std::move(cause));
  cause.note = Say(is_too_new ? "upgrade by one minor version at a time"
                              : "a downgrade has to be enabled first, with etcdctl downgrade");
  cause.steps = Reconfigure(
      s, s.configuration.is_generated
             ? "install a release of the distribution that has " + Release(s.data.version)
             : fmt::format("install {} again, or set that version {}; then start etcd",
                           Release(s.data.version), InConfiguration(s, "ExecStart")));
  return cause;
}

Detected AddressChanged(const Situation& s) {
  const Configuration& configuration = s.configuration;
  if (!s.responds() && (!configuration.foreign_address.empty() || s.Logs("address-changed"))) {
    return Cause{
        .summary = s.Failing("") + ": the address of this machine has changed.",
        .evidence =
            configuration.foreign_address.empty()
                ? ""
                : fmt::format(
                      "etcd is configured to listen on {}, which this machine does not have",
                      Printable(configuration.foreign_address)),
        .note = configuration.foreign_address.empty() ? IfAlreadyCorrected(s) : Steps(),
        .steps = CorrectAddress(s)};
  }
  if (configuration.new_peer_urls.empty() || !s.has_data() || ClonedMember(s)) return {};
  const std::string now = fmt::format("{}", fmt::join(configuration.new_peer_urls, ","));
  // A member connects to the others by itself, so it may serve although they cannot reach it.
  const bool has_leader = s.serves || !s.leading.empty();
  const bool is_up = s.serves && !configuration.checks_own_address;
  Cause cause{.severity = is_up ? Severity::kDegraded : Severity::kOutage,
              .summary = fmt::format("The address of {} has changed, and its cluster still has the "
                                     "old one.",
                                     s.name),
              .evidence = fmt::format(
                  "etcd advertises {}, and the member list has {}", now,
                  Printable(fmt::format("{}", fmt::join(s.self.member.peer_urls, ",")), 400))};
  if (!has_leader) {
    cause = WithRepair(s, std::move(cause));
    if (cause.Does(Action::kCompare)) {
      cause.note =
          Say("only a leader can change the member list, so recover the best copy, and rejoin the "
              "others");
    }
    return cause;
  }
  if (configuration.checks_own_address) {
    cause.details = {"Kubernetes does not start on this node until the two are equal"};
  }
  if (!s.commands.has_etcdctl) {
    cause.steps = Say("wait for the node to update its member's address", Action::kWait);
    return cause;
  }
  cause.note = s.commands.get_etcdctl;
  const std::string update = fmt::format("member update {} --peer-urls={}",
                                         raftlog::FormatMemberId(s.self.member.id), ShellWord(now));
  cause.steps = {s.serves
                     ? Step{.command = fmt::format("{} {}", s.commands.etcdctl, update)}
                     : Step{.command = fmt::format("{} {}", s.commands.etcdctl_of_others, update),
                            .place = StepPlace::Other("on a member that has a leader")}};
  return cause;
}

Detected CertificateMissing(const Situation& s) {
  const CertificateProblem* const problem = FindProblem(s, {Kind::kMissing});
  if (problem == nullptr) return {};
  // etcd reads its certificate and key again for each connection.
  return Cause{
      .severity = s.serves ? Severity::kDegraded : Severity::kOutage,
      .summary = s.Failing("rejects new TLS connections") + ": a certificate file is missing.",
      .evidence = problem->text,
      .steps = Reconfigure(s, "restore or reissue the missing file, or correct its path " +
                                  InConfiguration(s, "-file"))};
}

Detected CertificateExpired(const Situation& s) {
  const CertificateProblem* const problem = FindProblem(s, {Kind::kExpired});
  if (problem == nullptr) return {};
  // Established connections outlive the certificate, and the files on a disk may be old.
  const bool is_cut_off = problem->is_for_peers && !s.serves && !s.is_copy && s.voters > 1;
  const std::string_view state = problem->is_early ? "is not valid yet" : "has expired";
  return Cause{
      .severity = is_cut_off ? Severity::kOutage : Severity::kDegraded,
      .summary = is_cut_off
                     ? fmt::format("The members cannot reach each other: a certificate {}.", state)
                     : fmt::format("A certificate of etcd on {} {}: {} reject it.", s.name, state,
                                   problem->is_for_peers ? "new members" : "clients"),
      .evidence = problem->text,
      .steps = RenewCertificates(s)};
}

Detected CertificateMismatch(const Situation& s) {
  if (const CertificateProblem* const problem = FindProblem(s, {Kind::kWrongKey})) {
    return Cause{
        .severity = s.serves ? Severity::kDegraded : Severity::kOutage,
        .summary =
            s.Failing("rejects new TLS connections") + ": a certificate and its key do not match.",
        .evidence = problem->text,
        .steps = Say("restore the matching pair of files, or reissue both; then start etcd")};
  }
  const bool has_peer = !s.waiting.empty() || !s.leading.empty();
  if (const auto* const problem = FindProblem(s, {Kind::kNotReloaded});
      problem && has_peer && !s.serves) {
    Cause cause{.summary = fmt::format("etcd on {} still uses its old CA certificate.", s.name),
                .evidence = problem->text + ", and etcd reads its CA file only at startup",
                .steps = s.commands.restart};
    if (!cause.steps.empty()) cause.steps.back().sentence = "restart etcd on every member";
    return cause;
  }
  const CertificateProblem* const problem = FindProblem(s, {Kind::kUntrusted});
  if (problem == nullptr) return {};
  // It explains an outage only if there is a running member to reject it.
  const bool is_cut_off = problem->is_for_peers && !s.serves && has_peer;
  return Cause{
      .severity = is_cut_off ? Severity::kOutage : Severity::kWarning,
      .summary =
          is_cut_off
              ? fmt::format("etcd on {} cannot reach the other members: certificates do "
                            "not match.",
                            s.name)
              : fmt::format("A certificate of etcd on {} does not match its address or its CA.",
                            s.name),
      .evidence = problem->text,
      .steps = CorrectCertificates(s, *problem)};
}

}  // namespace rescue::causes
