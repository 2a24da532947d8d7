#include "tui/line_mode.h"

#include <cctype>
#include <charconv>

#include "tui/screens.h"

namespace rescue::tui {
namespace {

constexpr std::size_t kNarrowest = 30;  // less leaves nothing beside the labels
constexpr std::int64_t kProgressMilliseconds = 10000;
constexpr std::uint64_t kProgressParts = 20;  // a line every 5 %

void Print(const Line& line, std::size_t indent, std::size_t width, std::string& out) {
  const std::size_t column = indent + static_cast<std::size_t>(line.column);
  std::string_view label = line.label;
  // A terminal folds what is too long, and gives it back as one line.
  for (const auto& text : line.style == Style::kCommand
                              ? std::vector{CommandToCells(line.text)}
                              : Wrap(ToCells(line.text), width - column)) {
    std::string row(indent, ' ');
    if (line.column > 0) row += fmt::format("{:<{}}", std::exchange(label, ""), line.column);
    row += ToUtf8(ToAscii(text));
    row.erase(row.find_last_not_of(' ') + 1);
    out += row + "\n";
  }
}

// A form asks for its fields one after the other; elsewhere the choices come first.
bool IsForm(const View& view) {
  return !view.fields.empty() && (view.choices.size() <= 1 || view.takes_secret);
}

std::string Value(const Field& field) {
  if (field.kind == Field::Kind::kToggle) return field.on ? "yes" : "no";
  return field.hidden ? HiddenText(field.value) : field.value;
}

std::string CommandsText(const View& view) {
  std::vector<std::string> commands;
  for (const auto& [action, label] : view.commands) {
    if (LetterOf(action) == 0 || label.empty()) continue;
    commands.push_back(
        fmt::format("/{} {}", LetterOf(action), action == Action::kLines ? "Full screen" : label));
  }
  return fmt::format("{}", fmt::join(commands, ", "));
}

// The slash may be left out where no text is asked for.
std::optional<Action> CommandFor(const View& view, std::string_view word) {
  if (word.starts_with('/')) word.remove_prefix(1);
  for (const auto& [action, label] : view.commands) {
    if (LetterOf(action) == 0 || word.empty()) continue;
    if ((word.size() == 1 && word[0] == LetterOf(action)) || word == LowerCase(label))
      return action;
  }
  return std::nullopt;
}

// Changes whenever another screen, or another state of it, has to be printed.
std::string Identity(const Model& model, const View& view) {
  std::string text =
      fmt::format("{}/{}/{}/{}/", static_cast<int>(model.screen), static_cast<int>(model.overlay),
                  static_cast<int>(model.step), model.refused);
  for (const auto& line : view.notice) text += line.text;
  for (const auto& choice : view.choices) {
    text += choice.label + (choice.marked ? (*choice.marked ? "x" : "o") : "");
  }
  if (!view.body.empty()) text += view.body.front().text;
  return text + view.question;
}

std::vector<std::size_t> Numbers(std::string_view text) {
  std::vector<std::size_t> numbers;
  while (!text.empty()) {
    std::size_t number = 0;
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
    if (error != std::errc() || number == 0) return {};
    numbers.push_back(number - 1);
    text.remove_prefix(static_cast<std::size_t>(end - text.data()));
    const auto next = text.find_first_not_of(", ");
    if (next == 0 || (next == std::string_view::npos && !text.empty())) return {};
    text.remove_prefix(std::min(next, text.size()));
  }
  return numbers;
}

bool IsBase64Line(std::string_view line) {
  const auto is_base64 = [](unsigned char c) {
    return std::isalnum(c) != 0 || c == '+' || c == '/' || c == '=';
  };
  return !Trimmed(line).empty() && std::ranges::all_of(Trimmed(line), is_base64);
}

constexpr std::string_view kToScreen = "screen";

}  // namespace

std::string LineMode::Format(const std::vector<Line>& lines) const {
  std::string text;
  for (const Line& line : lines) Print(line, 0, width_, text);
  return text;
}

std::optional<bool> YesOrNo(std::string_view text) {
  if (text == "y" || text == "yes") return true;
  if (text == "n" || text == "no") return false;
  return std::nullopt;
}

void LineMode::FitTo(int columns) {
  // Some terminals break a line that fills its row.
  const auto room = static_cast<std::size_t>(std::max(columns - 2, 0));
  width_ = std::clamp(room, kNarrowest, kWidest);
}

std::string LineMode::PrintView(const View& view) {
  std::string out = "\n";
  if (view.step > 0) {
    out += fmt::format("[{}/{}] {}\n\n", view.step, view.steps, view.title);
  } else {
    out += fmt::format("-- {} --\n\n", view.title);
  }
  out += Format(view.body);
  if (!view.notice.empty()) out += "\n" + Format(view.notice);
  if (!view.question.empty()) out += "\n" + Format({Text(view.question)});
  if ((!IsForm(view) || view.takes_secret) && !view.choices.empty()) {
    out += "\n";
    for (std::size_t i = 0; i < view.choices.size(); ++i) {
      const auto& choice = view.choices[i];
      const std::string mark = choice.marked ? (*choice.marked ? "[x] " : "[ ] ") : "";
      const std::string number = choice.selectable ? fmt::format("{:>3}", i + 1) : "  -";
      out += fmt::format("{}  {}{}\n", number, mark, ToUtf8(ToAscii(ToCells(choice.label))));
      for (const auto& detail : choice.details) Print(detail, 5, width_, out);
    }
    for (const auto& field : view.fields) {
      if (view.takes_secret) continue;
      out += fmt::format("     {}: {} (to change it, type /{} TEXT)\n", field.label, Value(field),
                         LowerCase(field.label));
    }
  }
  return out;
}

std::string LineMode::Prompt(const Model& model, const View& view) {
  prompt_due_ = false;
  if (model.work.running && model.overlay == Overlay::kNone) return {};
  if (IsForm(view) && field_ < view.fields.size()) {
    const auto& field = view.fields[field_];
    std::string out = "\n";
    if (field.kind == Field::Kind::kConfirm) return out + field.label + ", or /b to go back: ";
    if (field.kind == Field::Kind::kSecret) {
      const auto choice = view.focused_choice();
      return fmt::format("\n{} (input is hidden){}{}: ", field.label,
                         view.choices.empty() ? "" : ", or a number",
                         choice ? fmt::format(" [{}]", *choice + 1) : "");
    }
    if (!field.note.empty()) Print(Text(field.note), 0, width_, out);
    if (!field.error.empty()) Print(Text("! " + field.error), 0, width_, out);
    return out + fmt::format("{} [{}] ({}): ", field.label, Value(field),
                             field.kind == Field::Kind::kToggle
                                 ? "yes or no, /b back"
                                 : "Enter to keep, - to clear, /b back");
  }
  const auto choice = view.focused_choice();
  const std::string question =
      choice
          ? fmt::format("{} [{}]", view.has_boxes() ? "Number, or the numbers to mark" : "Number",
                        *choice + 1)
          : "Continue [Enter]";
  return fmt::format("\n({})\n{}: ", CommandsText(view), question);
}

std::string LineMode::PrintWork(const Model& model) {
  const Work& work = model.work;
  std::string out;
  if (!working_) {
    working_ = true;
    stages_ = 0;
    progress_ = 0;
    progress_at_ = model.now;
    out += "\n" + work.what + "\n";
  }
  for (; stages_ < work.stages.size(); ++stages_) {
    const auto& stage = work.stages[stages_];
    // Continued lines stand below the text.
    std::string label = fmt::format("  {:<9} {:<6} {:>9}  ", report::Name(stage.stage),
                                    stage.ok ? "ok" : "FAILED", FormatSeconds(stage.took));
    const std::string margin(label.size(), ' ');
    for (const auto& text :
         Wrap(ToCells(stage.text), width_ - std::min(label.size(), width_ / 2))) {
      out += std::exchange(label, margin) + ToUtf8(ToAscii(text)) + "\n";
    }
    progress_ = 0;
    progress_at_ = model.now;
  }
  if (work.running && work.shows_activity() && model.now - progress_at_ >= kProgressMilliseconds) {
    progress_at_ = model.now;
    return out + fmt::format("  {}: {} %\n", work.activity->name,
                             work.activity->done * 100 / work.activity->total);
  }
  if (!work.running || !work.stage || work.total == 0) return out;
  const std::uint64_t parts = work.done * kProgressParts / work.total;
  const bool enough = parts > progress_ && model.now - progress_at_ >= 1000;
  if (!enough && model.now - progress_at_ < kProgressMilliseconds) return out;
  progress_ = parts;
  progress_at_ = model.now;
  return out + fmt::format("  {:<9} {:>3} %   {} of {}\n", report::Name(*work.stage),
                           work.done * 100 / work.total, FormatSize(work.done),
                           FormatSize(work.total));
}

std::string LineMode::Update(const Model& model) {
  const View view = Show(model);
  std::string out;
  if (model.work.running && model.overlay == Overlay::kNone) return PrintWork(model);
  if (working_) {
    out += PrintWork(model);
    working_ = false;
    shown_.clear();
  }
  std::string identity = Identity(model, view);
  if (identity != shown_) {
    shown_ = std::move(identity);
    field_ = 0;
    out += PrintView(view);
    prompt_due_ = true;
  }
  if (prompt_due_) out += Prompt(model, view);
  // What was typed ahead stands behind the question.
  if (!out.empty()) {
    out += input_.Echo([&](std::string_view line) { return MayShow(model, line); }, true);
  }
  return out;
}

bool LineMode::MayShow(const Model& model, std::string_view line) const {
  if (WantsSecret(model)) return false;
  if (IsAnswer(model, line)) return true;
  if (pasting_ || hidden_ || typed_ahead_ || scripted_) return false;
  return !Show(model).takes_secret && !LooksLikeSecret(line);
}

bool LineMode::IsAnswer(const Model& model, std::string_view line) const {
  const View view = Show(model);
  if (pasting_ || hidden_ || WantsSecret(model)) return false;
  const bool in_field = IsForm(view) && field_ < view.fields.size();
  if (in_field && view.fields[field_].kind == Field::Kind::kText) return !LooksLikeSecret(line);
  std::vector<std::string> answers = {std::string(kToScreen), "yes", "no"};
  if (in_field) std::ranges::copy(view.fields[field_].words, std::back_inserter(answers));
  for (const auto& [action, label] : view.commands) {
    if (LetterOf(action) == 0) continue;
    for (const auto& word : {std::string(1, LetterOf(action)), LowerCase(label)}) {
      answers.push_back(word);
      answers.push_back("/" + word);
    }
  }
  for (const auto& field : view.fields) {
    answers.push_back("/" + LowerCase(field.label) + " ");
    if (line.starts_with(answers.back())) {
      return !LooksLikeSecret(line.substr(answers.back().size()));
    }
  }
  for (std::size_t i = 1; i <= view.choices.size(); ++i) answers.push_back(std::to_string(i));
  if (view.has_boxes() && !line.empty() && line.size() <= 4 * view.choices.size()) {
    const auto numbers = Numbers(line.substr(0, line.find_last_not_of(", ") + 1));
    const auto known = [&](std::size_t number) { return number < view.choices.size(); };
    if (!numbers.empty() && std::ranges::all_of(numbers, known)) return true;
  }
  return std::ranges::any_of(answers, [&](const auto& word) { return word.starts_with(line); });
}

Effects LineMode::Press(Model& model, const Key& key, std::string& out) {
  const auto may_show = [&](std::string_view line) { return MayShow(model, line); };
  const bool is_empty = input_.line().empty();
  switch (key.kind) {
    case Key::Kind::kPasteBegin:
      pasting_ = true;
      return {};
    case Key::Kind::kPasteEnd:
      pasting_ = false;
      return EndPaste(model, key.number != 0, out);
    case Key::Kind::kControlC:
    case Key::Kind::kControlD:
      return key.kind == Key::Kind::kControlC || is_empty ? Do(model, Action::kMenu) : Effects{};
    case Key::Kind::kFunction:
      return key.number == FunctionKeyOf(Action::kLines) ? With(UseScreen{}) : Effects{};
    case Key::Kind::kTab:
      return Press(model, Key{Key::Kind::kCharacter, U' '}, out);
    case Key::Kind::kEnter:
      if (pasting_) return Press(model, Key{Key::Kind::kCharacter, U'\n'}, out);
      break;
    default:
      if (std::exchange(hidden_, false)) input_.Clear();  // nobody goes on with what he cannot see
      if (input_.line().empty()) typed_ahead_ = model.work.running;
      out += input_.Edit(key, may_show);
      return {};
  }
  out += "\n";
  // A further line of a secret needs no prompt of its own.
  prompt_due_ = model.secret.empty() && input_.line().empty();
  Effects effects =
      WantsSecret(model) ? AnswerSecret(model, input_.line()) : Answer(model, input_.line(), out);
  input_.Clear();
  hidden_ = false;
  return effects;
}

Effects LineMode::EndPaste(Model& model, bool more_may_follow, std::string& out) {
  const std::string_view text = input_.line();
  const std::string_view line = text.substr(0, text.find_last_not_of('\n') + 1);
  const bool is_answer = !line.empty() && IsAnswer(model, line);
  if (!is_answer && Show(model).takes_secret) {
    (void)tui::Press(model, Key{Key::Kind::kPasteBegin});
    model.secret.Add(text);
    input_.Clear();
    return tui::Press(model, Key{Key::Kind::kPasteEnd, 0, more_may_follow ? 1 : 0});
  }
  if (!is_answer) {
    input_.Clear();
    RefusePaste(model, more_may_follow);
    return {};
  }
  // A script sends Enter with its answer.
  const bool ended = more_may_follow && line.size() < text.size();
  input_.Shorten(line.size());
  const View view = Show(model);
  hidden_ = IsForm(view) && field_ < view.fields.size() && !line.starts_with('/') &&
            view.fields[field_].kind == Field::Kind::kText &&
            !MayShowPasted(model, view.fields[field_], line);
  out += hidden_ ? HiddenText(line) : input_.Echo([](std::string_view) { return true; }, false);
  return ended ? Press(model, Key{Key::Kind::kEnter}, out) : Effects{};
}

bool LineMode::WantsSecret(const Model& model) {
  return model.overlay == Overlay::kNone && !model.work.running &&
         model.screen == Screen::kSecret && model.step != SecretStep::kPath;
}

Effects LineMode::AnswerSecret(Model& model, std::string_view line) {
  if (skips_armor_) {
    skips_armor_ = IsBase64Line(line);
    if (skips_armor_ || line.contains("-----END")) return {};
  }
  const View view = Show(model);
  if (const auto action = line.starts_with('/') ? CommandFor(view, line) : std::nullopt) {
    return *action == Action::kLines ? With(UseScreen{}) : Do(model, *action);
  }
  if (model.secret.empty() && line.size() == 1) {
    const auto number = static_cast<std::size_t>(line.front() - '1');
    if (number < view.choices.size()) return Choose(model, number);
  }
  if (!line.empty()) {
    model.notice.clear();
    model.spots[Screen::kSecret].focus = 0;
  }
  model.secret.Add(line);
  skips_armor_ = IsInputTooLong(model) && IsInputEncrypted(model) && IsBase64Line(line);
  return tui::Press(model, Key{Key::Kind::kEnter});
}

Effects LineMode::AnswerField(Model& model, const View& view, std::string_view line,
                              std::string& text) {
  const auto& field = view.fields[field_];
  if (field.kind == Field::Kind::kConfirm) {
    Effects effects = Fill(model, field_, line);
    if (line.empty()) return effects;
    return Do(model, Action::kContinue);
  }
  Effects effects;
  const auto before = model.form;
  if (!line.empty() && field.kind == Field::Kind::kToggle) {
    const auto answer = YesOrNo(line);
    if (!answer) {
      text += "Please answer yes or no.\n";
      return {};
    }
    effects = Fill(model, field_, *answer ? "yes" : "no");
  } else if (!line.empty()) {
    effects = Fill(model, field_, line == "-" ? "" : line);
    model.hidden_fields.erase({model.screen, field_});
    if (hidden_) model.hidden_fields.emplace(model.screen, field_);
  }
  // What is wrong is said at once, and asked for again; Enter means what was there before.
  View now = Show(model);
  if (field_ < now.fields.size() && !now.fields[field_].error.empty() && !line.empty()) {
    Print(Text("! " + now.fields[field_].error), 0, width_, text);
    model.form = before;
    return effects;
  }
  if (field_ < now.fields.size() && now.fields[field_].error.empty()) ++field_;
  if (field_ < now.fields.size()) return effects;
  field_ = 0;
  if (now.choices.empty()) return effects;
  return Choose(model, 0);
}

Effects LineMode::AnswerChoices(Model& model, const View& view, std::string_view line,
                                std::string& text) {
  for (std::size_t i = 0; i < view.fields.size(); ++i) {
    const std::string name = "/" + LowerCase(view.fields[i].label) + " ";
    if (line.starts_with(name)) return Fill(model, i, Trimmed(line.substr(name.size())));
  }
  if (line.empty()) {
    const auto choice = view.focused_choice();
    return choice ? Choose(model, *choice) : Do(model, Action::kContinue);
  }
  const auto numbers = Numbers(line);
  const bool valid = !numbers.empty() && std::ranges::all_of(numbers, [&](std::size_t i) {
    return i < view.choices.size() && view.choices[i].selectable;
  });
  const bool are_boxes = valid && std::ranges::all_of(numbers, [&](std::size_t i) {
                           return view.choices[i].marked.has_value();
                         });
  if (!valid || (!are_boxes && numbers.size() > 1)) {
    text += "That is not a valid answer.\n";
    return {};
  }
  for (std::size_t i = 0; are_boxes && i < view.choices.size(); ++i) {
    const bool wanted = compat::Contains(numbers, i);
    if (view.choices[i].marked && *view.choices[i].marked != wanted) (void)Mark(model, i);
  }
  return Choose(model, numbers.front());
}

Effects LineMode::Answer(Model& model, std::string_view line, std::string& typed_text) {
  line = Trimmed(line);
  if (line == kToScreen) return With(UseScreen{});
  const View view = Show(model);
  prompt_due_ = true;
  const bool in_field = IsForm(view) && field_ < view.fields.size();
  const bool named = line.starts_with('/') || !in_field;
  if (const auto action = named ? CommandFor(view, line) : std::nullopt) {
    if (*action == Action::kLines) return With(UseScreen{});
    Effects effects = Do(model, *action);
    // Help, log and details are printed where they are asked for; then the question comes again.
    if (model.overlay != Overlay::kNone && model.overlay != Overlay::kMenu) {
      typed_text += PrintView(Show(model));
      (void)Do(model, Action::kBack);
    }
    return effects;
  }
  if (model.work.running && model.overlay == Overlay::kNone) {
    if (!line.empty()) typed_text += "Please wait: a task is still running.\n";
    return {};
  }
  return in_field ? AnswerField(model, view, line, typed_text)
                  : AnswerChoices(model, view, line, typed_text);
}

}  // namespace rescue::tui
