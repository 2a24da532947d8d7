// What a key means: moving, typing, choosing, a command.

#include "tui/screens.h"

namespace rescue::tui {
namespace {

Spot& SpotOf(Model& model) {
  return model.overlay == Overlay::kNone ? model.spots[model.screen] : model.overlay_spot;
}

void Scroll(Model& model, const View& view, int by) {
  Spot& spot = SpotOf(model);
  const int last = std::max(0, model.body_rows - model.page);
  // A log counts from its end.
  if (view.at_end) by = -by;
  spot.scroll = std::clamp(spot.scroll + by, 0, last);
}

void MoveFocus(Model& model, const View& view, int by) {
  const int items = view.items();
  if (items == 0) return Scroll(model, view, by);
  int next = view.focus;
  do {
    next += by;
  } while (next >= 0 && next < items && !view.CanHaveFocus(next));
  if (next >= 0 && next < items) {
    SpotOf(model).focus = next;
  } else {
    // Beyond the last one there may be text.
    Scroll(model, view, by);
  }
}

Effects Activate(Model& model, const View& view) {
  if (const auto choice = view.focused_choice()) return Choose(model, *choice);
  const Field* const field = view.focused_field();
  if (field != nullptr &&
      (field->kind == Field::Kind::kText || field->kind == Field::Kind::kToggle)) {
    MoveFocus(model, view, 1);
    return {};
  }
  return Do(model, Action::kContinue);
}

// Space: a toggle, a box, or a page of text.
Effects PressSpace(Model& model, const View& view) {
  if (const auto choice = view.focused_choice()) {
    return view.choices[*choice].marked ? Mark(model, *choice) : Effects{};
  }
  const Field* const field = view.focused_field();
  if (field == nullptr) Scroll(model, view, model.page);
  if (field == nullptr || field->kind != Field::Kind::kToggle) return {};
  return Fill(model, static_cast<std::size_t>(view.focus), field->on ? "no" : "yes");
}

Effects Edit(Model& model, const View& view, const Key& key) {
  const auto number = static_cast<std::size_t>(view.focus);
  // Nobody goes on with what he cannot see.
  const bool anew = model.hidden_fields.erase({model.screen, number}) > 0;
  std::u32string text = anew ? U"" : ToCells(view.fields[number].value);
  if (key.kind == Key::Kind::kControlU) {
    text.clear();
  } else if (key.kind == Key::Kind::kBackspace) {
    if (text.empty() && !anew) return {};
    if (!text.empty()) text.pop_back();
  } else {
    text.push_back(key.character);
  }
  return Fill(model, number, ToUtf8(text));
}

constexpr const char* kNothingTyped = "Nothing has been typed yet.";

bool IsTyping(const Key& key) {
  return key.kind == Key::Kind::kCharacter || key.kind == Key::Kind::kBackspace ||
         key.kind == Key::Kind::kControlU;
}

// Keys that a hidden field takes. As long as there are also other sources of a secret, it begins
// with the first character.
bool IsForSecret(const Model& model, const Key& key) {
  if (model.step != SecretStep::kSource) return IsTyping(key) || key.kind == Key::Kind::kEnter;
  return key.kind == Key::Kind::kCharacter && key.character != U' ';
}

void EditSecret(Model& model, const Key& key) {
  model.secret_ends = 0;
  if (!model.notice.empty() && model.notice.front().text == kNothingTyped) model.notice.clear();
  if (key.kind == Key::Kind::kControlU) return WipeSecret(model);
  if (key.kind == Key::Kind::kCharacter) return model.secret.Add(key.character);
  model.secret.RemoveLastCharacter();
}

Effects PressInSecret(Model& model, const Key& key) {
  if (model.step == SecretStep::kSource) BeginSecret(model);
  if (IsTyping(key)) {
    EditSecret(model, key);
    return {};
  }
  if (model.secret.empty()) {
    model.notice = {Text(kNothingTyped, Style::kWarn)};
    return {};
  }
  if (model.step != SecretStep::kPin) model.secret.Add("\n");
  return EndSecretLine(model);
}

std::optional<Action> CommandFor(const View& view, const Key& key) {
  for (const auto& command : view.commands) {
    const bool by_letter = key.kind == Key::Kind::kCharacter && !view.TypesText() &&
                           command.letter != 0 &&
                           key.character == static_cast<char32_t>(command.letter);
    const bool by_function = key.kind == Key::Kind::kFunction && command.function_key == key.number;
    if (by_letter || by_function) return command.action;
  }
  return std::nullopt;
}

}  // namespace

Effects EndSecretLine(Model& model) {
  // A PIN is one line.
  if (model.step == SecretStep::kPin) return kSecretScreen.act(model, Action::kContinue);
  // The braces of pasted JSON tell whether more lines are to come.
  const std::string_view text = model.secret.text();
  if (std::ranges::count(text, '{') > std::ranges::count(text, '}')) {
    model.notice = {Text(
        "Waiting for more lines: the closing brace is missing. Press Ctrl-U to clear the input.")};
  } else {
    model.secret_ends = model.now + kQuietMilliseconds;
  }
  return {};
}

Effects Press(Model& model, const Key& key) {
  const View view = Show(model);
  if (model.pasting || key.kind == Key::Kind::kPasteBegin) return PressInPaste(model, view, key);
  const bool in_field = view.TypesText() && !view.takes_secret;
  const int page = std::max(1, model.page - 1);
  const bool in_secret = view.takes_secret && model.step != SecretStep::kSource;
  if (key.kind == Key::Kind::kControlC) return Do(model, Action::kQuit);
  if (view.takes_secret && IsForSecret(model, key)) return PressInSecret(model, key);
  if (in_field && IsTyping(key)) return Edit(model, view, key);
  if (const auto action = CommandFor(view, key)) return Do(model, *action);
  switch (key.kind) {
    case Key::Kind::kEnter:
      return Activate(model, view);
    case Key::Kind::kEscape:
      return Do(model, Action::kBack);
    case Key::Kind::kLeft:
    case Key::Kind::kBackspace:
      return in_field || in_secret ? Effects{} : Do(model, Action::kBack);
    case Key::Kind::kTab:
    case Key::Kind::kDown:
      MoveFocus(model, view, 1);
      break;
    case Key::Kind::kBackTab:
    case Key::Kind::kUp:
      MoveFocus(model, view, -1);
      break;
    case Key::Kind::kPageUp:
      Scroll(model, view, -page);
      break;
    case Key::Kind::kPageDown:
      Scroll(model, view, page);
      break;
    case Key::Kind::kHome:
      Scroll(model, view, -model.body_rows);
      break;
    case Key::Kind::kEnd:
      Scroll(model, view, model.body_rows);
      break;
    case Key::Kind::kCharacter:
      if (key.character == U' ') return PressSpace(model, view);
      // Pages without function keys, as in a pager.
      if (key.character == U'j') Scroll(model, view, page);
      if (key.character == U'k') Scroll(model, view, -page);
      break;
    default:
      break;
  }
  return {};
}

}  // namespace rescue::tui
