// The side paths to a plan: another strategy or disk, a backup, and the settings of either.

#include "rescue/advice/procedures/steps.h"
#include "rescue/repair/session/options.h"
#include "rescue/repair/store/access.h"
#include "tui/screens.h"

namespace rescue::tui {
namespace {

// ---- settings: the rows of the table of options that apply to the chosen repair ----

// The wizard's own words for an option. The other options have their name and their description.
struct SettingText {
  std::string_view option;
  std::string_view label;
  std::string_view note;
};
constexpr SettingText kSettingTexts[] = {
    {"from", "Backup", "a path, LABEL=DISK:/PATH, or s3://BUCKET/PREFIX"},
    {"name", "Member name", "as in the node's etcd configuration"},
    {"peer-url", "Peer URL", "where the other members will reach this one"},
    {"bump-revision", "Revision bump", "leave it empty for an automatic bump, or enter 0 for none"},
    {"mark-compacted", "Mark as compacted", "makes clients reload their data after the bump"},
    {"clear-alarms", "Clear alarms", "clears all alarms, including those of lost members"},
    {"compact", "Compact", "drops old revisions, and clears the NOSPACE alarm"},
    {"commit", "Keep the whole WAL", "without it, acknowledged writes may be lost"},
    {"initial-cluster-token", "Cluster token", "the new IDs are derived from it"},
    {"to-revision", "Up to revision", "leave it empty to restore the whole backup"},
    {"accept-hash-mismatch", "Ignore the checksum", "the snapshot's data may then be corrupt"}};

bool Applies(const session::Option& option, const PlanForm& form) {
  const session::ChangeRequest& change = form.request.change;
  if (!option.Is(session::Option::kOfPlan | session::Option::kBackup) || option.field.empty()) {
    return false;
  }
  if (option.field.starts_with("backup.")) {
    return form.restores_backup && option.name != "merge" &&
           (!option.field.starts_with("backup.store-") || store::IsStore(change.source.name()));
  }
  // The repair was chosen before, and a loss is accepted on the Confirm screen.
  if (option.name == "strategy" || option.name == "keep-ids" || !option.worst_case.empty()) {
    return false;
  }
  if (option.name == "mark-compacted") return change.options.bump() > 0;
  if (option.name == "commit" && (form.restores_backup || change.source.restores())) return false;
  if (option.name == "initial-cluster-token" && change.options.keep_ids) return false;
  return !option.Is(session::Option::kRestoreOnly) ||
         change.options.strategy == etcd::Strategy::kRestore;
}

// The member's name and peer URLs stay as the disk has them, unless the operator changes them.
std::string KnownText(const Model& model, const session::Option& option) {
  const Examined& chosen = model.chosen();
  const raftlog::Member& member =
      chosen.proposal ? chosen.proposal->outcome.plan->cluster.survivor : chosen.member;
  if (option.name == "name") return member.name;
  return option.name == "peer-url" ? fmt::format("{}", fmt::join(member.peer_urls, ", ")) : "";
}

Field FieldOf(const Model& model, const session::Option& option) {
  Field field{.label = std::string(option.name), .note = option.Help()};
  field.is_name = option.name == "name";
  const auto* const text = std::ranges::find(kSettingTexts, option.name, &SettingText::option);
  if (text != std::end(kSettingTexts)) {
    field.label = text->label;
    field.note = text->note;
  }
  session::Request scratch = model.form.request;
  const session::Slot slot = option.slot(scratch);
  field.value = session::OptionText(slot);
  const auto typed = model.form.typed.find(std::string(option.name));
  if (std::holds_alternative<bool*>(slot) || option.name == "commit") {
    field.kind = Field::Kind::kToggle;
    field.on = field.value == "yes" || field.value == "log-end";
  } else if (typed != model.form.typed.end()) {
    field.value = typed->second;
    const Status taken = session::SetOption(slot, typed->second);
    if (!taken) field.error = taken.error().message + "; " + taken.error().hint.WithoutOptions();
  } else if (field.value.empty()) {
    field.value = KnownText(model, option);
  }
  return field;
}

void SetSetting(Model& model, const session::Option& option, std::string_view value) {
  etcd::PlanOptions& options = model.form.request.change.options;
  if (option.name == "commit") value = value == "yes" ? "log-end" : "known";
  model.notice.clear();
  model.form.typed[std::string(option.name)] = value;
  // What is wrong stays as it was typed, with the reason below it.
  (void)session::SetOption(option.slot(model.form.request), value);
  if (option.name == "initial-cluster-token") options.token_is_random = false;
  if (option.name != "bump-revision") return;
  if (value.empty()) options.bump_revision.reset();
  options.mark_compacted = options.bump() > 0;
}

Effects PlanWithSettings(Model& model) {
  const std::vector<Field> fields = SettingsPage(model).view.fields;
  const auto wrong = std::ranges::find_if(fields, [](const Field& f) { return !f.error.empty(); });
  const bool lacks_backup =
      model.form.restores_backup && model.form.request.change.source.name().empty();
  if (wrong == fields.end() && !lacks_backup) return StartPlanning(model);
  model.spots[Screen::kSettings].focus =
      lacks_backup ? 0 : static_cast<int>(wrong - fields.begin());
  model.notice = {Text("Correct this field before you continue.", Style::kWarn)};
  return {};
}

// ---- other repairs ----

std::string DescribeStrategy(const etcd::PlanOptions& options) {
  if (options.strategy == etcd::Strategy::kForceNewCluster) return "Keep the IDs and the WAL";
  if (options.strategy == etcd::Strategy::kRebuild) {
    return "Keep the IDs, and rebuild the database from the WAL";
  }
  return options.keep_ids ? "Keep the IDs, and write a new WAL"
                          : "Use new IDs, so that the old members can never reconnect";
}

void AddSettings(Choice choice, session::ChangeRequest change, std::optional<Place> base,
                 bool is_recommended, Page& page) {
  PlanForm form = FormFor(std::move(change));
  form.base = std::move(base);
  form.title = choice.label;
  if (is_recommended) {
    choice.label += " (recommended)";
    page.FocusNext();
  }
  page.Add(std::move(choice), [form](Model& m) {
    // Going back and on again keeps what was typed.
    if (m.form.title != form.title) m.form = form;
    return Open(m, Screen::kSettings);
  });
}

// These use only the member's own data.
void AddStrategies(const Examined& chosen, bool has_better_source, Page& page) {
  const etcd::Advice& advice = *chosen.look.advice;
  const std::vector<std::string> in_backups = LossesInBackups(chosen, {});
  for (std::size_t i = 0; i < advice.alternatives.size(); ++i) {
    const etcd::Alternative& way = advice.alternatives[i];
    // The settings can supply what is missing, such as the member's name.
    const bool lacks_input = way.error && way.error->kind == ErrorKind::kUsage;
    Choice choice{.label = DescribeStrategy(way.options),
                  .selectable = way.possible() || lacks_input};
    if (way.error) {
      choice.details = {
          Text((lacks_input ? "" : "not possible: ") + way.error->message, Style::kDim)};
    } else if (!way.facts->loss.none()) {
      choice.details = {Text("loses " + etcd::Describe(way.facts->loss), Style::kWarn)};
    } else if (!in_backups.empty()) {
      choice.details = {Text("loses writes that a backup has", Style::kWarn)};
    }
    session::ChangeRequest change{.options = session::WithAlarmsCured(way.options, chosen.look)};
    // Its loss is not known yet. The Confirm screen states it, and asks for its acceptance.
    if (way.error) change.options.accept_loss = true;
    const bool is_recommended = !has_better_source && advice.recommended == i;
    if (is_recommended && chosen.proposal) change = chosen.proposal->asked;
    AddSettings(std::move(choice), std::move(change), std::nullopt, is_recommended, page);
  }
}

}  // namespace

PlanForm FormFor(session::ChangeRequest change) {
  PlanForm form;
  form.restores_backup = change.source.kind() == session::Source::Kind::kRestore;
  form.request.change = std::move(change);
  return form;
}

Effects StartPlanning(Model& model) {
  return Start(model, TaskKind::kPlan, "Planning and rehearsing the repair",
               RunTask{session::Command::kPlan,
                       model.chosen().place,
                       model.form.request.change,
                       {},
                       model.form.base});
}

Page OptionsPage(const Model& model) {
  Page page = Blank(model);
  const Examined& chosen = model.chosen();
  const std::optional<Proposal>& proposal = chosen.proposal;
  const bool has_better_source = proposal && !proposal->change.source.is_own_data();
  if (has_better_source) {
    AddSettings({Capitalized(DescribeRepair(*proposal))}, proposal->asked, proposal->base,
                /*is_recommended=*/true, page);
  }
  if (chosen.look.advice) {
    page.Say(fmt::format("Each strategy makes {} a single-member cluster. Its settings come next.",
                         causes::NameOf(chosen.member)));
    if (has_better_source) page.Say("All but the first use only the member's own data.");
    AddStrategies(chosen, has_better_source, page);
  }
  page.view.question = "Which repair do you want?";
  for (std::size_t i = 0; i < model.examined.size(); ++i) {
    const Examined& other = model.examined[i];
    if (i == model.assessment.chosen || other.is_locked()) continue;
    page.Add(Choice{fmt::format("Work on {} instead", other.place.Name())}, [i](Model& m) {
      m.preference.disk = i;
      return ShowSituation(m);
    });
  }
  page.Add(Choice{"Restore a backup"}, OpenRestore);
  page.view.commands = {{Action::kDetails, "Details"}};
  return page;
}

Page SettingsPage(const Model& model) {
  Page page = Blank(model);
  page.Say(model.form.restores_backup ? "Restore a backup onto " + model.chosen().place.Name()
           : model.form.title.empty() ? DescribeStrategy(model.form.request.change.options)
                                      : model.form.title,
           Style::kStrong);
  std::vector<const session::Option*> options;
  for (const session::Option& option : session::AllOptions()) {
    if (Applies(option, model.form)) options.push_back(&option);
  }
  std::ranges::stable_partition(options, [](const auto* option) { return option->name == "from"; });
  for (const session::Option* const option : options) {
    page.Add(FieldOf(model, *option),
             [option](Model& m, std::string_view value) { SetSetting(m, *option, value); });
  }
  page.Add(Choice{"Continue"}, PlanWithSettings);
  return page;
}

}  // namespace rescue::tui
