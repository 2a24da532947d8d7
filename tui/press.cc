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
  if (next >= 0 && next < items) SpotOf(model).focus = next;
}

// Powering off would take the remaining steps away unread.
bool WouldHideSteps(Model& model, const View& view) {
  return model.screen == Screen::kDone && model.overlay == Overlay::kNone &&
         model.setup.appliance && model.result_status && view.focus == 0 &&
         SpotOf(model).scroll < model.body_rows - model.page;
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

// Space sets or clears a box.
Effects PressSpace(Model& model, const View& view) {
  if (const auto choice = view.focused_choice()) {
    return view.choices[*choice].marked ? Mark(model, *choice) : Effects{};
  }
  const Field* const field = view.focused_field();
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

bool IsTyping(const Key& key) {
  return key.kind == Key::Kind::kCharacter || key.kind == Key::Kind::kBackspace ||
         key.kind == Key::Kind::kControlU;
}

// A hidden field takes text whatever has the focus.
bool IsForSecret(const View& view, const Key& key) {
  if (view.focused_field() != nullptr) return IsTyping(key) || key.kind == Key::Kind::kEnter;
  return key.kind == Key::Kind::kCharacter && key.character != U' ';
}

void EditSecret(Model& model, const Key& key) {
  model.secret_ends = 0;
  model.notice.clear();
  SpotOf(model).focus = 0;
  if (key.kind == Key::Kind::kControlU) return WipeSecret(model);
  if (key.kind == Key::Kind::kCharacter) return model.secret.Add(key.character);
  model.secret.RemoveLastCharacter();
}

Effects PressInSecret(Model& model, const Key& key) {
  if (IsTyping(key)) {
    EditSecret(model, key);
    return {};
  }
  if (model.secret.empty()) return Do(model, Action::kContinue);
  if (model.step == SecretStep::kSecret || IsInputEncrypted(model)) model.secret.Add("\n");
  return EndSecretLine(model);
}

}  // namespace

Effects EndSecretLine(Model& model) {
  // A plain PIN is one line.
  const bool is_plain_pin = model.step != SecretStep::kSecret && !IsInputEncrypted(model);
  if (is_plain_pin) return Do(model, Action::kContinue);
  if (!AwaitsMoreLines(model)) model.secret_ends = model.now + kQuietMilliseconds;
  return {};
}

Effects Press(Model& model, const Key& key) {
  const View view = Show(model);
  if (model.pasting || key.kind == Key::Kind::kPasteBegin) return PressInPaste(model, view, key);
  const bool in_field = view.TypesText() && !view.takes_secret;
  const int page = std::max(1, model.page - 1);
  if (key.kind == Key::Kind::kControlC) return Do(model, Action::kMenu);
  if (view.takes_secret && IsForSecret(view, key)) return PressInSecret(model, key);
  if (in_field && IsTyping(key)) return Edit(model, view, key);
  switch (key.kind) {
    case Key::Kind::kFunction:
      for (const Command& command : view.commands) {
        if (FunctionKeyOf(command.action) == key.number) return Do(model, command.action);
      }
      break;
    case Key::Kind::kEnter:
      if (!WouldHideSteps(model, view)) return Activate(model, view);
      Scroll(model, view, page);
      break;
    case Key::Kind::kEscape:
      return Do(model, Action::kBack);
    case Key::Kind::kTab:
    case Key::Kind::kDown:
      MoveFocus(model, view, 1);
      break;
    case Key::Kind::kBackTab:
    case Key::Kind::kUp:
      MoveFocus(model, view, -1);
      break;
    // Some terminals keep the page keys for themselves.
    case Key::Kind::kLeft:
    case Key::Kind::kPageUp:
      Scroll(model, view, -page);
      break;
    case Key::Kind::kRight:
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
      break;
    default:
      break;
  }
  return {};
}

}  // namespace rescue::tui
