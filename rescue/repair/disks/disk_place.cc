#include "rescue/repair/disks/disk_place.h"

#include "rescue/advice/node/layout.h"
#include "rescue/common/base/activity.h"
#include "rescue/common/base/linked_files.h"
#include "rescue/repair/disks/attached_disks.h"
#include "rescue/repair/disks/disk_preparer.h"
#include "rescue/repair/disks/node_root.h"
#include "rescue/repair/disks/unlock.h"
#include "rescue/repair/report/disk.h"
#include "rescue/unlock/disk/attachment.h"
#include "rescue/unlock/disk/tree.h"

namespace rescue::session {
namespace {

using report::BootQuestion;
using report::BootSafety;
using report::DiskFacts;

// Whether the request needs a data directory, but no member in it.
bool NeedsNoMember(const Request& request) {
  return RestoresBackup(request) || request.disk->may_be_emptied;
}

// Undo is among them, because an interrupted restore may have left no member/.
DiskPreference PreferenceOf(const Request& request) {
  const bool undoes = request.command == Command::kUndo || request.before_undo;
  return {.uuid = request.disk->consent_uuid, .may_be_emptied = undoes || NeedsNoMember(request)};
}

// A disk that is not there yet is waited for as long as the request allows; one too many is not.
Result<std::vector<disk::FoundDisk>> FindInTime(const DiskRequest& request,
                                                const DiskPreference& preference) {
  const std::vector<std::string> selectors = request.selectors();
  if (request.wait.count() == 0) return ChooseDisks(selectors, preference);
  const auto deadline = std::chrono::steady_clock::now() + request.wait;
  disk::DiskArrivals arrivals;
  while (true) {
    auto found = ChooseDisks(selectors, preference);
    constexpr std::string_view kAbsent[] = {"no-state-disk", "no-such-disk", "lvm-incomplete",
                                            "raid-half"};
    const bool absent = !found && compat::Contains(kAbsent, found.error().code);
    if (!absent) return found;
    if (!arrivals.WaitUntil(deadline)) {
      found.error().message +=
          fmt::format("; timed out after waiting {} s for the disk", request.wait.count());
      return found;
    }
  }
}

class Disk final : public Place {
 public:
  explicit Disk(const Context& context)
      : Place(context), attached_(context), preparer_(context.request) {}

  Status Find() override;
  Status OpenToRead() override;
  Result<bool> MakeRoom(const RoomWanted& wanted) override {
    return preparer_.MakeRoom(*volume_, target_, wanted);
  }
  Status Review(Rehearsed& rehearsed) override { return preparer_.Review(target_, rehearsed); }
  Status WeighOtherDisks(Planned& planned) override { return attached_.Weigh(planned); }
  void RestateLosses(etcd::Plan& plan) const override { attached_.AddLossesTo(plan); }
  Result<bool> OpenToWrite(const etcd::Plan* plan) override;
  Status SwitchTo(const Request& request) override;
  Status Close(Status done, const etcd::Plan* plan, report::Closed& result) override;
  report::Opened facts() const override;
  report::Site Describe(const etcd::Plan* plan) const override;
  bool needs_preparation() const override { return preparer_.facts().changes_disk(); }
  bool is_scratch() const override { return access_ == disk::Access::kScratchView; }

 private:
  node::LocalCluster FindLocalCluster() const override {
    return node::FindClusterOnVolume(*VolumeFiles(*target_.volume), target_.node->layout);
  }
  // Whether it may be used as the request wants to.
  Status CheckConsent();
  Result<std::string> FindAndCheck();
  Result<std::string> UnlockAndOpen(disk::Access access);
  // A LUKS2 disk; its header has passed the check.
  struct Encrypted {
    disk::FoundDisk disk;
    disk::Header header;
    bool beside = false;  // a group may reach over to it
    std::optional<disk::Unlocked> unlocked = std::nullopt;
  };
  const disk::Header* header() const {
    return encrypted_.empty() ? nullptr : &encrypted_.front().header;
  }
  // Reads the headers once more, whole this time. Gives the first error of one that is passed over.
  Status Take(const std::vector<disk::FoundDisk>& disks, bool beside = false);
  Status CheckHeader(const disk::FoundDisk& found, const disk::Header& header);
  // What Constellation encrypts is a file system.
  bool MayHoldVolumes() const { return header() != nullptr && !disk::HasStateToken(*header()); }
  // The first error of one that stays closed; those that open go first.
  Status Unlock();
  disk::LuksKeys Keys() const;
  Status FindKey();
  Status FindInside(Status closed);
  Status Open(disk::Access access);
  // Where the volume does not say how its etcd is started, the node's root may be attached, too.
  Status AskItsNode();
  std::string UnlockText() const;
  BootQuestion AskBoot(BootSafety::Basis basis) const;
  BootSafety JudgeOpenVolume() const;
  std::string Unfinished() const;
  Result<disk::CloseReport> CloseVolume(bool will_reopen = false);
  Result<std::string> CloseAndJudge(report::Closed& result);

  const DiskRequest& asked() const { return attached_.unlocking(); }

  AttachedDisks attached_;
  DiskPreparer preparer_;
  std::optional<DiskFacts> facts_;
  disk::FoundDisk found_;
  // The first is the one that the volume lies on, or several: a group's disks may each be encrypted.
  std::vector<Encrypted> encrypted_;
  disk::Access access_ = disk::Access::kView;
  std::unique_ptr<disk::Volume> volume_;  // null: closed
  datadir::DataLock lock_;
  std::string created_;                 // the data directory, if it was missing
  std::optional<node::Layout> beside_;  // what the node's root says of this etcd
};

Status Disk::Find() {
  RETURN_IF_ERROR(context_.Do(Stage::kFind, [&] { return FindAndCheck(); }));
  return CheckNotCancelled(context_);
}

Status Disk::OpenToRead() {
  const bool tries = context_.request.command == Command::kApply || NeedsNoMember(context_.request);
  const disk::Access access = tries ? disk::Access::kScratchView : disk::Access::kView;
  return context_.Do(Stage::kUnlock, [&] { return UnlockAndOpen(access); });
}

// An overlay is never made writable: it is closed, and the disk itself is opened.
Result<bool> Disk::OpenToWrite(const etcd::Plan* /*plan*/) {
  if (volume_) {
    const Activity activity("opening the disk for writing");
    RETURN_IF_ERROR(preparer_.CheckConfirmed());
    RETURN_IF_ERROR(BeginWriting(context_));
    RETURN_IF_ERROR(CloseVolume(/*will_reopen=*/true));
    RETURN_IF_ERROR(Open(disk::Access::kReadWrite));
  } else {
    RETURN_IF_ERROR(
        context_.Do(Stage::kUnlock, [&] { return UnlockAndOpen(disk::Access::kReadWrite); }));
  }
  return true;
}

Result<std::string> Disk::UnlockAndOpen(disk::Access access) {
  RETURN_IF_ERROR(FindKey());
  RETURN_IF_ERROR(attached_.Compare(found_, facts_->warnings));
  if (access == disk::Access::kReadWrite) RETURN_IF_ERROR(BeginWriting(context_));
  RETURN_IF_ERROR(Open(access));
  if (NeedsPlan(context_.request.command)) RETURN_IF_ERROR(AskItsNode());
  for (const auto& note : volume_->notes()) facts_->warnings.push_back(note);
  facts_->boot = JudgeOpenVolume();
  return UnlockText();
}

Result<std::string> Disk::FindAndCheck() {
  ASSIGN_OR_RETURN(const auto disks, FindInTime(asked(), PreferenceOf(context_.request)));
  found_ = disks.front();
  DiskFacts& facts = facts_.emplace();
  facts.found = found_;
  facts.profile = asked().policy.profile;
  RETURN_IF_ERROR(disk::CheckOpenable(found_.path, found_.inside));
  std::string text = disk::Describe(found_);
  if (found_.inside.kind == disk::ContentKind::kLuks2) {
    Status refused = Take(disks);
    if (encrypted_.empty()) return Fail(std::move(refused).error());
    if (!refused) facts.warnings.push_back("skipped a disk: " + refused.error().message);
    text += "; " + report::Describe(*facts.cost);
  } else {
    facts.boot = report::JudgeBoot({});
  }
  if (!MayHoldVolumes()) RETURN_IF_ERROR(CheckConsent());
  return text;
}

Status Disk::CheckConsent() {
  const std::string& consent = asked().consent_uuid;
  if (!consent.empty() && !disk::HasUuid(found_, consent)) {
    return Fail(
        ErrorKind::kRefused, "no-consent",
        fmt::format("refusing to use {}: its UUID is {}, but the job file's consent is for {}",
                    found_.path, found_.inside.uuid, consent),
        "correct the UUID in the consent field, or attach the disk with that UUID");
  }
  if (!found_.unwritable) {
    ASSIGN_OR_RETURN(const auto beside, disk::FindBeside(found_));
    found_.unwritable = disk::RefuseSuspended(beside);
  }
  facts_->found = found_;
  if (!WritesData(context_.request.command)) return {};
  if (found_.unwritable) return Fail(*found_.unwritable);
  if (!found_.read_only) return {};
  return Fail(ErrorKind::kRefused, "disk-read-only",
              fmt::format("cannot write to {}: the disk is read-only", found_.path),
              "attach the disk again as read-write, or attach a writable copy of it");
}

Status Disk::Take(const std::vector<disk::FoundDisk>& disks, bool beside) {
  Status refused;
  for (const disk::FoundDisk& disk : disks) {
    auto header = disk::ReadHeader(disk);
    Status checked = header ? CheckHeader(disk, *header) : Fail(header.error());
    if (checked) {
      encrypted_.push_back({disk, *std::move(header), beside});
    } else if (refused) {
      refused = std::move(checked);
    }
  }
  return refused;
}

// Of several disks, the facts are about the last that was checked.
Status Disk::CheckHeader(const disk::FoundDisk& found, const disk::Header& header) {
  facts_->findings = header.findings;
  BootQuestion question;
  question.header = &header;
  question.profile = facts_->profile;
  facts_->boot = JudgeBoot(question);
  ASSIGN_OR_RETURN(const auto findings, disk::CheckHeader(header, found.size, asked().policy));
  facts_->findings.insert(facts_->findings.end(), findings.begin(), findings.end());
  facts_->cost = disk::CostOf(header);
  return {};
}

Status Disk::Unlock() {
  disk::UnlockCache* const cache = asked().unlocked;
  Status closed;
  for (Encrypted& one : encrypted_) {
    if (one.unlocked) continue;
    if (cache != nullptr) one.unlocked = cache->Find(one.header);
    if (one.unlocked) continue;
    auto unlocked = FindVolumeKey(asked(), one.disk, one.header);
    if (unlocked) {
      if (cache != nullptr) cache->Keep(one.header, *unlocked);
      one.unlocked = *std::move(unlocked);
    } else if (closed) {
      closed = Fail(std::move(unlocked).error());
    }
  }
  std::ranges::stable_partition(encrypted_,
                                [](const Encrypted& one) { return one.unlocked.has_value(); });
  return closed;
}

disk::LuksKeys Disk::Keys() const {
  disk::LuksKeys keys;
  for (const Encrypted& one : encrypted_) {
    if (one.unlocked) keys.push_back({&one.header, one.unlocked->volume_key.get()});
  }
  return keys;
}

Status Disk::FindKey() {
  if (encrypted_.empty()) return {};
  Status closed = Unlock();
  if (!encrypted_.front().unlocked) return closed;
  const Request& request = context_.request;
  if (encrypted_.front().unlocked->own_data_only &&
      (NeedsPlan(request.command) || asked().is_source)) {
    RETURN_IF_ERROR(CheckAllowedWithoutPin(request.change.source.kind()));
  }
  if (MayHoldVolumes()) {
    RETURN_IF_ERROR(FindInside(std::move(closed)));
    RETURN_IF_ERROR(CheckConsent());
  }
  facts_->key_slot = encrypted_.front().unlocked->key_slot;
  facts_->token = encrypted_.front().unlocked->token;
  return {};
}

// `closed`: why one of the disks did not open.
Status Disk::FindInside(Status closed) {
  const auto choose = [&] {
    std::vector<disk::FoundDisk> open;
    std::vector<disk::FoundDisk> beside;
    for (const Encrypted& one : encrypted_) {
      if (one.unlocked) (one.beside ? beside : open).push_back(one.disk);
    }
    return ChooseInside(open, beside, Keys(), /*only=*/encrypted_.size() == 1,
                        PreferenceOf(context_.request));
  };
  auto inside = choose();
  if (!inside && inside.error().code == "lvm-incomplete") {
    ASSIGN_OR_RETURN(auto others, disk::FindDisks());
    std::erase_if(others, [&](const disk::FoundDisk& disk) {
      const bool known = std::ranges::any_of(
          encrypted_, [&](const Encrypted& one) { return one.disk.luks_uuid == disk.luks_uuid; });
      return known || !disk.is_candidate || disk.has_state_token;
    });
    (void)Take(others, /*beside=*/true);
    if (!others.empty()) {
      closed = Unlock();
      inside = choose();
    }
  }
  constexpr std::string_view kMayBeClosed[] = {"lvm-incomplete", "no-state-disk"};
  if (!inside && !closed && compat::Contains(kMayBeClosed, inside.error().code)) {
    std::vector<std::string> shut;
    for (const Encrypted& one : encrypted_) {
      if (!one.unlocked) shut.push_back(one.disk.path);
    }
    Error& error = closed.error();
    error.message = fmt::format("{}; etcd's data may be on {}, which this secret does not unlock",
                                inside.error().message, fmt::join(shut, ", or "));
    error.hint = Offer(
        "also enter the passphrase of the disk that is still locked[; on the command line, use "
        "<--key-file> FILE with one line for each disk]");
    return closed;
  }
  if (!inside) return Fail(std::move(inside).error());
  found_ = *std::move(inside);
  const std::string& uuid = disk::LuksDiskOf(found_)->inside.uuid;
  const auto first =
      std::ranges::find(encrypted_, uuid, [](const Encrypted& one) { return one.header.uuid; });
  std::iter_swap(encrypted_.begin(), first);
  for (const Encrypted& one : encrypted_) {
    if (one.unlocked || one.beside) continue;
    facts_->warnings.push_back(
        fmt::format("{} was not searched: this secret does not unlock it", one.disk.path));
  }
  return CheckHeader(encrypted_.front().disk, *header());
}

Status Disk::Open(disk::Access access) {
  access_ = access;
  ASSIGN_OR_RETURN(volume_, header() == nullptr
                                ? disk::OpenVolume(found_, {}, access)
                                : disk::OpenVolume(found_, Keys(), access, asked().policy.profile));
  facts_->file_system = volume_->file_system();
  const Request& request = context_.request;
  if (access == disk::Access::kScratchView ? NeedsNoMember(request) : RestoresBackup(request)) {
    ASSIGN_OR_RETURN(created_,
                     datadir::CreateDeletedDirectory(volume_->files(), request.data_directory));
  }
  return SwitchTo(context_.request);
}

Status Disk::SwitchTo(const Request& request) {
  lock_ = {};
  auto opened = datadir::OpenVolumeData(
      volume_->files(), volume_->mount_point(), request.data_directory, request.journal_directory,
      request.log_directory, beside_, PreferenceOf(request).may_be_emptied);
  if (!opened && opened.error().code == "no-data-directory" && RestoresBackup(request)) {
    opened.error().hint = Offer(
        "[specify the disk that had etcd's data with <--disk>, and the directory on it with "
        "<--data-dir>; that is / if the node mounts this disk as its data directory]");
  }
  ASSIGN_OR_RETURN(target_, std::move(opened));
  target_.name = found_.path;
  target_.attachment = disk::IdentifyAttachment(found_);
  if (!request.disk_words.empty()) target_.argument = request.disk_words;
  if (access_ == disk::Access::kReadWrite) {
    ASSIGN_OR_RETURN(lock_,
                     datadir::DataLock::Take(target_.places, datadir::DataLock::Kind::kExclusive));
  }
  return preparer_.Attach(*volume_, target_, access_);
}

Status Disk::AskItsNode() {
  const node::Layout alone = target_.node->layout;
  const bool is_known =
      alone.etcd || !alone.host.kind->signs.front().empty() || !alone.host.kind->places.empty();
  // Constellation keeps a node's configuration on the state disk.
  if (is_known || found_.has_state_token) return {};
  // Both may lie on one disk, which is opened by one at a time.
  RETURN_IF_ERROR(CloseVolume(/*will_reopen=*/true));
  beside_ = LookBeside(found_, alone);
  return Open(access_);
}

std::string Disk::UnlockText() const {
  std::string how = "no encryption";
  if (header() != nullptr) {
    how = fmt::format("key slot {}", facts_->key_slot);
    if (facts_->token >= 0) how += fmt::format(" by token {}", facts_->token);
  }
  return fmt::format("{}, {} on {}{}", how, volume_->file_system(), found_.inside.uuid,
                     access_ == disk::Access::kReadWrite
                         ? ""
                         : "; opened with a copy-on-write overlay, so nothing is written yet");
}

BootQuestion Disk::AskBoot(BootSafety::Basis basis) const {
  BootQuestion question;
  question.header = header();
  question.profile = asked().policy.profile;
  question.basis = basis;
  question.key_slot = facts_->key_slot;
  question.damage = found_.damage;
  question.unfinished_journal = Unfinished();
  question.failed_probe = volume_->failed_probe();
  question.lack_of_space = preparer_.DescribeShortage(target_);
  if (access_ != disk::Access::kReadWrite) {
    question.awaits_preparation = needs_preparation() || !preparer_.facts().corrupt.empty();
    question.has_uninitialized_end = volume_->initialized_bytes() > 0 && !needs_preparation();
  }
  return question;
}

std::string Disk::Unfinished() const {
  return datadir::RefuseUnfinished(target_) ? std::string() : target_.journal.display_path;
}

// Applies the node's own conditions, as far as the open volume shows them.
BootSafety Disk::JudgeOpenVolume() const {
  BootQuestion question = AskBoot(BootSafety::Basis::kVolume);
  question.file_system = volume_->file_system();
  question.layout = &target_.node->layout;
  question.node_state = &target_.node->node_state;
  return JudgeBoot(question);
}

// Where the node's boot is judged, that verdict names a lack of space.
report::Site Disk::Describe(const etcd::Plan* plan) const {
  report::Site site = Place::Describe(plan);
  std::string shortage = preparer_.DescribeShortage(target_);
  if (!shortage.empty() && JudgeOpenVolume().answer != BootSafety::Answer::kNo) {
    site.full_disk = {{.sentence = std::move(shortage)}};
  }
  return site;
}

report::Opened Disk::facts() const {
  report::Opened opened;
  opened.disk = facts_;
  if (opened.disk) opened.disk->preparation = preparer_.facts();
  if (target_.data) opened.disk->boot = JudgeOpenVolume();
  return opened;
}

Result<disk::CloseReport> Disk::CloseVolume(bool will_reopen) {
  // Files of the volume must not be open any more.
  lock_ = {};
  target_ = {};
  // This removes only an empty directory, which is left if the restore failed.
  if (const std::string created = std::exchange(created_, {}); !created.empty()) {
    (void)volume_->files().Remove(created);
  }
  return std::move(*std::exchange(volume_, nullptr)).Close(will_reopen);
}

// The last word is from what is on the disk after it was closed: the header was compared once
// more, the file system was probed after the unmount, the node's file was read when all was
// written. What cannot be read is not judged: the disk is closed, and what was changed stands.
Result<std::string> Disk::CloseAndJudge(report::Closed& result) {
  const node::Layout layout = target_.node->layout;
  const auto node_state = node::ReadNodeState(volume_->files(), layout);
  BootQuestion question = AskBoot(BootSafety::Basis::kClosedDisk);
  question.layout = &layout;
  ASSIGN_OR_RETURN(const disk::CloseReport report, CloseVolume());
  question.failed_probe = report.failed_probe;
  result.closed = report;
  const std::string unreadable = node_state ? report.unreadable : node_state.error().message;
  if (unreadable.empty()) {
    question.file_system = report.file_system;
    question.node_state = &*node_state;
    facts_->boot = JudgeBoot(question);
  } else {
    facts_->boot = {};
    facts_->boot.because.push_back(unreadable);
  }
  if (!report.header_digest) return std::string("the disk is closed");
  return fmt::format("the disk is closed; LUKS header unchanged (SHA-256 {})",
                     ToHex(*report.header_digest).substr(0, 16));
}

// After an error the disk is closed as carefully as after success, and what goes wrong then is
// heard. What was read through a view that overflowed is wrong, and so would be its error.
Status Disk::Close(Status done, const etcd::Plan* /*plan*/, report::Closed& result) {
  if (!volume_) return done;
  if (done) return context_.Do(Stage::kClose, [&] { return CloseAndJudge(result); });
  Error error = std::move(done).error();
  if (target_.data) error = preparer_.Explain(target_, std::move(error));
  if (const auto view = volume_->CheckView(); !view) error = view.error();
  auto report = CloseVolume();
  if (report) {
    result.closed = *std::move(report);
  } else if (report.error().code != error.code) {
    error.message += "; closing the disk also failed: " + report.error().message;
    error.hint += (error.hint.empty() ? "" : "; ") + report.error().hint;
  }
  return Fail(std::move(error));
}

}  // namespace

Result<std::unique_ptr<Place>> DiskPlace(const Context& context) {
  if (kIsOneFile) return NeedsFullProgram("open a disk");
  return std::make_unique<Disk>(context);
}

}  // namespace rescue::session
