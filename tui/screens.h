// The screens, and what they share. Private to this library.
#pragma once

#include "rescue/common/base/base.h"
#include "rescue/repair/guide/proposal_text.h"
#include "rescue/repair/guide/situation_text.h"
#include "tui/model.h"

namespace rescue::tui {

using Handler = std::function<Effects(Model&)>;
using Setter = std::function<void(Model&, std::string_view)>;

// A view together with what its items do, so that a label and its action cannot drift apart.
struct Page {
  View view;
  std::vector<Handler> on_choose;  // one for each choice
  std::vector<Setter> on_fill;     // one for each field
  Handler on_enter;                // in a secret or a confirmation, or without any item
  Handler on_back;                 // if it is empty, Back leads to the screen before

  void Add(Choice choice, Handler handler) {
    view.choices.push_back(std::move(choice));
    on_choose.push_back(std::move(handler));
  }
  void Add(Field field, Setter setter) {
    view.fields.push_back(std::move(field));
    on_fill.push_back(std::move(setter));
  }
  // The next item that is added has the focus at first. Otherwise the first one has it.
  void FocusNext() { view.focus = view.items(); }
  void Say(guide::Description description) {
    Say(std::move(description.body));
    std::ranges::move(description.notice, std::back_inserter(view.notice));
  }
  void Say(Line line) { view.body.push_back(std::move(line)); }
  void Say(std::vector<Line> lines) { std::ranges::move(lines, std::back_inserter(view.body)); }
  void Say(std::string text, Style style = Style::kPlain) { Say(Text(std::move(text), style)); }
};

Page DisksPage(const Model& model);
Page SecretPage(const Model& model);
Page SituationPage(const Model& model);
Page ConfirmPage(const Model& model);
Page DonePage(const Model& model);
Page OthersMayRunPage(const Model& model);
Page OptionsPage(const Model& model);
Page SettingsPage(const Model& model);
Page RestoreTargetPage(const Model& model);
Page BackupsPage(const Model& model);
Page MorePage(const Model& model);
// While a task runs, whatever the screen.
Page WorkPage(const Model& model);
// `below` is the page that the overlay covers.
Page OverlayPage(const Model& model, const Page& below);

// ---- moving between screens (model.cc) ----

std::string_view Title(Screen screen);
// A page with the title and the step of the current screen.
Page Blank(const Model& model);
// Shows a screen with its default focus. Back returns to the current one.
Effects Open(Model& model, Screen screen);
// The same, but Back leads through `history`.
void Jump(Model& model, Screen screen, std::vector<Screen> history);
Effects GoBack(Model& model);
Effects Start(Model& model, TaskKind kind, std::string what, Task task);
// The task has ended, and the operator did not go back meanwhile.
Effects Arrive(Model& model, Finished finished);
// Wipes every key, and begins with the disks again.
Effects StartOver(Model& model);
// Adds "Power off" in the rescue image, and "Quit" elsewhere. `then` is appended to the label.
void AddLeave(const Model& model, Page& page, std::string_view then = {});
Effects WipeKeys(Model& model);

// ---- disks ----

bool UsesDisks(const Model& model);
std::vector<Place> MarkedPlaces(const Model& model);
bool IsEncrypted(const Place& place);
Effects Scan(Model& model);
// `received` names the secret for the operator, and may be empty.
Effects ExamineMarked(Model& model, std::optional<SecretFrom> secret, std::string received = {});
// Disks that a secret can come from and a report can go to.
std::vector<disk::FoundDisk> OtherDisks(const Model& model);
// The path of such a disk, and what it is.
std::string DescribeOtherDisk(const disk::FoundDisk& disk);

// ---- secrets ----

Effects AskForSecret(Model& model, Purpose purpose);
// The disks are examined again with that secret, in place of one that was sealed without a PIN.
Effects AskForMasterSecret(Model& model);
void WipeSecret(Model& model);
// Whether more lines of the input are to come, because it is unfinished JSON or age armor.
bool AwaitsMoreLines(const Model& model);
bool IsInputEncrypted(const Model& model);
bool IsInputTooLong(const Model& model);
// A line of the secret has ended, and perhaps all of it.
Effects EndSecretLine(Model& model);
// From kPasteBegin to kPasteEnd.
Effects PressInPaste(Model& model, const View& view, const Key& key);
bool LooksLikeSecret(std::string_view text);
// Whether text that was pasted into this field is an address, a path or a name, and may be shown.
bool MayShowPasted(const Model& model, const Field& field, std::string_view text);
std::string HiddenText(std::string_view value);

// ---- repairs ----

// Assesses the examined disks with the operator's preference, and shows the result.
Effects ShowSituation(Model& model);
// The names of all members that the disks, their nodes and the backups know.
std::set<std::string> KnownNames(const Model& model);
// Shows the backups, but first asks for the disk to restore onto if there are several.
Effects OpenRestore(Model& model);
// Settings that start from this request.
PlanForm FormFor(session::ChangeRequest change);
// Plans and rehearses model.form, and then shows the Confirm screen.
Effects StartPlanning(Model& model);
// Shows the Confirm screen: for model.proposal, for an undo, or for sealing.
Effects AskToConfirm(Model& model, Purpose purpose);
Effects Undo(Model& model, std::optional<SecretFrom> secret);
// Whether the rescue that the wizard has applied can be undone.
bool CanUndo(const Model& model);
// The result of the last apply or undo, as the details and the saved report show it.
session::Outcome ResultToShow(const Model& model);

template <typename... E>
Effects With(E&&... effects) {
  Effects list;
  (list.emplace_back(std::forward<E>(effects)), ...);
  return list;
}

}  // namespace rescue::tui
