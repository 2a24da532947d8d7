// The side path to a restore: the disk that gets the backup, and the backup.

#include "rescue/advice/causes/names.h"
#include "tui/screens.h"

namespace rescue::tui {
namespace {

Effects ChooseBackup(Model& model, const std::string& from) {
  const auto source = session::Source::Restore(from);
  model.form = FormFor(ChangeToRestore(model.chosen(), source));
  const std::optional<Proposal>& planned = model.chosen().proposal;
  if (!planned || planned->change.source != source) return StartPlanning(model);
  model.proposal = planned;
  return AskToConfirm(model, Purpose::kRescue);
}

Choice DescribeBackup(const FoundBackup& backup, bool names_member, bool is_stranger) {
  Choice choice{fmt::format("{} on {}", Printable(backup.path), backup.disk)};
  choice.details = {Text(
      fmt::format("{} {}, {}", backup.is_directory ? "newest snapshot" : "backup",
                  backup::DescribeTime(backup.made, backup.by_file), FormatSize(backup.size)))};
  if (!names_member || backup.members.empty()) return choice;
  const std::string member =
      causes::NameOf(std::ranges::min(backup.members, {}, &raftlog::Member::name));
  choice.details.push_back(is_stranger
                               ? Text("from another cluster, which has " + member, Style::kWarn)
                               : Text("from the cluster of " + member));
  return choice;
}

Choice DescribeTarget(const Model& model, const Examined& target) {
  Choice choice{DescribePlace(model, target.place)};
  if (!target.configured_name.empty())
    choice.label.insert(0, Printable(target.configured_name, 253) + " on ");
  choice.details = {target.is_empty() ? Text("has no etcd data")
                                      : Text(fmt::format("the backup replaces the data of {}",
                                                         target.member.name.empty()
                                                             ? "this disk"
                                                             : causes::NameOf(target.member)),
                                             Style::kWarn)};
  return choice;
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
  const auto [backups, doubt] = ListBackups(chosen, model.backups);
  const bool has_no_default = !doubt.empty();
  page.Say(fmt::format("The backup is restored onto {}. The existing files are kept.",
                       chosen.place.Name()));
  if (backups.empty() && UsesDisks(model)) {
    page.Say(
        "No backup was found on the attached disks. If you attach a disk now, go back to the "
        "first screen, where it appears.",
        Style::kWarn);
  }
  if (has_no_default) page.Say(doubt, Style::kWarn);
  page.view.question = "Which backup do you want to restore?";
  if (model.is_key_restricted || NeedsMasterSecret(model)) {
    page.Add(Choice{"Enter the master secret"}, [](Model& m) {
      m.wants_backup = true;
      return AskForMasterSecret(m);
    });
  }
  // It comes first, so that the list is in sight however long it is.
  if (has_no_default) AddLeave(model, page, ", and restore nothing");
  for (const FoundBackup& backup : backups) {
    const std::string from = backup.From(chosen.place.disk);
    page.Add(DescribeBackup(backup, has_no_default, chosen.IsStranger(backup)),
             [from](Model& m) { return ChooseBackup(m, from); });
  }
  page.Add(Choice{backups.empty() ? "Type the location of a backup"
                                  : "Type another location, or change settings"},
           [](Model& m) {
             const std::optional<Proposal>& proposal = m.chosen().proposal;
             if (!m.form.restores_backup && proposal) m.form = FormFor(proposal->asked);
             if (!m.form.restores_backup)
               m.form = FormFor(ChangeToRestore(m.chosen(), session::Source::Restore("")));
             return Open(m, Screen::kSettings);
           });
  return page;
}

}  // namespace rescue::tui
