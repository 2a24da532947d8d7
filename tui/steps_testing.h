// Ways through the wizard that tests of its model take, and what a person then reads.
#pragma once

#include <catch2/catch_test_macros.hpp>

#include "tui/scenes_testing.h"

namespace rescue::tui::testing {

constexpr const char* kSecret = R"({"key":"MDEyMzQ1Njc4OWFiY2RlZjAxMjM0NTY3ODlhYmNkZWY=",)"
                                R"("salt":"ZmVkY2JhOTg3NjU0MzIxMGZlZGNiYTk4NzY1NDMyMTA="})";

inline std::string TextOf(const View& view) {
  std::string text;
  const auto add = [&](const std::vector<Line>& lines) {
    for (const auto& line : lines) text += line.label + " " + line.text + "\n";
  };
  add(view.body);
  add(view.notice);
  text += view.question + "\n";
  for (const auto& field : view.fields) {
    text += field.label + field.value + field.note + field.error + "\n";
  }
  for (const auto& choice : view.choices) {
    text += choice.label + "\n";
    add(choice.details);
  }
  return text;
}

inline bool Says(const Model& model, std::string_view words) {
  return TextOf(Show(model)).contains(words);
}

inline std::string FocusedChoice(const Model& model) {
  const View view = Show(model);
  return view.focused_choice() ? view.choices[*view.focused_choice()].label : "";
}

// The story's disks are directories, which no secret restricts.
inline void RefuseMergeWithoutPin(Examined& examined) {
  const auto merge = session::Source::Merge("/dev/vdc:/weekly.db");
  examined.refused = {{merge, session::CheckAllowedWithoutPin(merge.kind()).error()}};
}

inline void ToDisks(Story& story) {
  story.Begin();
  story.Work();
}

inline void ToSecret(Story& story) {
  ToDisks(story);
  story.Press("enter");
}

inline void ToSituation(Story& story) {
  ToSecret(story);
  story.Unlock(kSecret);
  story.Work();
  REQUIRE(story.model.screen == Screen::kSituation);
}

inline void ToSettings(Story& story) {
  ToSituation(story);
  story.Choose("Other repairs");
  story.Press("enter");
  REQUIRE(story.model.screen == Screen::kSettings);
}

inline void ToConfirm(Story& story) {
  ToSituation(story);
  story.Press("enter");
  REQUIRE(story.model.screen == Screen::kConfirm);
}

inline void Confirm(Story& story) {
  story.Type(Show(story.model).fields.at(0).words.front());
  story.Press("enter");
}

inline void ToDone(Story& story) {
  ToConfirm(story);
  Confirm(story);
  story.Work();
}

}  // namespace rescue::tui::testing
