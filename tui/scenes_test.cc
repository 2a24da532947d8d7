#include <catch2/catch_test_macros.hpp>

#include "rescue/advice/node/node_testing.h"
#include "rescue/live/local/this_node.h"
#include "rescue/repair/guide/member_variants_testing.h"
#include "rescue/unlock/secret/age_testing.h"
#include "tui/steps_testing.h"

namespace rescue::tui::testing {
namespace {

constexpr const char* kSnapshot = "etcd-snapshot.db";
constexpr const char* kNodeName = "constell-f2332c74-control-plane000001";

struct Silent final : session::Observer {};

Key KeyNamed(const std::string& name) {
  using Kind = Key::Kind;
  const std::map<std::string, Kind> kinds = {
      {"enter", Kind::kEnter},         {"esc", Kind::kEscape},      {"tab", Kind::kTab},
      {"backtab", Kind::kBackTab},     {"up", Kind::kUp},           {"down", Kind::kDown},
      {"left", Kind::kLeft},           {"right", Kind::kRight},     {"pgup", Kind::kPageUp},
      {"pgdn", Kind::kPageDown},       {"home", Kind::kHome},       {"end", Kind::kEnd},
      {"backspace", Kind::kBackspace}, {"ctrl-c", Kind::kControlC}, {"ctrl-l", Kind::kControlL},
      {"ctrl-u", Kind::kControlU}};
  if (const auto found = kinds.find(name); found != kinds.end()) return Key{found->second};
  if (name.size() > 1 && name[0] == 'f')
    return Key{Kind::kFunction, 0, std::stoi(name.substr(1)), 0};
  return Key{Kind::kCharacter, static_cast<char32_t>(name.at(0))};
}

session::StageTime Stage(session::Stage stage, const char* text) {
  return {stage, true, std::chrono::milliseconds(710), text};
}

std::string PathOfDisk(std::size_t position) {
  return fmt::format("/dev/vd{}", static_cast<char>('b' + position));
}

disk::FoundDisk PlainDisk(const std::string& path, const std::string& why) {
  disk::FoundDisk disk;
  disk.path = path;
  disk.size = kGiB;
  disk.content = disk.inside.word = "ext4";
  disk.inside.kind = disk::ContentKind::kFileSystem;
  disk.why = why;
  return disk;
}

disk::FoundDisk StateDisk(const std::string& path) {
  disk::FoundDisk disk;
  disk.path = path;
  disk.size = 30 * kGiB;
  disk.content = disk.inside.word = "LUKS2";
  disk.luks_uuid = disk.inside.uuid = "618e513a-5339-405f-a065-722c785149f" + path.substr(7);
  disk.serial = "vol0a1b2c3d4e5f6a7b" + path.substr(7);
  disk.is_candidate = true;
  disk.has_state_token = true;
  disk.why = "LUKS2 with Constellation's state disk token";
  return disk;
}

void UnpackMembers(const rescue::testing::TemporaryDirectory& directory) {
  rescue::testing::UnpackArchive(rescue::testing::FixturePath("wizard/members.tar.xz"),
                                 directory.path());
  std::filesystem::create_directory(directory.path() / "emptied");
  std::filesystem::create_directory(directory.path() / "staging");
  const std::filesystem::path staging = directory.path() / "staging" / kSnapshot;
  std::filesystem::copy_file(directory.path() / "full/member/snap/db", staging);
  std::filesystem::last_write_time(
      staging,
      std::filesystem::last_write_time(directory.path() / kSnapshot) + std::chrono::hours(1));
}

// Unpacking takes time, so everything that only reads shares one copy.
std::filesystem::path SharedMembers() {
  static const rescue::testing::TemporaryDirectory shared;
  static const bool is_unpacked = (UnpackMembers(shared), true);
  (void)is_unpacked;
  return shared.path();
}

// Makes the outcome for a directory look like that for a Constellation disk.
void DressUp(const Place& place, session::Outcome& outcome) {
  for (auto& stage : outcome.stages) stage.took = std::chrono::milliseconds(710);
  auto& facts = outcome.disk.emplace();
  facts.found = StateDisk(place.disk);
  facts.key_slot = 0;
  facts.boot.answer = report::BootSafety::Answer::kYes;
  facts.boot.basis = report::BootSafety::Basis::kVolume;
  outcome.host = node::testing::UsualNode("constellation");
  outcome.journal_path = "var/lib/etcd.etcd-rescue on the volume";
  if (outcome.applied || outcome.undone) outcome.closed.emplace();
  // The members of a disk are not contacted.
  outcome.members.not_responding.clear();
  if (!outcome.diagnosis) return;
  auto& causes = outcome.diagnosis->causes;
  std::erase_if(causes, [](const causes::Cause& cause) { return cause.code == "quorum-lost"; });
  if (causes.empty()) causes.push_back({.code = "stopped"});
}

}  // namespace

Story::Story(std::vector<std::string> attached) : attached_(std::move(attached)) {
  model.setup.appliance = true;
  model.setup.report_path = "etcd-rescue-report";
  static const secret::AgeIdentity key = secret::testing::FixedIdentity();
  model.setup.key = &key;
  model.now = 1000;
}

void Story::Begin() { Take(tui::Begin(model)); }

void Story::Take(Effects effects) {
  for (auto& effect : effects) {
    if (auto* start = std::get_if<StartTask>(&effect)) {
      task_ = std::move(start->task);
      ++started;
    } else {
      others.push_back(std::move(effect));
    }
  }
}

void Story::Press(const std::string& key) { Take(tui::Press(model, KeyNamed(key))); }

void Story::Type(std::string_view text) {
  for (const char c : text) {
    Take(tui::Press(model, Key{Key::Kind::kCharacter, static_cast<char32_t>(c)}));
  }
}

void Story::Paste(std::string_view text, bool told) {
  Take(tui::Press(model, Key{Key::Kind::kPasteBegin}));
  for (const char c : text) {
    if (c == '\n') {
      Press("enter");
    } else {
      Type({&c, 1});
    }
  }
  Take(tui::Press(model, Key{Key::Kind::kPasteEnd, 0, told ? 0 : 1}));
}

void Story::Choose(std::string_view label) {
  const View view = Show(model);
  const auto choice = std::ranges::find_if(
      view.choices, [&](const Choice& one) { return one.label.starts_with(label); });
  INFO(label << " is not offered by:\n" << TextOf(view));
  REQUIRE(choice != view.choices.end());
  const auto item = static_cast<int>(view.fields.size()) + (choice - view.choices.begin());
  while (Show(model).focus != item) Press(Show(model).focus < item ? "down" : "up");
  Press("enter");
}

std::string Story::DirectoryOf(const Place& place) {
  if (model.work.writes() && !own_) UnpackMembers(own_.emplace());
  const std::string& name = attached_.at(static_cast<std::size_t>(place.disk.back() - 'b'));
  const std::filesystem::path members = own_ ? own_->path() : SharedMembers();
  if (std::filesystem::exists(members / name)) return members / name;
  // Beside a member with a similar name, it would count as a copy that was set aside.
  const std::filesystem::path variant = members / "variants" / name / "etcd";
  if (!std::filesystem::exists(variant)) guide::testing::MakeVariant(name, variant);
  return variant;
}

Finished Story::Find(const FindTask& task) const {
  Finished finished;
  finished.disks = {PlainDisk("/dev/sda1", "mounted on /")};
  finished.disks.front().in_use = true;
  finished.disks.front().content = "xfs";
  for (std::size_t i = 0; i < attached_.size(); ++i) {
    const std::string path = PathOfDisk(i);
    finished.devices.insert(path);
    if (!attached_[i].starts_with("backup")) {
      finished.disks.push_back(StateDisk(path));
      if (alter_disk) alter_disk(finished.disks.back());
      continue;
    }
    finished.disks.push_back(PlainDisk(path, "no etcd data found"));
    finished.disks.back().inside.label = "BACKUP";
    const auto files = RealFileSystem::OpenRoot(SharedMembers());
    for (const FoundBackup& backup : guide::FindBackupsIn(**files, path)) {
      const bool is_left_out = attached_[i] == "backup" && backup.path.starts_with("/staging");
      if (backup.path.ends_with(kSnapshot) && !is_left_out) finished.backups.push_back(backup);
    }
  }
  if (task.tpm) finished.sealed = "the TPM's NV index 0x01c5d7a1";
  return finished;
}

Finished Story::Examine(const ExamineTask& task) {
  std::string key;
  for (const Place& place : task.places) key += place.disk + DirectoryOf(place);
  // The shared members give the same result every time.
  static std::map<std::string, std::vector<Examined>> seen;
  if (own_ || !seen.contains(key)) {
    const auto request_for = [&](const Place& place) {
      session::Request request;
      request.live = live::ThisNode();
      request.data_directory = DirectoryOf(place);
      return request;
    };
    Silent silent;
    seen[key] = guide::Examine(task.places, request_for, silent);
  }
  Finished finished;
  finished.examined = seen[key];
  for (Examined& examined : finished.examined) {
    DressUp(examined.place, examined.look);
    if (examined.proposal) DressUp(examined.place, examined.proposal->outcome);
    if (examined.is_empty()) examined.known_to_node.emplace_back().name = kNodeName;
    if (alter_examined) alter_examined(examined);
    if (examined.place.disk != locked) continue;
    const Place place = examined.place;
    examined = {};
    examined.place = place;
    examined.data.label = place.Name();
    examined.status = Fail(ErrorKind::kCannotUnlock, "wrong-secret", "the secret is wrong");
  }
  return finished;
}

Finished Story::Run(const RunTask& task) {
  session::Request request;
  request.live = live::ThisNode();
  request.data_directory = DirectoryOf(task.place);
  request.command = task.command;
  request.change = task.change;
  if (const std::string& from = task.change.source.name(); !from.empty() && !task.base) {
    request.change.source.SetName(SharedMembers().string() + from.substr(from.find(':') + 1));
    // A disk has these in the node's manifest.
    request.change.options.name = kNodeName;
    request.change.options.peer_urls = {"http://127.0.0.1:23803"};
  }
  Silent silent;
  Finished finished;
  if (task.base) {
    session::Request base;
    base.live = live::ThisNode();
    base.data_directory = DirectoryOf(*task.base);
    finished.status = guide::RunOnBase(request, base, silent, finished.outcome);
  } else {
    finished.status = session::Run(request, silent, finished.outcome);
  }
  DressUp(task.place, finished.outcome);
  return finished;
}

void Story::Work() {
  REQUIRE(task_);
  const Task task = *std::exchange(task_, std::nullopt);
  const auto* const examine = std::get_if<ExamineTask>(&task);
  Finished finished;
  if (failure_ && examine != nullptr) {
    Examined& examined = finished.examined.emplace_back();
    examined.place = examine->places.front();
    examined.status = Fail(*std::exchange(failure_, std::nullopt));
  } else if (failure_) {
    finished.status = Fail(*std::exchange(failure_, std::nullopt));
  } else if (examine != nullptr) {
    finished = Examine(*examine);
    finished.has_unsealed = examine->secret && examine->secret->tpm;
  } else if (const auto* const find = std::get_if<FindTask>(&task)) {
    finished = Find(*find);
  } else if (const auto* const run = std::get_if<RunTask>(&task)) {
    finished = Run(*run);
  }
  finished.pin_tries = std::exchange(pin_tries_, std::nullopt);
  Take(Hear(model, std::move(finished)));
}

void Story::WorkHalf() {
  using session::Stage;
  Take(Hear(model,
            StageEnded{testing::Stage(
                Stage::kFind, "/dev/vdb  30 GiB  LUKS2 618e513a-5339-405f-a065-722c785149f8")}));
  Take(Hear(
      model,
      StageEnded{testing::Stage(
          Stage::kUnlock,
          "key slot 0, ext4; opened with a copy-on-write overlay, so nothing is written yet")}));
  Take(Hear(model, StageBegan{Stage::kInspect}));
  model.now += 9000;
  Take(Hear(model, Progressed{Stage::kInspect, 0, std::uint64_t{1} << 30}));
  model.now += 4000;
  Take(Hear(model, Progressed{Stage::kInspect, std::uint64_t{300} << 20, std::uint64_t{1} << 30}));
}

void Story::Unlock(const std::string& secret) {
  Type(secret);
  Press("enter");
  Wait();
}

void Story::Wait() {
  model.now += 1000;
  Take(Tick(model));
}

namespace {

Error WrongSecret() {
  return {ErrorKind::kCannotUnlock, "wrong-secret",
          "cannot unlock disk 618e513a-5339-405f-a065-722c785149f8: the secret opens none of its "
          "key slots (1 tried)",
          "check that the secret belongs to this cluster"};
}

class Recorder {
 public:
  void Keep(std::string name, const Story& story) {
    scenes.push_back({std::move(name), Show(story.model)});
  }
  // Visits an overlay or a side path, and comes back.
  void KeepBehind(const std::string& key, std::string name, Story& story) {
    story.Press(key);
    Keep(std::move(name), story);
    story.Press("esc");
  }

  std::vector<Scene> scenes;
};

void PlayMainScene(Recorder& recorder) {
  Story story;
  ToDisks(story);
  recorder.Keep("disks", story);
  recorder.KeepBehind("f3", "details", story);
  story.Press("enter");
  story.Paste(secret::testing::EncryptedFor(*story.model.setup.key, kSecret), /*told=*/true);
  recorder.Keep("secret", story);
  story.Unlock("");
  story.WorkHalf();
  recorder.Keep("working", story);
  recorder.KeepBehind("f2", "log", story);
  story.Work();
  recorder.Keep("situation", story);
  recorder.KeepBehind("f1", "help", story);
  recorder.KeepBehind("ctrl-c", "menu", story);
  recorder.scenes.push_back({"watching", ShowMirror(story.model, "ttyS0", false)});
  recorder.scenes.push_back({"take-over", ShowMirror(story.model, "ttyS0", true)});
  story.Choose("No,");
  recorder.Keep("others-may-run", story);
  story.Press("esc");
  story.Choose("Other repairs");
  recorder.Keep("options", story);
  recorder.KeepBehind("enter", "settings", story);
  story.Press("esc");
  story.Choose("Yes:");
  recorder.Keep("confirm", story);
  Confirm(story);
  story.Work();
  recorder.Keep("done", story);
  story.Choose("More");
  recorder.Keep("more", story);
  story.Choose("Start over");
  story.Work();
  story.Press("enter");
  story.Unlock(kSecret);
  story.Work();
  recorder.Keep("situation-rescued", story);
  story.Choose("Undo");
  recorder.Keep("confirm-undo", story);
  Confirm(story);
  story.Work();
  recorder.Keep("undone", story);
}

void PlaySeveralDisks(Recorder& recorder) {
  Story two({"older", "newer"});
  ToDisks(two);
  recorder.Keep("disks-two", two);
  two.Press("enter");
  two.Unlock(kSecret);
  two.Work();
  recorder.Keep("situation-quorum", two);
  two.Choose("Other repairs");
  two.Choose("Work on /dev/vdb");
  two.Press("enter");
  recorder.Keep("confirm-older", two);

  Story locked({"older", "newer"});
  locked.locked = "/dev/vdc";
  ToSituation(locked);
  recorder.Keep("situation-locked", locked);
  locked.Choose("Yes:");
  recorder.Keep("confirm-locked", locked);

  Story corrupt({"older", "newer-corrupt"});
  ToSituation(corrupt);
  recorder.Keep("situation-base", corrupt);

  Story diverged({"older-rescued-and-used", "newer"});
  ToSituation(diverged);
  recorder.Keep("situation-diverged", diverged);

  Story interrupted({"newer-interrupted"});
  ToSituation(interrupted);
  recorder.Keep("situation-interrupted", interrupted);

  Story copies({"newer", "newer"});
  copies.alter_disk = [](disk::FoundDisk& disk) {
    disk.luks_uuid = disk.inside.uuid = StateDisk("/dev/vdb").luks_uuid;
    disk.read_only = disk.path == "/dev/vdb";
    disk.serial.clear();
  };
  ToDisks(copies);
  recorder.Keep("disks-copies", copies);

  Story read_only;
  read_only.alter_disk = [](disk::FoundDisk& disk) { disk.read_only = true; };
  ToSituation(read_only);
  recorder.Keep("situation-read-only", read_only);

  Story clusters({"newer", "full"});
  ToSituation(clusters);
  recorder.Keep("situation-clusters", clusters);
}

void PlayOtherRepairs(Recorder& recorder) {
  Story full({"full"});
  ToSituation(full);
  recorder.Keep("situation-quota", full);
  full.Press("enter");
  recorder.Keep("confirm-quota", full);
  Confirm(full);
  full.FailNext({ErrorKind::kRolledBack, "apply-rolled-back",
                 "apply: No space left on device; all changes were rolled back",
                 Offer("free some space[; or specify another directory with <--journal>]")});
  full.Work();
  recorder.Keep("failed", full);

  Story emptied({"emptied", "backup"});
  ToDisks(emptied);
  recorder.Keep("disks-backup", emptied);
  emptied.Press("enter");
  emptied.Unlock(kSecret);
  emptied.Work();
  recorder.Keep("situation-emptied", emptied);
  emptied.Press("enter");
  recorder.Keep("backups", emptied);
  emptied.Press("enter");
  emptied.Work();
  recorder.Keep("confirm-backup", emptied);

  Story strangers({"emptied", "backups"});
  ToSituation(strangers);
  strangers.Press("enter");
  recorder.Keep("backups-strangers", strangers);

  Story targets({"newer", "emptied", "backup"});
  targets.alter_examined = [](Examined& one) {
    if (one.is_empty()) one.configured_name = "constell-f2332c74-control-plane000002";
  };
  ToSituation(targets);
  recorder.Keep("situation-emptied-member", targets);
  targets.Choose("Restore a backup");
  recorder.Keep("restore-target", targets);

  Story none({"backup"});
  ToDisks(none);
  recorder.Keep("disks-none", none);
}

void PlaySecrets(Recorder& recorder) {
  Story story({"newer", "backup"});
  story.model.setup.tpm = true;
  story.model.setup.credential = "/run/credentials/x";
  ToSecret(story);
  recorder.Keep("secret-given", story);
  story.Choose("Use another secret");
  recorder.Keep("secret-sources", story);
  story.Unlock("MDEyMzQ1Njc4OWFiY2RlZjAxMjM0NTY3ODlhYmNkZWY=");
  story.FailNext(WrongSecret());
  story.Work();
  recorder.Keep("secret-wrong", story);
  story.Choose("Read a file");
  recorder.Keep("secret-on-another-disk", story);
  story.Press("esc");
  story.Choose("Use the secret in");
  story.AskForPin({30, 32});
  story.FailNext({ErrorKind::kCannotUnlock, "tpm-pin-needed", "unseal the secret: a PIN", ""});
  story.Work();
  recorder.Keep("pin", story);
  story.Press("esc");
  story.Press("esc");
  story.Choose("Seal a secret");
  story.Unlock(kSecret);
  recorder.Keep("seal-pin", story);
  story.model.setup.secure_boot = true;
  recorder.Keep("seal-pin-optional", story);
  story.model.setup.secure_boot = false;
  story.Unlock("4815");
  story.Unlock("4815");
  recorder.Keep("confirm-seal", story);
}

void PlayOtherSources(Recorder& recorder) {
  Story merge({"older", "newer-corrupt-gap"});
  ToSituation(merge);
  recorder.Keep("situation-merge", merge);
  recorder.KeepBehind("enter", "confirm-merge", merge);
  merge.Choose("Other repairs");
  recorder.Keep("options-merge", merge);

  Story sealed({"newer-corrupt-gap"});
  sealed.model.setup.tpm = true;
  sealed.alter_examined = RefuseMergeWithoutPin;
  ToSecret(sealed);
  recorder.Keep("secret-in-tpm", sealed);
  sealed.Press("enter");
  sealed.FailNext({ErrorKind::kCannotUnlock, "tpm-other-image", "signed with key d9f788ef"});
  sealed.Work();
  recorder.Keep("secret-tpm-refuses", sealed);
  sealed.Choose("Use the secret in");
  sealed.Work();
  recorder.Keep("situation-without-pin", sealed);
}

std::vector<Scene> PlayAll() {
  Recorder recorder;
  for (const auto play :
       {PlayMainScene, PlaySeveralDisks, PlayOtherRepairs, PlayOtherSources, PlaySecrets}) {
    play(recorder);
  }
  return std::move(recorder.scenes);
}

}  // namespace

const std::vector<Scene>& AllScenes() {
  static const std::vector<Scene> scenes = PlayAll();
  return scenes;
}

}  // namespace rescue::tui::testing
