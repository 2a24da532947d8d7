#include "rescue/session/options.h"

#include <charconv>

#include "rescue/etcd/inspect/identity.h"

namespace rescue::session {
namespace {

constexpr std::string_view kSeparators = ", \t\r\n";
// What a plan takes at most (etcd/plan/plan_steps.cc): revisions are signed 64-bit numbers.
constexpr std::uint64_t kLargestBump = (std::uint64_t{1} << 62) - 1;

DiskRequest& DiskOf(Request& request) {
  return request.disk ? *request.disk : request.disk.emplace();
}

// A job names no file of the machine that it runs on.
OneOf SecretWords(DiskRequest& disk) {
  static constexpr std::string_view kSources[] = {"credential", "tpm", "prompt", "token"};
  return {{std::begin(kSources), std::end(kSources)}, [&disk](std::size_t at) {
            disk.use_token = kSources[at] == "token";
            disk.secret_from = disk.use_token ? "" : kSources[at];
          }};
}

Codes PlanCodes(etcd::PlanOptions& options) {
  Codes codes{{}, &options.accepted};
  for (const auto& acceptable : etcd::kAcceptable) codes.known.push_back(acceptable.code);
  return codes;
}

using enum Option::Kind;
constexpr unsigned kExpertsPlan = kOfPlan | kForExperts;
constexpr unsigned kAnyBackup = kBackup | kForInitialize | kRestoreOnly;
constexpr unsigned kStore = kAnyBackup | kBackupPlace | kForExperts;

// In the order of the help.
constexpr Option kOptions[] = {
    {"data-dir", "data-dir", "DIR", kPlace,
     "etcd's data directory (it holds member/); with --disk a path in its volume",
     [](Request& request) -> Slot { return &request.data_directory; },
     "a path in the volume; default: the usual places, and what the node's manifest says"},
    {"disk", "disk", "DISK", kPlace,
     "the disk with etcd: a device, an image file, a volume (VG/LV), UUID=, LABEL=, SERIAL=, or "
     "'auto' for the only one",
     [](Request& request) -> Slot { return DiskName{&DiskOf(request).name}; },
     "the state disk; default: the only one there is"},
    {"", "consent", "", kOfJobs,
     "the one disk that may be changed, by any UUID on the way to its data: of the LUKS header, "
     "file system, partition, partition table, volume or volume group",
     [](Request& request) -> Slot { return DiskUuid{&DiskOf(request).consent_uuid}; }},
    {"wal-dir", "wal-dir", "DIR", kPlace | kForExperts,
     "where etcd's log lies, when not in the data directory; with --disk a path in its volume; for "
     "each place, in their order ('' where nothing is to be said)",
     [](Request& request) -> Slot { return &request.log_directory; },
     "where etcd's log lies: a path in the volume; default: member/wal, or what the node's "
     "manifest says"},
    {"journal", "journal", "DIR", kJournal | kForExperts,
     "where the undo journal lies; default: beside the data directory",
     [](Request& request) -> Slot { return &request.journal_directory; },
     "where the undo journal lies: a path on this machine; default: in the volume, beside the data "
     "directory"},
    {"secret", "secret.from", "FILE", kSecret,
     "file with what opens the disk: master secret, disk key, passphrase, or a Talos machine's "
     "UUID (which may stand here itself); '-' reads standard input, 'prompt' asks on the terminal, "
     "'tpm' or 'tpm:BLOB' unseals it, 'credential' is systemd's etcd-rescue.master-secret; "
     "default: that credential where there are credentials, else prompt",
     [](Request& request) -> Slot { return SecretWords(DiskOf(request)); },
     "systemd's credential etcd-rescue.master-secret (default), sealed to the machine's TPM, typed "
     "on a console, or the disk's own systemd-tpm2 token"},
    {"pin", "", "FILE", kSecret | kForExperts,
     "file with the PIN of the sealed secret, or 'prompt' (default where one is needed)",
     [](Request& request) -> Slot { return &DiskOf(request).sources.pin_file; }},
    {"tpm", "", "DEVICE", kSecret | kForExperts,
     "the TPM: a device, or a software TPM's Unix socket",
     [](Request& request) -> Slot { return &DiskOf(request).sources.tpm; }},
    {"tpm-key", "", "HEX", kSecret | kForExperts,
     "the TPM's storage key as seal-secret named it; another one is refused",
     [](Request& request) -> Slot { return &DiskOf(request).sources.storage_key; }},
    {"spend-last-try", "", "", kSecret | kForExperts,
     "try a PIN even when a wrong one would lock the TPM",
     [](Request& request) -> Slot { return &DiskOf(request).sources.spend_last_try; }},
    {"image-key", "", "FILE", kSecret | kForExperts,
     "PEM file of the key that signs the image; default: the booted image's",
     [](Request& request) -> Slot { return &DiskOf(request).sources.image_key; }},
    {"image-signature", "", "FILE", kSecret | kForExperts,
     "file with the image's PCR signatures; default: the booted image's",
     [](Request& request) -> Slot { return &DiskOf(request).sources.image_signature; }},
    {"key-file", "", "FILE", kUnlocking | kForExperts,
     "open with the whole content of this file, as cryptsetup does; '-' reads standard input",
     [](Request& request) -> Slot { return &DiskOf(request).key_file; }},
    {"passphrase-file", "", "FILE", kUnlocking | kForExperts,
     "open with the passphrase in the first line of this file; '-' asks on the terminal, or reads "
     "standard input",
     [](Request& request) -> Slot { return &DiskOf(request).passphrase_file; }},
    {"token", "", "", kUnlocking | kForExperts,
     "open with the disk's own systemd-tpm2 token and this machine's TPM; a passphrase is its PIN",
     [](Request& request) -> Slot { return &DiskOf(request).use_token; }},
    {"profile", "profile", "", kUnlocking | kForExperts,
     "what the LUKS2 header may say: constellation (default), or luks2 for other nodes' disks",
     [](Request& request) -> Slot {
       return Choice(DiskOf(request).policy.profile,
                     {disk::Profile::kConstellation, disk::Profile::kLuks2});
     },
     "what the LUKS2 header may say"},
    {"accept", "accept", "CODE", kRefusals | kForExperts,
     "accept one refusal by the name that it gives; what follows at worst: header:CODE opens a "
     "disk that somebody may have changed; survivor-removed lacks all that was written since; "
     "unknown-version gives data from which etcd may not start",
     [](Request& request) -> Slot { return PlanCodes(request.change.options); },
     "refusals that are accepted by name; `etcd-rescue plan --help` says what follows at worst"},
    {"", "accept-header", "", kOfJobs, "refusals of the LUKS2 header that are accepted by name",
     [](Request& request) -> Slot {
       return Codes{disk::AcceptableCodes(), &DiskOf(request).policy.accepted};
     }},
    {"quick", "quick", "", kReading, "do not check every page of the backend",
     [](Request& request) -> Slot { return &request.quick; }},
    {"strategy", "strategy", "", kOfPlan,
     "what becomes of the cluster: force-new-cluster (same IDs, the log continued), restore (a new "
     "cluster from the survivor's backend and its newer log entries) or rebuild (same IDs, the "
     "backend made anew from a log that reaches back to its first entry); plan without it "
     "recommends one, apply and jobs take force-new-cluster",
     [](Request& request) -> Slot {
       return Choice(
           request.change.options.strategy,
           {etcd::Strategy::kForceNewCluster, etcd::Strategy::kRestore, etcd::Strategy::kRebuild});
     }},
    {"name", "name", "NAME", kOfPlan | kForInitialize | kRestoreOnly,
     "restore: the survivor's name; default: as it was",
     [](Request& request) -> Slot { return &request.change.options.name; }},
    {"peer-url", "peer-urls", "URL", kOfPlan | kForInitialize,
     "the survivor's peer URL from now on; may be repeated",
     [](Request& request) -> Slot { return &request.change.options.peer_urls; }},
    {"bump-revision", "bump-revision", "N", kExpertsPlan | kForInitialize,
     "raise the newest revision by this much, 0 for none",
     [](Request& request) -> Slot { return &request.change.options.bump_revision; }},
    {"mark-compacted", "mark-compacted", "", kExpertsPlan | kForInitialize,
     "with --bump-revision: mark older revisions compacted, so that watchers list again",
     [](Request& request) -> Slot { return &request.change.options.mark_compacted; }},
    {"clear-alarms", "clear-alarms", "", kExpertsPlan, "clear all alarms, of lost members too",
     [](Request& request) -> Slot { return &request.change.options.clear_alarms; }},
    {"compact", "compact", "", kOfPlan,
     "replace the database by one with only the current revision of each key, and clear the "
     "NOSPACE alarm; needs free space for the new file",
     [](Request& request) -> Slot { return &request.change.options.compact; }},
    {"commit", "commit", "", kExpertsPlan,
     "which log entries count: log-end (default, all) or known (drops what lies above the last "
     "known commit index)",
     [](Request& request) -> Slot {
       return Choice(request.change.options.commit,
                     {etcd::CommitLimit::kLogEnd, etcd::CommitLimit::kKnown});
     }},
    {"initial-cluster-token", "initial-cluster-token", "TEXT",
     kExpertsPlan | kForInitialize | kRestoreOnly,
     "restore: what the new IDs derive from; default: random",
     [](Request& request) -> Slot { return &request.change.options.token; }},
    {"keep-ids", "keep-ids", "", kExpertsPlan | kRestoreOnly, "restore: keep cluster and member ID",
     [](Request& request) -> Slot { return &request.change.options.keep_ids; }},
    {"from", "backup.from", "BACKUP", kAnyBackup | kBackupPlace,
     "restore from a backup instead of the survivor's backend: a snapshot file, a copy of a "
     "backend, or a folder with backups; with --disk a path in its volume or here; on another "
     "disk: LABEL=NAME:/PATH (also UUID=, SERIAL=, or a device); in an object store: "
     "s3://BUCKET/PREFIX (also abs, gs, swift, oss)",
     [](Request& request) -> Slot { return &request.change.backup.from; }},
    {"store-secret", "backup.store-secret", "PATH", kStore,
     "of an object store: the secret that the cluster's backups use, a folder with a file for each "
     "field, or JSON; default: etcdbrctl's variables, or the provider's",
     [](Request& request) -> Slot { return &request.change.backup.store.secret; }},
    {"store-endpoint", "backup.store-endpoint", "URL", kStore,
     "of an object store: its address, when it is not the provider's own",
     [](Request& request) -> Slot { return &request.change.backup.store.endpoint; }},
    {"store-ca", "backup.store-ca", "FILE", kStore,
     "of an object store: the CA (PEM) that signed its certificate, when it is a private one",
     [](Request& request) -> Slot { return &request.change.backup.store.ca; }},
    {"to-revision", "backup.to-revision", "N", kAnyBackup,
     "with --from: stop at this revision (point in time)",
     [](Request& request) -> Slot { return &request.change.backup.content.to_revision; }},
    {"accept-hash-mismatch", "backup.accept-hash-mismatch", "", kAnyBackup | kForExperts,
     "with --from: take a snapshot whose digest is zero or another, if its tree is whole; at "
     "worst, values in it were changed by a failing disk or by somebody",
     [](Request& request) -> Slot { return &request.change.backup.content.accept_hash_mismatch; }},
    {"accept-cut-tail", "accept-cut-tail", "", kExpertsPlan,
     "cut off a last log record that is damaged in a way etcd would refuse; at worst, an "
     "acknowledged write goes with it, and stays in the journal only",
     [](Request& request) -> Slot { return &request.change.options.accept_cut_tail; }},
    {"accept-loss", "accept-loss", "", kOfPlan,
     "go on although the plan loses what it prints; at worst, all keys of the damaged pages and "
     "the writes that only the log held are gone",
     [](Request& request) -> Slot { return &request.change.options.accept_loss; }},
    {"no-take-over", "", "", kExpertsPlan,
     "when etcd runs, refuse; without this, one that has lost all others is ended for the write",
     [](Request& request) -> Slot { return &request.change.leave_running; }},
    {"plan", "plan", "FINGERPRINT", kApproval | kForExperts,
     "carry out only the plan with this fingerprint, as `plan --json` says it, or its first 12 "
     "digits; with strategy restore also name its initial-cluster-token",
     [](Request& request) -> Slot { return &request.change.confirmed_plan; }},
    {"", "report.volume", "", kOfJobs, "beside the undo journal on the volume (default)",
     [](Request& request) -> Slot { return &request.change.keep_report; }}};

}  // namespace

std::string_view Option::WorstCase() const {
  constexpr std::string_view kAtWorst = "; at worst, ";
  const auto at = help.find(kAtWorst);
  return at == std::string_view::npos ? "" : help.substr(at + kAtWorst.size());
}

std::span<const Option> AllOptions() { return kOptions; }

Status AcceptByName(std::string_view name, Request& request) {
  constexpr std::string_view kPrefix = "header:";
  if (!name.starts_with(kPrefix)) {
    RETURN_IF_ERROR(etcd::CheckAcceptable(name));
    request.change.options.accepted.emplace(name);
    return {};
  }
  const std::string_view code = name.substr(kPrefix.size());
  RETURN_IF_ERROR(disk::CheckAcceptable(code));
  DiskOf(request).policy.accepted.emplace(code);
  return {};
}

Status SetOption(const Slot& slot, std::string_view text) {
  if (bool* const* on = std::get_if<bool*>(&slot)) {
    **on = text == "yes";
  } else if (std::string* const* into = std::get_if<std::string*>(&slot)) {
    **into = text;
  } else if (auto* const* perhaps = std::get_if<std::optional<std::uint64_t>*>(&slot)) {
    (*perhaps)->reset();
    if (!text.empty()) {
      ASSIGN_OR_RETURN(**perhaps, ParseBump(text));
    }
  } else if (auto* const* urls = std::get_if<std::vector<std::string>*>(&slot)) {
    ASSIGN_OR_RETURN(**urls, ParsePeerUrls(text));
  } else if (const auto* one = std::get_if<OneOf>(&slot)) {
    const auto word = std::ranges::find(one->words, text);
    if (word == one->words.end()) {
      return Fail(
          ErrorKind::kUsage, "bad-word",
          fmt::format("take {}: not one of {}", Printable(text, 40), fmt::join(one->words, ", ")));
    }
    one->choose(static_cast<std::size_t>(word - one->words.begin()));
  }
  return {};
}

std::string OptionText(const Slot& slot) {
  if (bool* const* on = std::get_if<bool*>(&slot)) return **on ? "yes" : "no";
  if (std::string* const* text = std::get_if<std::string*>(&slot)) return **text;
  if (auto* const* perhaps = std::get_if<std::optional<std::uint64_t>*>(&slot)) {
    return **perhaps ? fmt::format("{}", ***perhaps) : "";
  }
  if (auto* const* urls = std::get_if<std::vector<std::string>*>(&slot)) {
    return fmt::format("{}", fmt::join(**urls, ", "));
  }
  const auto* one = std::get_if<OneOf>(&slot);
  return one == nullptr ? "" : std::string(one->words[one->now]);
}

Result<std::vector<std::string>> ParsePeerUrls(std::string_view text) {
  std::vector<std::string> urls;
  while (true) {
    const auto begin = text.find_first_not_of(kSeparators);
    if (begin == std::string_view::npos) break;
    text.remove_prefix(begin);
    const auto end = std::min(text.find_first_of(kSeparators), text.size());
    urls.emplace_back(text.substr(0, end));
    text.remove_prefix(end);
  }
  if (urls.empty()) return urls;
  for (const auto& url : urls) {
    if (!etcd::IsLoopback(url)) continue;
    return Fail(
        ErrorKind::kUsage, "bad-peer-url",
        fmt::format("take peer URL {}: it only reaches the machine itself", Printable(url, 200)),
        "name an address that other members can reach");
  }
  return etcd::CheckPeerUrls(std::move(urls));
}

Result<std::uint64_t> ParseBump(std::string_view text) {
  std::uint64_t bump = 0;
  if (text.empty()) return bump;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), bump);
  if (error != std::errc() || end != text.data() + text.size() || bump > kLargestBump) {
    return Fail(ErrorKind::kUsage, "bad-bump",
                fmt::format("bump the revision by {}: not a number up to {}", Printable(text, 40),
                            kLargestBump),
                "1000000000 is plenty");
  }
  return bump;
}

}  // namespace rescue::session
