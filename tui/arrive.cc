// Where the wizard goes when a task has ended.

#include "tui/screens.h"

namespace rescue::tui {
namespace {

constexpr int kTries = 3;

void ArriveAtDisks(Model& model, Finished finished) {
  if (!finished.status) {
    model.notice = ErrorLines(finished.status.error());
    return;
  }
  // A machine may show twenty disks that cannot be chosen.
  std::ranges::stable_partition(finished.disks, std::identity(), &disk::FoundDisk::is_candidate);
  // Every candidate is marked, unless the operator has cleared its mark before.
  std::vector<bool> marks;
  for (const auto& disk : finished.disks) {
    const auto before = std::ranges::find_if(model.disks, [&](const disk::FoundDisk& known) {
      return known.is_candidate && known.path == disk.path && known.inside.uuid == disk.inside.uuid;
    });
    const auto position = static_cast<std::size_t>(before - model.disks.begin());
    marks.push_back(disk.is_candidate && (before == model.disks.end() || model.marks[position]));
  }
  model.disks = std::move(finished.disks);
  model.marks = std::move(marks);
  model.devices = std::move(finished.devices);
  model.backups = std::move(finished.backups);
  model.sealed = std::move(finished.sealed);
  model.spots.erase(Screen::kDisks);
}

// Whether the TPM wants a PIN, for the first time or again. Only a wrong one is a try.
bool AsksForPin(Model& model, const Error& error) {
  if (error.code == "tpm-pin-needed") {
    model.notice.clear();
  } else if (error.code == "tpm-last-try") {
    model.spend_last_try = true;
    model.notice = {
        Text("Error: " + error.message, Style::kBad),
        Text("This is the last attempt. Type the PIN only if you are sure of it, or press Esc to "
             "go back. The TPM's count of failed attempts decreases over time.",
             Style::kWarn)};
  } else {
    return false;
  }
  model.step = SecretStep::kPin;
  return true;
}

// Stays on the Secret screen, but for the third wrong secret.
Effects RefuseSecret(Model& model, const Error& error) {
  if (model.screen != Screen::kSecret) (void)AskForSecret(model, model.purpose);
  model.notice = ErrorLines(error);
  WipeSecret(model);
  if (AsksForPin(model, error) || secret::IsAgeError(error)) return {};
  if (guide::IsRefusalOfTpm(error)) {
    model.has_tpm_refused = true;
    model.step = SecretStep::kSecret;
    model.spots.erase(Screen::kSecret);
    model.notice.back().text += " The log has the details.";
    return {};
  }
  if (std::exchange(model.may_lack_salt, false)) {
    model.notice.push_back(Text(
        "A master secret needs both its key and its salt: enter the whole file.", Style::kWarn));
  }
  if (error.code == "wrong-secret" && model.setup.appliance) {
    model.notice.push_back(Text("The machine's local console uses the US keyboard layout."));
  }
  if (error.code == "tpm-wrong-pin") model.spend_last_try = false;
  if (++model.tries < kTries) return {};
  std::vector<Line> notice = model.notice;
  (void)GoBack(model);
  notice.push_back(
      Text("Three attempts to unlock the disk failed. Check that you have the right secret and the "
           "right disk.",
           Style::kWarn));
  model.notice = std::move(notice);
  return {};
}

// Returns why the operator has to stay on the Secret screen, or null.
const Error* FindUnlockError(const Model& model, const std::vector<Examined>& all) {
  if (const Error* const error = WhyAllAreLocked(all)) return error;
  const auto locked = std::ranges::find_if(
      all, [](const Examined& one) { return one.is_locked() && !one.has_never_joined(); });
  if (locked == all.end()) return nullptr;
  const Error& error = locked->status.error();
  if (model.screen != Screen::kSecret || error.code == "no-secret") return nullptr;
  const bool has_unlocked_one = std::ranges::any_of(all, [&](const Examined& one) {
    return IsEncrypted(one.place) && !one.is_locked() &&
           !model.unlocked.contains(one.place.luks_uuid);
  });
  return has_unlocked_one ? nullptr : &error;
}

void LearnNames(Model& model) { model.names = ShortNames(NamesByCluster(model, model.proposal)); }

// The operator should first see that the disks are better than a backup.
Effects GoOnToRestore(Model& model) {
  const Verdict verdict = model.assessment.verdict;
  if (verdict == Verdict::kInterrupted) return {};
  if (model.examined.size() == 1 || verdict == Verdict::kNoData) return OpenRestore(model);
  const std::optional<Proposal>& proposal = model.chosen().proposal;
  if (model.chosen().has_data() &&
      !(proposal && proposal->change.source.kind() == session::Source::Kind::kRestore)) {
    model.notice = {Text(fmt::format("A restore is not advised: {} still has etcd data, and every "
                                     "write since the backup would be lost.",
                                     model.chosen().place.Name()),
                         Style::kWarn)};
  }
  return {};
}

Effects ArriveAtSituation(Model& model, std::vector<Examined> all) {
  for (const Examined& examined : all) {
    if (!examined.status) Log(model, "Error: " + examined.status.error().message);
    if (examined.is_locked()) model.unlocked.erase(examined.place.luks_uuid);
  }
  if (const Error* const error = FindUnlockError(model, all)) return RefuseSecret(model, *error);
  for (const Examined& examined : all) {
    if (!examined.is_locked()) model.unlocked.insert(examined.place.luks_uuid);
  }
  model.may_lack_salt = false;
  model.examined = std::move(all);
  model.preference = {};
  model.proposal.reset();
  LearnNames(model);
  (void)ShowSituation(model);
  if (const Verdict verdict = model.assessment.verdict;
      model.is_resuming && verdict != Verdict::kInterrupted) {
    model.notice = {Text(verdict == Verdict::kRepair
                             ? "The interrupted rescue was undone, and has to be repeated."
                             : "The interrupted rescue was undone.",
                         Style::kWarn)};
  }
  return std::exchange(model.wants_backup, false) ? GoOnToRestore(model) : Effects{};
}

Effects ArriveAtPlan(Model& model, Finished finished) {
  if (finished.status && finished.outcome.apply_refusal) {
    finished.status = Fail(*finished.outcome.apply_refusal);
  }
  if (!finished.status) {
    const Error& error = finished.status.error();
    const bool lacks_setting = error.code == "no-name" || error.code == "no-peer-url";
    if (lacks_setting && model.screen != Screen::kSettings) (void)Open(model, Screen::kSettings);
    if (error.code == session::kOwnDataOnly) {
      if (model.screen == Screen::kSettings) (void)GoBack(model);
      model.is_key_restricted = true;
      model.spots.erase(model.screen);
    }
    model.notice = ErrorLines(error);
    return {};
  }
  if (finished.outcome.nothing_to_do()) {
    model.notice = {Text("With these settings there is nothing to do.", Style::kGood)};
    return {};
  }
  model.proposal =
      guide::MakeProposal(model.form.request.change, std::move(finished.outcome), model.form.base);
  LearnNames(model);
  return AskToConfirm(model, Purpose::kRescue);
}

Effects ArriveAtDone(Model& model, Finished finished, bool undo) {
  if (undo && !finished.status && finished.status.error().kind == ErrorKind::kCannotUnlock) {
    return RefuseSecret(model, finished.status.error());
  }
  model.has_written = true;
  // The keys are kept, because the rescue is still to be done, and a TPM releases its secret once.
  if (undo && finished.status && !model.applied && model.chosen().is_interrupted()) {
    model.is_resuming = true;
    model.purpose = Purpose::kRescue;
    Jump(model, Screen::kDisks, {});
    return ExamineMarked(model, std::nullopt, "The interrupted rescue was undone");
  }
  model.result = std::move(finished.outcome);
  model.result_status = std::move(finished.status);
  model.applied = model.applied || !undo;
  model.undone = undo && model.result_status.has_value();
  model.purpose = Purpose::kRescue;
  Jump(model, Screen::kDone, {});
  return WipeKeys(model);
}

Effects ArriveAfterSealing(Model& model, const Status& status) {
  model.purpose = Purpose::kRescue;
  Jump(model, Screen::kDisks, {});
  if (!status) {
    model.notice = ErrorLines(status.error());
    model.notice.push_back(Text("Nothing was sealed.", Style::kWarn));
    return {};
  }
  model.sealed = "the TPM";
  model.notice = {
      Text("The secret is sealed to this machine's TPM. The wizard will offer it "
           "whenever this image boots here.",
           Style::kGood)};
  return {};
}

}  // namespace

std::set<std::string> KnownNames(const Model& model) {
  std::set<std::string> names;
  for (std::set<std::string>& cluster : NamesByCluster(model, model.proposal)) names.merge(cluster);
  return names;
}

Effects Arrive(Model& model, Finished finished) {
  model.pin_tries = finished.pin_tries;
  switch (model.work.kind) {
    case TaskKind::kFind:
      if (!finished.status && finished.status.error().code == "machine-not-ready") {
        Effects again = Scan(model);
        model.work.what = "The machine has not finished booting yet. The log has its messages.";
        return again;
      }
      ArriveAtDisks(model, std::move(finished));
      return {};
    case TaskKind::kExamine:
      if (!finished.status) break;
      return ArriveAtSituation(model, std::move(finished.examined));
    case TaskKind::kPlan:
      return ArriveAtPlan(model, std::move(finished));
    case TaskKind::kApply:
      return ArriveAtDone(model, std::move(finished), /*undo=*/false);
    case TaskKind::kUndo:
      return ArriveAtDone(model, std::move(finished), /*undo=*/true);
    case TaskKind::kSeal:
      return ArriveAfterSealing(model, finished.status);
    case TaskKind::kSave:
      if (!finished.status) break;
      model.notice = {Text("The report was saved.", Style::kGood)};
      return {};
  }
  model.notice = ErrorLines(finished.status.error());
  return {};
}

}  // namespace rescue::tui
