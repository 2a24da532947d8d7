// The side path to a restore: the disk that gets the backup, and the backup.

#include "rescue/advice/causes/names.h"
#include "tui/screens.h"

namespace rescue::tui {
namespace {

void BeginRestore(Model& model, std::string from) {
  model.form = {};
  model.form.restores_backup = true;
  session::ChangeRequest& change = model.form.request.change;
  change.source.SetName(std::move(from));
  change.options.strategy = etcd::Strategy::kRestore;
  // The Confirm screen states the loss, and asks for its acceptance.
  change.options.accept_loss = true;
}

Choice DescribeBackup(const FoundBackup& backup, bool names_member, bool is_stranger) {
  Choice choice{fmt::format("{} on {}", Printable(backup.path), backup.disk)};
  choice.details = {
      Text(fmt::format("{} made {}, {}", backup.is_directory ? "newest snapshot" : "snapshot",
                       FormatTime(backup.made, "%F %H:%M UTC"), FormatSize(backup.size)))};
  if (!names_member || backup.members.empty()) return choice;
  const std::string member =
      causes::NameOf(std::ranges::min(backup.members, {}, &raftlog::Member::name));
  choice.details.push_back(is_stranger
                               ? Text("from another cluster, which has " + member, Style::kWarn)
                               : Text("from the cluster of " + member));
  return choice;
}

// Returns the positions of the disks that could take a backup, the emptied ones first.
std::vector<std::size_t> RestoreTargets(const Model& model) {
  std::vector<std::size_t> targets;
  for (std::size_t i = 0; i < model.examined.size(); ++i) {
    const Examined& one = model.examined[i];
    if (!one.is_locked() && !one.is_interrupted()) targets.push_back(i);
  }
  std::ranges::stable_partition(targets,
                                [&](std::size_t i) { return model.examined[i].is_empty(); });
  return targets;
}

Choice DescribeTarget(const Model& model, const Examined& target) {
  Choice choice{DescribePlace(model, target.place)};
  choice.details = {target.is_empty() ? Text("has no etcd data")
                                      : Text(fmt::format("the backup replaces the data of {}",
                                                         target.member.name.empty()
                                                             ? "this disk"
                                                             : causes::NameOf(target.member)),
                                             Style::kWarn)};
  return choice;
}

// The disks are examined again with that secret, and the restore goes on from there.
Effects AskForMasterSecret(Model& model) {
  Jump(model, Screen::kDisks, {});
  model.unlocked.clear();
  model.wants_backup = true;
  return AskForSecret(model, Purpose::kRescue);
}

}  // namespace

Effects OpenRestore(Model& model) {
  const bool is_clear = model.preference.disk || RestoreTargets(model).size() < 2;
  return Open(model, is_clear ? Screen::kBackups : Screen::kRestoreTarget);
}

Page RestoreTargetPage(const Model& model) {
  Page page = Blank(model);
  page.Say("The backup is restored onto one disk. The others stay as they are.");
  page.view.question = "Which disk do you want to restore the backup to?";
  for (const std::size_t i : RestoreTargets(model)) {
    page.Add(DescribeTarget(model, model.examined[i]), [i](Model& m) {
      m.preference.disk = i;
      m.assessment = Assess(m.examined, m.preference);
      m.form = {};
      return Open(m, Screen::kBackups);
    });
  }
  page.on_back = [](Model& m) {
    m.preference.disk.reset();
    return ShowSituation(m);
  };
  return page;
}

Page BackupsPage(const Model& model) {
  Page page = Blank(model);
  const Examined& chosen = model.chosen();
  std::vector<FoundBackup> backups = chosen.backups;
  for (const FoundBackup& other : model.backups) {
    if (!compat::Contains(backups, other)) backups.push_back(other);
  }
  const auto is_stranger = [&](const FoundBackup& backup) {
    return session::AreStrangers(chosen.known_to_node, backup.members);
  };

  std::ranges::stable_partition(backups, std::not_fn(is_stranger));
  const bool has_strangers = std::ranges::any_of(backups, is_stranger);
  const bool has_no_default =
      has_strangers || !chosen.has_latest_backup || AreOfSeveralClusters(backups);
  page.Say(fmt::format("The backup is restored onto {}. The existing files are kept.",
                       chosen.place.Name()));
  if (backups.empty() && UsesDisks(model)) {
    page.Say(
        "No backup was found on the attached disks. If you attach a disk now, go back to the "
        "first screen, where it appears.",
        Style::kWarn);
  }
  if (has_no_default) {
    page.Say(has_strangers ? "A backup lists only members that are unknown to this node."
                           : "These backups may belong to different clusters.",
             Style::kWarn);
  }
  page.view.question = "Which backup do you want to restore?";
  if (model.is_key_restricted) page.Add(Choice{"Enter the master secret"}, AskForMasterSecret);
  // It comes first, so that the list is in sight however long it is.
  if (has_no_default) AddLeave(model, page, ", and restore nothing");
  for (const FoundBackup& backup : backups) {
    const std::string from = backup.From(chosen.place.disk);
    page.Add(DescribeBackup(backup, has_no_default, is_stranger(backup)), [from](Model& m) {
      BeginRestore(m, from);
      return StartPlanning(m);
    });
  }
  page.Add(Choice{backups.empty() ? "Type the location of a backup"
                                  : "Type another location, or change settings"},
           [](Model& m) {
             if (!m.form.restores_backup) BeginRestore(m, "");
             return Open(m, Screen::kSettings);
           });
  return page;
}

}  // namespace rescue::tui
