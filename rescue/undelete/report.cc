#include "rescue/undelete/report.h"

#include <ctime>

namespace rescue::undelete {
namespace {

constexpr std::size_t kMostRows = 8;
constexpr std::size_t kMostAlone = 3;  // of one namespace, that is there; more share a line

// By this machine's clock: somebody remembers when it was.
std::string TimeOf(std::int64_t seconds, std::int64_t now) {
  if (seconds == 0) return "-";
  const std::time_t time = seconds;
  std::tm parts{};
  std::array<char, 32> text{};
  if (::localtime_r(&time, &parts) == nullptr) return "-";
  const bool is_recent = std::chrono::seconds(now - seconds) < std::chrono::hours(20);
  return {text.data(),
          std::strftime(text.data(), text.size(), is_recent ? "%H:%M" : "%m-%d %H:%M", &parts)};
}

struct Group {
  std::string name;  // "namespace shop"
  std::string word;  // that brings it back: "shop"
  std::int64_t deleted_at = 0;
  std::vector<const MissingObject*> objects;

  // One that is left of many is called by its own name.
  std::string Title() const {
    const MissingObject& first = *objects.front();
    return objects.size() > 1 ? name : fmt::format("{} {}", first.kind, first.place);
  }
  std::size_t Count(ObjectState state) const {
    return static_cast<std::size_t>(std::ranges::count(objects, state, &MissingObject::state));
  }
};

std::vector<Group> GroupsOf(const Missing& missing) {
  std::vector<Group> groups;
  std::map<std::string, std::size_t> places;
  std::map<std::string, std::size_t> alone;  // by their namespaces
  const auto space = [](const MissingObject& object) {
    return object.kind == "key" ? "" : object.place.substr(0, object.place.find('/'));
  };
  for (const MissingObject& it : missing.objects) alone[it.with.empty() ? space(it) : ""] += 1;
  for (const MissingObject& object : missing.objects) {
    std::string name = object.with;
    if (name.empty() && !space(object).empty() && alone[space(object)] > kMostAlone) {
      name = "in " + space(object);
    }
    if (name.empty()) name = fmt::format("{} {}", object.kind, object.place);
    const auto [place, is_new] = places.try_emplace(name, groups.size());
    if (is_new) groups.push_back({name, name.substr(name.find(' ') + 1), object.deleted_at, {}});
    groups[place->second].objects.push_back(&object);
  }
  return groups;
}

std::string Describe(const MissingObject& object) {
  switch (object.state) {
    case ObjectState::kLast:
      return "as it last was";
    case ObjectState::kOlder:
      return fmt::format("only as it was {}: --older brings that", object.written_at.empty()
                                                                       ? "before its last change"
                                                                       : "at " + object.written_at);
    case ObjectState::kClosed:
      return fmt::format("{}{}{}", object.problem, object.mend.empty() ? "" : ": ", object.mend);
    case ObjectState::kAbsent:
      break;
  }
  return fmt::format("its value{} is not here: add --from with a snapshot from before",
                     object.revision == 0 ? "" : fmt::format(" (revision {})", object.revision));
}

std::string Describe(const Group& group) {
  const std::size_t all = group.objects.size();
  if (all == 1) return Describe(*group.objects.front());
  const std::size_t whole = group.Count(ObjectState::kLast);
  std::string text = fmt::format("{} objects, ", all);
  if (whole == all) return text + "all as they last were";
  text += fmt::format("{} as they last were", whole);
  const std::pair<ObjectState, const char*> others[] = {
      {ObjectState::kOlder, "older (--older brings them)"},
      {ObjectState::kAbsent, "not here (add --from with a snapshot from before)"},
      {ObjectState::kClosed, "unreadable (-v says why)"}};
  for (const auto& [state, words] : others) {
    if (group.Count(state) > 0) text += fmt::format("; {} {}", group.Count(state), words);
  }
  return text;
}

}  // namespace

std::string_view Name(ObjectState state) {
  return WordFor(state, {"last", "older", "absent", "closed"});
}

report::TextLines ToText(const Missing& missing, bool all) {
  const std::int64_t now = std::time(nullptr);
  const std::vector<Group> groups = GroupsOf(missing);
  std::size_t width = 0;
  std::size_t time_width = 0;
  for (const Group& group : groups) {
    width = std::max(width, std::min<std::size_t>(group.Title().size(), 44));
    time_width = std::max(time_width, TimeOf(group.deleted_at, now).size());
  }
  report::TextLines lines;
  for (const Group& group : groups) {
    if (!all && lines.size() == kMostRows) {
      lines.push_back(fmt::format("and {} more: -v lists them", groups.size() - kMostRows));
      break;
    }
    lines.push_back(fmt::format("{:<{}}  {:<{}}  {}", TimeOf(group.deleted_at, now), time_width,
                                Printable(group.Title()), width, Describe(group)));
    if (!all || group.objects.size() == 1) continue;
    for (const MissingObject* const object : group.objects) {
      lines.push_back(fmt::format("{:<{}}    {} {}: {}", "", time_width, object->kind,
                                  Printable(object->place), Describe(*object)));
    }
  }
  if (missing.made_again > 0) {
    lines.push_back(fmt::format("left out: {} that controllers make again", missing.made_again));
  }
  for (const std::string& note : missing.notes) lines.push_back("note: " + note);
  report::List(lines, "then", missing.then);
  return lines;
}

std::string NamesToType(const Missing& missing) {
  std::string names;
  std::size_t rows = 0;
  for (const Group& group : GroupsOf(missing)) {
    if (rows++ == kMostRows) break;
    if (group.Count(ObjectState::kLast) > 0) names += " " + ShellWord(group.word);
  }
  return names;
}

nlohmann::json ToJson(const Missing& missing) {
  nlohmann::json objects = nlohmann::json::array();
  for (const MissingObject& it : missing.objects) {
    objects.push_back({{"kind", it.kind},
                       {"name", it.place},
                       {"with", it.with},
                       {"key", it.key},
                       {"deleted_at", it.deleted_at},
                       {"state", Name(it.state)},
                       {"revision", it.revision},
                       {"written_at", it.written_at},
                       {"problem", it.problem}});
  }
  return {{"objects", std::move(objects)},
          {"made_again", missing.made_again},
          {"notes", missing.notes},
          {"then", missing.then}};
}

}  // namespace rescue::undelete
