// The fourth screen: what will be written and lost, and the word that allows it.

#include "tui/screens.h"

namespace rescue::tui {
namespace {

// Each of these three describes its purpose, and returns the words that confirm it.

std::vector<std::string> DescribeRescue(const Model& model, Page& page) {
  guide::Confirmation confirmation = DescribeProposal(model, *model.proposal, " (details: F3)");
  page.Say(std::move(confirmation.description));
  page.view.commands = {{Action::kDetails, "Details"}};
  return confirmation.words;
}

std::vector<std::string> DescribeUndo(const Model& model, Page& page) {
  page.Say(fmt::format("Undo the last rescue on {}.", DescribePlace(model, model.chosen().place)),
           Style::kStrong);
  page.Say("");
  page.Say(
      "The repair of etcd's data is rolled back. If a file has been modified since the rescue, "
      "nothing is written.");
  if (model.chosen().place.is_disk())
    page.Say("Undo does not restore files that were deleted to make room, or corrupt sectors.");
  return {"undo"};
}

std::vector<std::string> DescribeSealing(const Model& model, Page& page) {
  page.Say("Seal the secret to this machine's TPM.", Style::kStrong);
  page.Say("");
  if (model.sealed && model.sealed->has_value()) {
    page.Say(Labelled("Replaced", "a secret that is sealed in the TPM now", Style::kWarn));
  }
  page.Say(Labelled("Released to", fmt::format("rescue images with this image's signing key{}{}",
                                               model.setup.secure_boot ? ", with Secure Boot" : "",
                                               model.new_pin.empty() ? "" : ", with the PIN")));
  page.Say(std::ranges::any_of(MarkedPlaces(model), IsEncrypted)
               ? Labelled("Checked", "the secret must unlock one of the marked disks")
               : Labelled("Not checked", "no encrypted disk is marked to try the secret on",
                          Style::kWarn));
  page.Say(Labelled("Disks", "are not changed"));
  return {"seal"};
}

Effects CarryOut(Model& model) {
  if (model.purpose == Purpose::kRescue) {
    return Start(model, TaskKind::kApply, "Writing the changes",
                 RunTask{session::Command::kApply,
                         model.chosen().place,
                         model.proposal->change,
                         {},
                         model.proposal->base});
  }
  if (model.purpose == Purpose::kSeal) {
    std::vector<Place> disks = MarkedPlaces(model);
    std::erase_if(disks, std::not_fn(IsEncrypted));
    return Start(model, TaskKind::kSeal, "Sealing the secret",
                 SealTask{std::exchange(model.to_seal, {}), std::exchange(model.new_pin, {}),
                          std::move(disks)});
  }
  const Place& place = model.chosen().place;
  const bool is_locked = IsEncrypted(place) && !model.unlocked.contains(place.luks_uuid);
  return is_locked ? AskForSecret(model, Purpose::kUndo) : Undo(model, std::nullopt);
}

}  // namespace

Page ConfirmPage(const Model& model) {
  constexpr std::vector<std::string> (*kDescribe[])(const Model&, Page&) = {
      DescribeRescue, DescribeUndo, DescribeSealing};
  static_assert(std::size(kDescribe) == CountOf<Purpose>());
  Page page = Blank(model);
  const std::vector<std::string> words =
      kDescribe[static_cast<std::size_t>(model.purpose)](model, page);
  page.Add(Field{.label = fmt::format("Type {} to write", words.front()),
                 .kind = Field::Kind::kConfirm,
                 .value = model.typed_confirmation,
                 .words = words},
           [](Model& m, std::string_view value) { m.typed_confirmation = value; });
  page.on_enter = [words](Model& m) -> Effects {
    if (compat::Contains(words, std::exchange(m.typed_confirmation, ""))) return CarryOut(m);
    m.notice = {Text(fmt::format("You did not type {}. Nothing was written.", words.front()),
                     Style::kWarn)};
    return {};
  };
  return page;
}

Effects AskToConfirm(Model& model, Purpose purpose) {
  if (purpose != Purpose::kSeal) {
    model.notice = ReadOnlyLines(model);
    if (!model.notice.empty()) return {};
  }
  model.purpose = purpose;
  model.typed_confirmation.clear();
  return Open(model, Screen::kConfirm);
}

Effects Undo(Model& model, std::optional<SecretFrom> secret) {
  return Start(model, TaskKind::kUndo, "Undoing the last rescue",
               RunTask{session::Command::kUndo, model.chosen().place, {}, std::move(secret)});
}

}  // namespace rescue::tui
