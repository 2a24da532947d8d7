#include "rescue/live/undelete/selection.h"

#include <charconv>
#include <ctime>

#include "rescue/common/base/text_encoding.h"
#include "rescue/live/undelete/incidents.h"

namespace rescue::undelete {
namespace {

constexpr std::pair<std::string_view, std::string_view> kShortNames[] = {
    {"cm", "configmaps"},
    {"crd", kDefinitions},
    {"crds", kDefinitions},
    {"cj", "cronjobs"},
    {"deploy", "deployments"},
    {"ds", "daemonsets"},
    {"ep", "endpoints"},
    {"hpa", "horizontalpodautoscalers"},
    {"ing", "ingresses"},
    {"netpol", "networkpolicies"},
    {"no", "nodes"},
    {"ns", kNamespaces},
    {"pdb", "poddisruptionbudgets"},
    {"po", "pods"},
    {"pv", kVolumes},
    {"pvc", kClaims},
    {"rs", "replicasets"},
    {"sa", "serviceaccounts"},
    {"sc", "storageclasses"},
    {"sts", "statefulsets"},
    {"svc", "services"}};

// The keys of built-in kinds do not contain these groups, but kubectl accepts "deployments.apps".
constexpr std::string_view kBuiltInGroups[] = {"admissionregistration.k8s.io",
                                               "apps",
                                               "autoscaling",
                                               "batch",
                                               "networking.k8s.io",
                                               "policy",
                                               "rbac.authorization.k8s.io",
                                               "resource.k8s.io",
                                               "scheduling.k8s.io",
                                               "storage.k8s.io"};

constexpr std::int64_t kDaySeconds = 86400;
constexpr std::pair<std::string_view, std::int64_t> kDurationUnits[] = {
    {"s", 1}, {"m", 60}, {"h", 3600}, {"d", kDaySeconds}};

struct TimeFormat {
  const char* pattern;   // for strptime
  std::int64_t seconds;  // that one such time covers
};
constexpr TimeFormat kTimeFormats[] = {{"%Y-%m-%d %H:%M:%S", 1},
                                       {"%Y-%m-%dT%H:%M:%S", 1},
                                       {"%Y-%m-%d %H:%M", 60},
                                       {"%Y-%m-%dT%H:%M", 60},
                                       {"%Y-%m-%d", kDaySeconds},
                                       {"%H:%M:%S", 1},
                                       {"%H:%M", 60}};

bool MatchesKind(const kubernetes::ObjectKey& name, const std::string& typed) {
  const std::string kind = LowerCase(typed);
  for (const auto& [short_name, resource] : kShortNames) {
    if (kind == short_name) return name.resource == resource;
  }
  const std::string_view word = std::string_view(kind).substr(0, kind.find('.'));
  const std::string_view group =
      std::string_view(kind).substr(std::min(word.size() + 1, kind.size()));
  return (word == name.kind || word == name.resource.substr(0, name.resource.find('.'))) &&
         (group.empty() || group == name.group ||
          (name.group.empty() && compat::Contains(kBuiltInGroups, group)));
}

bool MatchesTime(const DeletedObject& object, const Selector& selector) {
  if (!selector.since && !selector.until) return true;
  const std::int64_t time = object.row.deleted_at;
  return time != 0 && time >= selector.since.value_or(time) &&
         time <= selector.until.value_or(time);
}

// Adds the objects that are reachable from `subset` by following `links` backwards.
void AddDependents(std::span<const DeletedObject> objects,
                   std::vector<std::size_t> DeletedObject::* links, std::set<std::size_t>& subset) {
  for (bool grew = true; std::exchange(grew, false);) {
    for (std::size_t i = 0; i < objects.size(); ++i) {
      const auto is_inside = [&](std::size_t other) { return subset.contains(other); };
      if (std::ranges::any_of(objects[i].*links, is_inside) && subset.insert(i).second) grew = true;
    }
  }
}

// An incident may have got another number since it was listed, so any of its deletions identifies it.
std::set<std::uint64_t> ResolveIncidents(const DeletedObjects& deleted, const Selector& selector) {
  std::set<std::uint64_t> numbers;
  for (const DeletedObject& object : deleted.objects) {
    if (object.row.incident != 0 &&
        compat::Contains(selector.incidents, deleted.values().IndexOf(object.began->entry))) {
      numbers.insert(object.row.incident);
    }
  }
  return numbers;
}

// Returns the objects that match one name, or any name if it is empty, and the other criteria.
std::vector<std::size_t> FindCandidates(const DeletedObjects& deleted, const Selector& selector,
                                        const std::string& name) {
  const std::span<const DeletedObject> objects = deleted.objects;
  std::set<std::size_t> by_name;
  std::set<std::size_t> by_time;
  for (std::size_t i = 0; i < objects.size(); ++i) {
    const kubernetes::ObjectKey& key = objects[i].name;
    if (name.empty() || name == objects[i].row.place || name == key.space ||
        (!key.group.empty() && name == key.resource)) {
      by_name.insert(i);
    }
    if (MatchesTime(objects[i], selector)) by_time.insert(i);
  }
  AddDependents(objects, &DeletedObject::related, by_name);
  AddDependents(objects, &DeletedObject::causes, by_time);
  const std::set<std::uint64_t> incidents = ResolveIncidents(deleted, selector);
  std::vector<std::size_t> candidates;
  for (const std::size_t i : by_name) {
    if (by_time.contains(i) && MatchesKinds(objects[i].name, selector.kinds) &&
        (selector.incidents.empty() || incidents.contains(objects[i].row.incident))) {
      candidates.push_back(i);
    }
  }
  return candidates;
}

// An object counts as named only if the name cannot mean another one: "shop/db" may be a Secret and
// a finished Job.
void AddNamed(std::span<const DeletedObject> objects, std::span<const std::size_t> candidates,
              const std::string& name, Selection& selection) {
  std::vector<std::size_t> exact;
  for (const std::size_t i : candidates) {
    const kubernetes::Omission* const omission = objects[i].omission;
    if (objects[i].name.space == name) return;
    if (objects[i].row.place != name) continue;
    if (omission == nullptr || omission->unless != kubernetes::Omission::Unless::kNever)
      exact.push_back(i);
  }
  if (exact.size() != 1) return;
  selection.named.insert(exact.front());
  selection.chosen.insert(exact.front());
}

// Returns the StatefulSets that a claim called TEMPLATE-STATEFULSET-ORDINAL may belong to.
std::vector<const DeletedObject*> StatefulSetsOf(const DeletedObjects& deleted,
                                                 const DeletedObject& claim) {
  std::vector<const DeletedObject*> sets;
  std::string_view name = claim.name.name;
  for (name = name.substr(0, name.rfind('-')); name.contains('-');) {
    name.remove_prefix(name.find('-') + 1);
    sets.push_back(deleted.Lookup("statefulsets", claim.name.space, name));
  }
  return sets;
}

// Adds the state of the chosen objects, without which their controllers would create it empty.
void AddState(const DeletedObjects& deleted, std::set<std::size_t>& chosen) {
  for (const DeletedObject& state : deleted.objects) {
    if (!kubernetes::HoldsState(state.name) || state.row.state != ObjectState::kLast) continue;
    auto users =
        state.Is(kClaims) ? StatefulSetsOf(deleted, state) : std::vector<const DeletedObject*>();
    for (const kubernetes::OwnerReference& owner : state.owners)
      users.push_back(deleted.OwnerOf(state, owner));
    const auto is_chosen = [&](const DeletedObject* user) {
      return user != nullptr && user->row.incident == state.row.incident &&
             chosen.contains(deleted.IndexOf(*user));
    };
    if (std::ranges::any_of(users, is_chosen)) chosen.insert(deleted.IndexOf(state));
  }
  // A claim is useless without its volume, whenever that was deleted.
  for (const std::size_t i : std::set(chosen)) {
    const DeletedObject* const volume = deleted.Lookup(kVolumes, "", deleted.objects[i].volume);
    if (volume != nullptr) chosen.insert(deleted.IndexOf(*volume));
  }
}

}  // namespace

bool MatchesKinds(const kubernetes::ObjectKey& name, std::span<const std::string> kinds) {
  return kinds.empty() || std::ranges::any_of(kinds, [&](const std::string& kind) {
           return MatchesKind(name, kind);
         });
}

Selection Select(const DeletedObjects& deleted, const Selector& selector) {
  Selection selection;
  for (const std::string& name :
       selector.names.empty() ? std::vector<std::string>(1) : selector.names) {
    const std::vector<std::size_t> candidates = FindCandidates(deleted, selector, name);
    if (!name.empty()) AddNamed(deleted.objects, candidates, name, selection);
    const std::vector<Incident> incidents = selector.spans_incidents()
                                                ? std::vector<Incident>()
                                                : GroupIntoIncidents(deleted.objects, candidates);
    if (incidents.empty()) {
      if (!selector.empty()) selection.chosen.insert(candidates.begin(), candidates.end());
      continue;
    }
    // Nothing separates accidents from deliberate deletions before the WAL, so they must be asked for.
    selection.newest_incident = deleted.objects[incidents.front().front()].row.incident;
    if (selection.newest_incident != 0 || !selector.empty())
      selection.chosen.insert(incidents.front().begin(), incidents.front().end());
    const auto is_named_container = [&](std::size_t i) {
      const DeletedObject& it = deleted.objects[i];
      return (it.Is(kNamespaces) || it.Is(kDefinitions)) && !it.exists() && it.row.place == name;
    };
    for (const Incident& incident : incidents) {
      auto& into =
          std::ranges::any_of(incident, is_named_container) ? selection.chosen : selection.earlier;
      into.insert(incident.begin(), incident.end());
    }
  }
  AddState(deleted, selection.chosen);
  std::erase_if(selection.earlier, [&](std::size_t i) { return selection.chosen.contains(i); });
  return selection;
}

Result<std::pair<std::int64_t, std::int64_t>> ParseTimeOption(const std::string& text,
                                                              std::int64_t now) {
  std::uint32_t count = 0;
  const auto [unit, error] = std::from_chars(text.data(), text.data() + text.size(), count);
  for (const auto& [name, seconds] : kDurationUnits) {
    if (error == std::errc() && unit == name)
      return std::pair(now - count * seconds, now - count * seconds);
  }
  const bool is_utc = text.ends_with('Z');
  const std::string digits = text.substr(0, text.size() - (is_utc ? 1 : 0));
  for (const TimeFormat& format : kTimeFormats) {
    const std::time_t today = now;
    std::tm parts{};
    if ((is_utc ? ::gmtime_r(&today, &parts) : ::localtime_r(&today, &parts)) == nullptr) break;
    parts.tm_hour = parts.tm_min = parts.tm_sec = 0;
    parts.tm_isdst = -1;
    const char* const rest = ::strptime(digits.c_str(), format.pattern, &parts);
    if (rest == nullptr || *rest != '\0') continue;
    std::int64_t time = is_utc ? ::timegm(&parts) : std::mktime(&parts);
    // Shortly after midnight, "23:50" means yesterday.
    if (!text.contains('-') && time > now + kDaySeconds / 24) time -= kDaySeconds;
    return std::pair(time, time + format.seconds - 1);
  }
  return Fail(ErrorKind::kUsage, "bad-time", fmt::format("{} is not a valid time", Printable(text)),
              "use a duration such as 10m, a time such as 14:05, or 2026-12-26T14:05:30Z");
}

}  // namespace rescue::undelete
