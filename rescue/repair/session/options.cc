#include "rescue/repair/session/options.h"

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
     "etcd's data directory, which contains member/; with --disk, a path on that disk",
     [](Request& request) -> Slot { return &request.data_directory; },
     "etcd's data directory, as a path on the disk; default: the usual locations, and the path in "
     "the node's etcd manifest"},
    {"disk", "disk", "DISK", kPlace,
     "the disk with etcd's data, or 'auto' if there is only one; can be a device, an image file, a "
     "logical volume (VG/LV), UUID=, LABEL= or SERIAL=",
     [](Request& request) -> Slot { return DiskName{&DiskOf(request).name}; },
     "the disk with etcd's data; default: the disk that consent names, if it has etcd data"},
    {"", "consent", "", kOfJobs,
     "the only disk that the rescue job may change, identified by the UUID of its LUKS header, "
     "file system, partition, partition table, logical volume or volume group",
     [](Request& request) -> Slot { return DiskUuid{&DiskOf(request).consent_uuid}; }},
    {"wal-dir", "wal-dir", "DIR", kPlace | kForExperts,
     "etcd's WAL directory, if it is outside the data directory; with --disk, a path on that disk; "
     "with several data directories or disks, give this option once for each, in the same order "
     "('' for the default)",
     [](Request& request) -> Slot { return &request.log_directory; },
     "etcd's WAL directory, as a path on the disk; default: member/wal, or the path in the node's "
     "etcd manifest"},
    {"journal", "journal", "DIR", kJournal | kForExperts,
     "directory of the undo journal; default: next to the data directory",
     [](Request& request) -> Slot { return &request.journal_directory; },
     "directory of the undo journal, as a path on this machine; default: on the disk, next to the "
     "data directory"},
    {"secret", "secret.from", "FILE", kSecret,
     "file with the secret that unlocks the disk; this is a master secret, a disk key, a "
     "passphrase, or a Talos machine UUID (which can also be given directly). '-' reads standard "
     "input, 'prompt' asks on the terminal, 'tpm' or 'tpm:BLOB' unseals the secret, and "
     "'credential' reads the systemd credential etcd-rescue.master-secret. The default is "
     "'credential' if systemd credentials are present, otherwise 'prompt'",
     [](Request& request) -> Slot { return SecretWords(DiskOf(request)); },
     "source of the secret: the systemd credential etcd-rescue.master-secret (default), the "
     "machine's TPM, a prompt on the console, or the disk's systemd-tpm2 token"},
    {"pin", "", "FILE", kSecret | kForExperts,
     "file with the PIN of the sealed secret, or 'prompt'; default: prompt if a PIN is required",
     [](Request& request) -> Slot { return &DiskOf(request).sources.pin_file; }},
    {"tpm", "", "DEVICE", kSecret | kForExperts,
     "the TPM device, or the Unix socket of a software TPM",
     [](Request& request) -> Slot { return &DiskOf(request).sources.tpm; }},
    {"tpm-key", "", "HEX", kSecret | kForExperts,
     "the expected TPM storage key, as printed by seal-secret; a TPM with another key is refused",
     [](Request& request) -> Slot { return &DiskOf(request).sources.storage_key; }},
    {"spend-last-try", "", "", kSecret | kForExperts,
     "try a PIN even if one more wrong PIN would lock the TPM",
     [](Request& request) -> Slot { return &DiskOf(request).sources.spend_last_try; }},
    {"image-key", "", "FILE", kSecret | kForExperts,
     "PEM file with the public key that verifies the rescue image; default: the key of the booted "
     "image",
     [](Request& request) -> Slot { return &DiskOf(request).sources.image_key; }},
    {"image-signature", "", "FILE", kSecret | kForExperts,
     "file with the rescue image's PCR signatures; default: those of the booted image",
     [](Request& request) -> Slot { return &DiskOf(request).sources.image_signature; }},
    {"key-file", "", "FILE", kUnlocking | kForExperts,
     "unlock the disk with the entire content of this file, as cryptsetup does; '-' reads standard "
     "input",
     [](Request& request) -> Slot { return &DiskOf(request).key_file; }},
    {"passphrase-file", "", "FILE", kUnlocking | kForExperts,
     "unlock the disk with the passphrase on the first line of this file; '-' asks on the "
     "terminal, or reads standard input",
     [](Request& request) -> Slot { return &DiskOf(request).passphrase_file; }},
    {"token", "", "", kUnlocking | kForExperts,
     "unlock the disk with its systemd-tpm2 token and this machine's TPM; a passphrase, if given, "
     "is used as the PIN",
     [](Request& request) -> Slot { return &DiskOf(request).use_token; }},
    {"profile", "profile", "", kUnlocking | kForExperts,
     "which LUKS2 header settings are allowed: constellation (default), or luks2 for disks that "
     "are not from a Constellation node",
     [](Request& request) -> Slot {
       return Choice(DiskOf(request).policy.profile,
                     {disk::Profile::kConstellation, disk::Profile::kLuks2});
     },
     "which LUKS2 header settings are allowed"},
    {"accept", "accept", "CODE", kRefusals | kForExperts,
     "override the safety check that has this error code. Each override has a risk: header:CODE "
     "unlocks a disk that may have been tampered with, survivor-removed loses all writes made "
     "after the member was removed, and unknown-version may produce data that etcd cannot start "
     "from",
     [](Request& request) -> Slot { return PlanCodes(request.change.options); },
     "error codes of the safety checks to override; `etcd-rescue plan --help-all` describes the "
     "risks"},
    {"", "accept-header", "", kOfJobs, "error codes of the LUKS2 header checks to override",
     [](Request& request) -> Slot {
       return Codes{disk::AcceptableCodes(), &DiskOf(request).policy.accepted};
     }},
    {"quick", "quick", "", kReading | kForExperts, "skip the page-by-page check of the database",
     [](Request& request) -> Slot { return &request.quick; }},
    {"strategy", "strategy", "", kOfPlan,
     "the recovery strategy; 'force-new-cluster' keeps the IDs and appends to the WAL; 'restore' "
     "creates a new cluster from the survivor's database and its newer WAL entries; 'rebuild' "
     "keeps the IDs and re-creates the database from a WAL that goes back to the first entry. "
     "Without this option, plan recommends a strategy, while apply and job files use "
     "force-new-cluster",
     [](Request& request) -> Slot {
       return Choice(
           request.change.options.strategy,
           {etcd::Strategy::kForceNewCluster, etcd::Strategy::kRestore, etcd::Strategy::kRebuild});
     }},
    {"name", "name", "NAME", kOfPlan | kForInitialize | kRestoreOnly,
     "member name for the restore strategy; default: the current name",
     [](Request& request) -> Slot { return &request.change.options.name; }},
    {"peer-url", "peer-urls", "URL", kOfPlan | kForInitialize,
     "the member's new peer URL; may be repeated",
     [](Request& request) -> Slot { return &request.change.options.peer_urls; }},
    {"bump-revision", "bump-revision", "N", kExpertsPlan | kForInitialize,
     "bump the revision by this amount instead of the default; 0 disables the bump",
     [](Request& request) -> Slot { return &request.change.options.bump_revision; }},
    {"mark-compacted", "mark-compacted", "", kExpertsPlan | kForInitialize,
     "with --bump-revision, mark older revisions as compacted, so that clients resync",
     [](Request& request) -> Slot { return &request.change.options.mark_compacted; }},
    {"clear-alarms", "clear-alarms", "", kExpertsPlan,
     "clear all alarms, including those of lost members",
     [](Request& request) -> Slot { return &request.change.options.clear_alarms; }},
    {"compact", "compact", "", kOfPlan,
     "compact and defragment the database, and clear NOSPACE; keeps only the current revision of "
     "each key, and needs free space for the new database file",
     [](Request& request) -> Slot { return &request.change.options.compact; }},
    {"commit", "commit", "", kExpertsPlan,
     "which WAL entries to keep: 'log-end' (default) keeps all; 'known' drops those after the last "
     "known commit index",
     [](Request& request) -> Slot {
       return Choice(request.change.options.commit,
                     {etcd::CommitLimit::kLogEnd, etcd::CommitLimit::kKnown});
     }},
    {"initial-cluster-token", "initial-cluster-token", "TEXT",
     kExpertsPlan | kForInitialize | kRestoreOnly,
     "token from which the restore strategy derives the new cluster and member IDs; default: "
     "random",
     [](Request& request) -> Slot { return &request.change.options.token; }},
    {"keep-ids", "keep-ids", "", kExpertsPlan | kRestoreOnly,
     "make the restore strategy keep the cluster ID and member ID",
     [](Request& request) -> Slot { return &request.change.options.keep_ids; }},
    {"from", "backup.from", "BACKUP", kAnyBackup | kBackupPlace,
     "a snapshot, a copy of the data directory, a backup directory or an object store; plan and "
     "apply restore it instead of using the survivor's database. It can be compressed, or in a "
     "tar or zip file, which is unpacked into $TMPDIR. With "
     "--disk, the path can be on that disk or on this machine. For a backup on another disk, use "
     "LABEL=NAME:/PATH (or UUID=, SERIAL=, or a device). For an object store, use "
     "s3://BUCKET/PREFIX (or abs, gs, swift, oss)",
     [](Request& request) -> Slot { return SourceName{&request.change.source}; }},
    {"merge", "backup.merge", "", kBackup | kForExperts,
     "with --from, do not restore, but take only the records that a corrupt database lacks. The "
     "source can also be another member's data directory",
     [](Request& request) -> Slot { return SourceMerges{&request.change.source}; }},
    {"store-secret", "backup.store-secret", "PATH", kStore,
     "the object store's credentials, as a JSON file or a directory with one file for each field; "
     "default: the environment variables of etcdbrctl or of the provider",
     [](Request& request) -> Slot { return &request.change.source.store().secret; }},
    {"store-endpoint", "backup.store-endpoint", "URL", kStore,
     "the object store's URL, if it is not the provider's default endpoint",
     [](Request& request) -> Slot { return &request.change.source.store().endpoint; }},
    {"store-ca", "backup.store-ca", "FILE", kStore,
     "PEM file with the private CA that signed the object store's certificate",
     [](Request& request) -> Slot { return &request.change.source.store().ca; }},
    {"to-revision", "backup.to-revision", "N", kAnyBackup,
     "with --from, restore only up to this revision",
     [](Request& request) -> Slot { return &request.change.source.content().to_revision; }},
    {"accept-hash-mismatch", "backup.accept-hash-mismatch", "", kAnyBackup | kForExperts,
     "with --from, accept a snapshot whose checksum is zero or wrong, if its structure is intact",
     [](Request& request) -> Slot { return &request.change.source.content().accept_hash_mismatch; },
     "", "its values were corrupted by a failing disk or tampered with"},
    {"accept-cut-tail", "accept-cut-tail", "", kExpertsPlan,
     "truncate a corrupt last WAL record that would stop etcd from starting",
     [](Request& request) -> Slot { return &request.change.options.accept_cut_tail; }, "",
     "an acknowledged write is removed and remains only in the undo journal"},
    {"accept-loss", "accept-loss", "", kOfPlan, "accept the data loss that the plan reports",
     [](Request& request) -> Slot { return &request.change.options.accept_loss; }, "",
     "all keys and writes that the plan reports as lost are gone from this member"},
    {"remove-disposable", "remove-disposable", "", kExpertsPlan,
     "with --disk, if the file system is full, delete logs, package caches and crash dumps until "
     "etcd can start; the plan lists them",
     [](Request& request) -> Slot { return &request.change.options.remove_disposable; },
     "if the disk is full, delete logs, package caches and crash dumps until etcd can start",
     "logs that you still need are gone, and undo does not restore them"},
    {"no-take-over", "", "", kExpertsPlan,
     "fail if etcd is running; by default, an etcd with no connected peer is killed with SIGKILL "
     "before the data is changed",
     [](Request& request) -> Slot { return &request.change.leave_running; }},
    {"plan", "plan", "FINGERPRINT", kApproval | kForExperts,
     "apply only the plan with this fingerprint, as printed by `plan --json`; the first 12 digits "
     "are enough. The restore strategy also needs the plan's initial-cluster-token",
     [](Request& request) -> Slot { return &request.change.confirmed_plan; }},
    {"", "report.volume", "", kOfJobs,
     "save the report on the disk, next to the undo journal (default: true)",
     [](Request& request) -> Slot { return &request.change.keep_report; }}};

}  // namespace

std::string Option::Help() const {
  if (worst_case.empty()) return std::string(description);
  return fmt::format("{}; at worst, {}", description, worst_case);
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
  } else if (const auto* name = std::get_if<SourceName>(&slot)) {
    name->source->SetName(std::string(text));
  } else if (const auto* merge = std::get_if<SourceMerges>(&slot)) {
    merge->source->SetMerge(text == "yes");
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
      return Fail(ErrorKind::kUsage, "bad-word",
                  fmt::format("invalid value {}: must be one of {}", Printable(text, 40),
                              fmt::join(one->words, ", ")));
    }
    one->choose(static_cast<std::size_t>(word - one->words.begin()));
  }
  return {};
}

std::string OptionText(const Slot& slot) {
  if (bool* const* on = std::get_if<bool*>(&slot)) return **on ? "yes" : "no";
  if (std::string* const* text = std::get_if<std::string*>(&slot)) return **text;
  if (const auto* name = std::get_if<SourceName>(&slot)) return name->source->name();
  if (const auto* merge = std::get_if<SourceMerges>(&slot))
    return merge->source->merges() ? "yes" : "no";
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
    if (!IsLoopback(url)) continue;
    return Fail(ErrorKind::kUsage, "bad-peer-url",
                fmt::format("invalid peer URL {}: other machines cannot reach a loopback address",
                            Printable(url, 200)),
                "specify an address that other members can reach");
  }
  return etcd::CheckPeerUrls(std::move(urls));
}

Result<std::uint64_t> ParseBump(std::string_view text) {
  const auto bump = ParseInteger(text.empty() ? "0" : text);
  if (!bump || *bump > kLargestBump) {
    return Fail(ErrorKind::kUsage, "bad-bump",
                fmt::format("invalid revision bump {}: must be a whole number up to {}",
                            Printable(text, 40), kLargestBump),
                "use a value such as 1000000000");
  }
  return *bump;
}

}  // namespace rescue::session
