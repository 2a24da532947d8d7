// One set of small functions a screen; model.cc calls them by the model's screen. Private to this
// room.
#pragma once

#include "rescue/base/base.h"
#include "tui/model.h"

namespace rescue::tui {

struct ScreenFunctions {
  View (*show)(const Model&) = nullptr;  // without the commands that every screen has
  Effects (*choose)(Model&, std::size_t) = nullptr;
  Effects (*mark)(Model&, std::size_t) = nullptr;
  Effects (*fill)(Model&, std::size_t, std::string_view) = nullptr;
  Effects (*act)(Model&, Action) = nullptr;  // commands of its own, continue and back
};

extern const ScreenFunctions kWelcomeScreen;
extern const ScreenFunctions kDisksScreen;
extern const ScreenFunctions kSecretScreen;
extern const ScreenFunctions kCompareScreen;
extern const ScreenFunctions kDiagnosisScreen;
extern const ScreenFunctions kWaysScreen;
extern const ScreenFunctions kSettingsScreen;
extern const ScreenFunctions kReviewScreen;
extern const ScreenFunctions kApplyScreen;
extern const ScreenFunctions kReportScreen;

// While a task runs, whatever the screen.
View ShowWork(const Model& model);
View ShowOverlay(const Model& model);

// ---- what the screens share ----

// A view with title, step and the place where the screen was left.
View Blank(const Model& model);
void GoTo(Model& model, Screen screen);
Effects Start(Model& model, TaskKind kind, std::string what, Task task);
// Diagnosis of one place, with the recommended plan; comparison of several.
Effects LookAt(Model& model, std::vector<Place> places, std::optional<SecretFrom> secret);
// Takes the last apply back.
Effects Undo(Model& model, std::optional<SecretFrom> secret);
void WipeSecret(Model& model);
// On the secret's screen: the first question, which is the passphrase itself where a disk has one.
void AskForOpener(Model& model);
// On the same screen: what comes now is the secret itself.
void BeginSecret(Model& model);
// A line of it has ended, and perhaps all of it.
Effects EndSecretLine(Model& model);
// From kPasteBegin to kPasteEnd.
Effects PressInPaste(Model& model, const View& view, const Key& key);
bool LooksLikeSecret(std::string_view text);
// An address or a path: whoever pastes one sees it at once.
bool IsSurelyNoSecret(std::string_view text);
bool NeedsSecret(const Model& model);
// Of the chosen disks: one has to be unlocked.
bool IsEncrypted(const Model& model);
// Disks where a secret can come from and a report can go.
std::vector<disk::FoundDisk> OtherDisks(const Model& model);
std::string HiddenText(std::string_view value);
std::vector<Line> ErrorLines(const Error& error);
// Names the disk or directory right below the headline, where a long plan cannot push it off a
// small screen.
void AddTarget(const Model& model, View& view);
// The settings as an alternative of the advice has them.
void ChooseAlternative(Model& model, std::size_t alternative);
// Plans and rehearses with the settings; an acceptance that is missing leads to them first.
Effects MakePlan(Model& model);

// The review screen, with nothing typed: for the plan, or for taking the last apply back.
void GoToReview(Model& model, bool undo);
// What an undo would take back of what was found; null where there is nothing, or etcd runs on it.
const edit::JournalInfo* LastRescue(const Model& model);
// Whether the rescue of this session can be taken back: not once etcd runs on what it wrote.
bool CanUndo(const Model& model);
// The task has ended, and nobody went back meanwhile.
Effects Arrive(Model& model, Finished finished);

inline Line Text(std::string text, Style style = Style::kPlain) {
  return {"", std::move(text), style};
}
inline Line Labelled(std::string label, std::string text, Style style = Style::kPlain) {
  return {std::move(label), std::move(text), style, true};
}

template <typename... E>
Effects With(E&&... effects) {
  Effects list;
  (list.emplace_back(std::forward<E>(effects)), ...);
  return list;
}

}  // namespace rescue::tui
