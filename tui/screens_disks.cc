// The first screen: which disks or data directories to examine.

#include "rescue/repair/disks/auxiliary_disk.h"
#include "tui/screens.h"

namespace rescue::tui {
namespace {

constexpr std::size_t kMostOtherDisks = 3;  // beside candidates; Details lists all

bool HasCandidates(const Model& model) {
  return !UsesDisks(model) || std::ranges::any_of(model.disks, &disk::FoundDisk::is_candidate);
}

// Without the node's files, a disk whose etcd data is gone looks like any other file system.
bool CanTakeBackup(const disk::FoundDisk& disk) {
  return disk.inside.kind == disk::ContentKind::kFileSystem && !disk.in_use && !disk.read_only;
}

bool IsWorthMentioning(const disk::FoundDisk& disk) {
  return !disk.is_candidate && !disk.in_use &&
         disk.inside.kind != disk::ContentKind::kPartitioned && !session::IsBootDisk(disk);
}

std::string Headline(const disk::FoundDisk& disk) {
  std::string text = fmt::format("{}  {}", disk.path, FormatSize(disk.size));
  if (!disk.inside.label.empty()) text += fmt::format("  \"{}\"", Printable(disk.inside.label, 20));
  return text;
}

Choice DescribeCandidate(const Model& model, const disk::FoundDisk& disk) {
  Choice choice{Headline(disk)};
  if (disk.has_state_token) {
    choice.label += "  Constellation state disk";
  } else if (!disk.luks_uuid.empty()) {
    choice.label += "  encrypted";
  }
  if (disk.read_only) choice.label += "  READ-ONLY";
  for (const std::string& etcd : disk.etcds) choice.details.push_back(Text(etcd));
  if (disk.has_never_joined)
    choice.details.push_back(Text("its node never joined, so it is ignored if it stays locked"));
  if (disk.is_emptied) choice.details.push_back(Text(disk.why));
  std::vector<std::string> identity;
  if (!disk.luks_uuid.empty()) identity.push_back("UUID " + disk.luks_uuid);
  if (!disk.slot.empty() || !disk.serial.empty()) identity.push_back(guide::IdentifyDisk(disk));
  // They share a row only if that is not wrapped at 80 columns.
  constexpr std::size_t kDetailWidth = 66;
  const std::string joined = fmt::format("{}", fmt::join(identity, ", "));
  if (!identity.empty() && joined.size() <= kDetailWidth) identity = {joined};
  for (std::string& part : identity) choice.details.push_back(Text(std::move(part)));
  const auto copies = CopiesOf(model, {"", disk.path, ""});
  if (!copies.empty() && copies.front() < &disk) {
    choice.details.push_back(Text(
        fmt::format("a copy of {}, or its original: the UUID is the same", copies.front()->path),
        Style::kWarn));
  }
  if (disk.read_only) {
    choice.details.push_back(
        Text("can be compared, but must be attached read-write to be repaired", Style::kWarn));
  }
  return choice;
}

std::string DescribeOther(const Model& model, const disk::FoundDisk& disk) {
  const auto count = std::ranges::count(model.backups, disk.path, &FoundBackup::disk);
  if (count == 0) return fmt::format("{}: {}", Headline(disk), disk.why);
  const auto first = std::ranges::find(model.backups, disk.path, &FoundBackup::disk);
  return fmt::format("{}: backup {}{}", Headline(disk), Printable(first->path),
                     count > 1 ? fmt::format(" and {} more", count - 1) : "");
}

void SayOtherDisks(const Model& model, Page& page) {
  std::vector<const disk::FoundDisk*> others;
  for (const disk::FoundDisk& disk : model.disks) {
    if (IsWorthMentioning(disk)) others.push_back(&disk);
  }
  if (others.empty()) return;
  std::ranges::stable_partition(others, [&](const disk::FoundDisk* disk) {
    return compat::Contains(model.backups, disk->path, &FoundBackup::disk);
  });
  page.Say("");
  const std::size_t shown =
      std::min(others.size(), HasCandidates(model) ? kMostOtherDisks : SIZE_MAX);
  for (std::size_t i = 0; i < shown; ++i) {
    page.Say(Labelled(i == 0 ? "Other disks" : "", DescribeOther(model, *others[i])));
  }
  if (shown < others.size())
    page.Say(Labelled("", fmt::format("and {} more", others.size() - shown)));
}

Effects ContinueFromDisks(Model& model, bool wants_backup) {
  const std::vector<Place> places = MarkedPlaces(model);
  if (places.empty()) {
    model.notice = {Text("Mark at least one entry first.", Style::kWarn)};
    return {};
  }
  model.wants_backup = wants_backup;
  const bool needs_secret = std::ranges::any_of(places, [&](const Place& place) {
    const bool has_no_key = std::ranges::any_of(model.examined, [&](const Examined& one) {
      return one.has_never_joined() && one.place.luks_uuid == place.luks_uuid;
    });
    return IsEncrypted(place) && !has_no_key && !model.unlocked.contains(place.luks_uuid);
  });
  return needs_secret ? AskForSecret(model, Purpose::kRescue) : ExamineMarked(model, std::nullopt);
}

void AddCandidates(const Model& model, Page& page) {
  const auto add = [&](Choice choice) {
    const std::size_t position = page.view.choices.size();
    choice.marked = model.marks[position];
    // Enter never clears a mark.
    page.Add(std::move(choice), [position](Model& m) {
      m.marks[position] = true;
      return ContinueFromDisks(m, /*wants_backup=*/false);
    });
  };
  for (const std::string& directory : model.setup.data_directories) add({directory});
  for (const disk::FoundDisk& disk : model.disks) {
    if (disk.is_candidate) add(DescribeCandidate(model, disk));
  }
  page.FocusNext();
  const bool compares = std::ranges::count(model.marks, true) > 1;
  page.Add(Choice{compares ? "Continue, and compare them" : "Continue"},
           [](Model& m) { return ContinueFromDisks(m, /*wants_backup=*/false); });
  page.Add(Choice{"Restore a backup"},
           [](Model& m) { return ContinueFromDisks(m, /*wants_backup=*/true); });
}

void AddRestoreTargets(const Model& model, Page& page) {
  for (std::size_t i = 0; i < model.disks.size(); ++i) {
    const bool has_backups =
        compat::Contains(model.backups, model.disks[i].path, &FoundBackup::disk);
    if (has_backups || !CanTakeBackup(model.disks[i])) continue;
    page.Add(Choice{"Restore a backup onto " + Headline(model.disks[i])}, [i](Model& m) {
      m.marks.assign(m.disks.size(), false);
      m.marks[i] = true;
      return ContinueFromDisks(m, /*wants_backup=*/true);
    });
  }
}

}  // namespace

Page DisksPage(const Model& model) {
  Page page = Blank(model);
  if (HasCandidates(model)) {
    page.Say(
        "This wizard finds out why etcd is down, and repairs it. Nothing is changed until you "
        "confirm.");
    SayOtherDisks(model, page);
    page.view.question = UsesDisks(model) ? "Which disks belong to the cluster?"
                                          : "Which data directories belong to the cluster?";
    AddCandidates(model, page);
  } else {
    page.Say("No disk with etcd data was found.", Style::kBad);
    page.Say("Attach the disks of all surviving members to this machine. They will appear here.");
    if (model.setup.appliance && std::ranges::none_of(model.disks, IsWorthMentioning)) {
      page.Say(
          "If an attached disk is not listed, this image may have no driver for its controller "
          "(LSI, USB). Use VirtIO, PVSCSI, SATA or NVMe.");
    }
    SayOtherDisks(model, page);
    page.view.question = "What do you want to do?";
  }
  if (UsesDisks(model)) page.Add(Choice{"Scan again"}, Scan);
  if (model.setup.found_here) page.Add(Choice{"Scan the attached disks instead"}, Scan);
  if (!HasCandidates(model)) AddRestoreTargets(model, page);
  if (model.setup.tpm) {
    page.Add(Choice{"Seal a secret to the TPM, for a later rescue"},
             [](Model& m) { return AskForSecret(m, Purpose::kSeal); });
  }
  AddLeave(model, page);
  if (UsesDisks(model)) page.view.commands = {{Action::kDetails, "Details"}};
  return page;
}

bool UsesDisks(const Model& model) { return model.setup.data_directories.empty(); }

bool IsEncrypted(const Place& place) { return !place.luks_uuid.empty(); }

std::vector<Place> MarkedPlaces(const Model& model) {
  std::vector<Place> places;
  for (std::size_t i = 0; i < model.marks.size(); ++i) {
    if (!model.marks[i]) continue;
    places.push_back(UsesDisks(model) ? Place{"", model.disks[i].path, model.disks[i].luks_uuid}
                                      : Place{model.setup.data_directories[i], "", ""});
  }
  return places;
}

Effects Scan(Model& model) {
  if (!UsesDisks(model)) model.marks.clear();
  model.setup.data_directories.clear();
  model.setup.found_here = false;
  model.devices.reset();
  model.has_new_devices = false;
  return Start(model, TaskKind::kFind, "Scanning for disks",
               FindTask{model.setup.disks, model.setup.tpm, model.setup.after});
}

Effects ExamineMarked(Model& model, std::optional<SecretFrom> secret, std::string received) {
  std::vector<Place> places = WritableFirst(model, MarkedPlaces(model));
  model.unmarked.clear();
  for (std::size_t i = 0; i < model.marks.size(); ++i) {
    if (model.marks[i]) continue;
    if (UsesDisks(model) && (!model.disks[i].is_candidate || model.disks[i].has_never_joined))
      continue;
    model.unmarked.push_back(UsesDisks(model) ? model.disks[i].path
                                              : model.setup.data_directories[i]);
  }
  if (!received.empty()) received += ". ";
  received += places.size() > 1 ? "Examining and comparing the data" : "Examining the data";
  // The key from the TPM would otherwise be used again, in place of the secret that was entered.
  const bool replaces_keys =
      secret && model.unlocked.empty() && std::exchange(model.is_key_restricted, false);
  return Start(model, TaskKind::kExamine, std::move(received),
               ExamineTask{std::move(places), std::move(secret), replaces_keys, model.backups});
}

std::vector<disk::FoundDisk> OtherDisks(const Model& model) {
  std::vector<disk::FoundDisk> disks;
  // On a machine that runs its own system, files are named by their paths.
  if (!model.setup.appliance) return disks;
  for (std::size_t i = 0; i < model.disks.size(); ++i) {
    const disk::FoundDisk& disk = model.disks[i];
    if (session::CanHoldFiles(disk) && !model.marks[i]) disks.push_back(disk);
  }
  return disks;
}

std::string DescribeOtherDisk(const disk::FoundDisk& disk) {
  if (session::IsBootDisk(disk)) return disk.path + " (this image's boot disk)";
  const std::string& label = disk.inside.label;
  return fmt::format("{} ({}){}", disk.path, disk.content,
                     label.empty() ? "" : fmt::format(" \"{}\"", Printable(label, 20)));
}

}  // namespace rescue::tui
