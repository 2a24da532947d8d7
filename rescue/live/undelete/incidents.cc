#include "rescue/live/undelete/incidents.h"

#include <numeric>
#include <ranges>

#include "rescue/live/undelete/helm.h"

namespace rescue::undelete {
namespace {

constexpr std::int64_t kPauseSeconds = 15;
constexpr std::int64_t kBurstReachSeconds = 30;
// kubectl waits for one deletion before it begins the next, but finalizers may also hang for days.
constexpr std::int64_t kMaxAwaitedSeconds = 60;

bool IsSignificant(const DeletedObject& object) {
  return object.omission == nullptr && object.presence != Presence::kUninstalled;
}

bool BeganBefore(const DeletedObject* first, const DeletedObject& second) {
  return first != nullptr && first->began && second.began &&
         first->began->entry < second.began->entry;
}

bool BeganDuring(const DeletedObject* outer, const DeletedObject& inner) {
  return BeganBefore(outer, inner) &&
         (outer->presence == Presence::kTerminating || inner.began->entry <= outer->ended->entry);
}

bool BeganDuringOrJustAfter(const DeletedObject* outer, const DeletedObject& inner) {
  return BeganBefore(outer, inner) && !AreApart(*outer->ended, *inner.began);
}

void AddCause(DeletedObjects& deleted, DeletedObject& object, const DeletedObject& cause) {
  object.causes.push_back(deleted.IndexOf(cause));
  object.related.push_back(deleted.IndexOf(cause));
}

void LinkToContainers(DeletedObjects& deleted, DeletedObject& object) {
  const auto title = [](const DeletedObject& it) { return it.row.kind + " " + it.name.name; };
  if (object.Is(kNamespaces) || object.Is(kDefinitions)) object.row.with = title(object);
  for (const DeletedObject* const container :
       {deleted.Lookup(kNamespaces, "", object.name.space),
        deleted.Lookup(kDefinitions, "", object.name.resource)}) {
    const bool is_cause = BeganDuring(container, object);
    const bool are_before_wal = container != nullptr && !container->began && !object.began;
    if (is_cause) AddCause(deleted, object, *container);
    if ((is_cause || are_before_wal) && object.row.with.empty())
      object.row.with = title(*container);
  }
}

void LinkToOwners(DeletedObjects& deleted, DeletedObject& object) {
  for (const kubernetes::OwnerReference& reference : object.owners) {
    const DeletedObject* const owner = deleted.OwnerOf(object, reference);
    if (owner == nullptr) continue;
    const bool is_same_life = !owner->uid.empty() && owner->uid == reference.uid;
    if (is_same_life ? BeganBefore(owner, object) : BeganDuringOrJustAfter(owner, object)) {
      AddCause(deleted, object, *owner);
    } else {
      object.related.push_back(deleted.IndexOf(*owner));
    }
  }
}

// A provisioner may need minutes to delete the volume of a deleted claim.
void LinkVolume(DeletedObjects& deleted, const DeletedObject& claim) {
  const DeletedObject* const found = deleted.Lookup(kVolumes, "", claim.volume);
  if (found == nullptr) return;
  DeletedObject& volume = deleted.objects[deleted.IndexOf(*found)];
  if (volume.omission == &kubernetes::kStorageDeleted && BeganBefore(&claim, volume)) {
    AddCause(deleted, volume, claim);
  }
}

// An uninstall lasts from the change of the release record's status to the deletion of that record.
void LinkToReleases(DeletedObjects& deleted) {
  std::multimap<std::string_view, const DeletedObject*> records;
  for (const DeletedObject& object : deleted.objects) {
    if (kubernetes::IsReleaseRecordName(object.name.name) && !object.release.empty() &&
        object.omission == nullptr) {
      records.emplace(object.release, &object);
    }
  }
  for (DeletedObject& object : deleted.objects) {
    bool went_with_release = !object.causes.empty();
    const auto [first, last] = records.equal_range(object.release);
    for (const auto& [release, record] : std::ranges::subrange(first, last)) {
      if (!object.name.space.empty() && object.name.space != record->name.space) continue;
      if (BeganDuringOrJustAfter(record, object)) AddCause(deleted, object, *record);
      const bool are_in_wal = object.began && record->began;
      went_with_release =
          went_with_release || (are_in_wal ? !AreApart(*object.ended, *record->began) &&
                                                 !AreApart(*record->ended, *object.began)
                                           : !object.began && !record->began);
    }
    if (went_with_release && object.omission != nullptr &&
        object.omission->unless == kubernetes::Omission::Unless::kReleaseRestored) {
      object.omission = nullptr;
    }
  }
}

void InheritOmissions(DeletedObjects& deleted) {
  for (bool changed = true; std::exchange(changed, false);) {
    for (DeletedObject& object : deleted.objects) {
      if (object.omission != nullptr || kubernetes::HoldsState(object.name)) continue;
      // Without its value, the Endpoints of a Service are assumed to be that Service's own.
      if (object.Is("endpoints") && object.row.state == ObjectState::kAbsent &&
          deleted.Lookup("services", object.name.space, object.name.name) != nullptr) {
        object.omission = &kubernetes::kRecreated;
      }
      for (const kubernetes::OwnerReference& reference : object.owners) {
        const DeletedObject* const owner = deleted.OwnerOf(object, reference);
        if (owner == nullptr || owner->omission == nullptr) continue;
        object.omission = &kubernetes::kOwnerLeftOut;
        changed = true;
      }
    }
  }
}

// Returns the deletion that started the chain of causes. A cause always began earlier, so it ends.
std::size_t RootOf(std::span<const DeletedObject> objects, std::size_t index) {
  std::size_t root = index;
  while (!objects[index].causes.empty()) {
    index = objects[index].causes.front();
    if (objects[index].omission == nullptr) root = index;
  }
  return root;
}

struct Burst {
  Moment start;
  Moment end;
  std::vector<std::size_t> roots;
};

// Returns the bursts in the order in which they began.
std::vector<Burst> FindBursts(std::span<const DeletedObject> objects,
                              std::vector<std::size_t> roots) {
  std::ranges::stable_sort(roots, {}, [&](std::size_t root) { return objects[root].began->entry; });
  std::vector<Burst> bursts;
  std::map<std::string_view, std::size_t> newest;  // by namespace
  for (const std::size_t root : roots) {
    const DeletedObject& object = objects[root];
    const std::string_view space = object.Is(kNamespaces) ? object.name.name : object.name.space;
    const auto [place, is_first] = newest.try_emplace(space, 0);
    if (is_first || AreApart(bursts[place->second].end, *object.began)) {
      place->second = bursts.size();
      bursts.push_back({*object.began, *object.began, {}});
    }
    Burst& burst = bursts[place->second];
    const bool was_awaited = object.ended->earliest - object.began->latest <= kMaxAwaitedSeconds;
    const Moment& end = was_awaited ? *object.ended : *object.began;
    if (end.entry > burst.end.entry) burst.end = end;
    burst.roots.push_back(root);
  }
  return bursts;
}

// Each burst of the result is one incident.
std::vector<Burst> MergeBursts(std::vector<Burst> bursts) {
  std::vector<Burst> merged;
  std::int64_t reach = 0;
  for (Burst& burst : bursts) {
    const std::int64_t own_reach =
        std::min(burst.end.latest, burst.start.latest + kBurstReachSeconds);
    if (merged.empty() || burst.start.earliest - reach > kPauseSeconds) {
      merged.push_back(std::move(burst));
      reach = own_reach;
      continue;
    }
    Burst& incident = merged.back();
    incident.roots.insert(incident.roots.end(), burst.roots.begin(), burst.roots.end());
    if (burst.end.entry > incident.end.entry) incident.end = burst.end;
    reach = std::max(reach, own_reach);
  }
  return merged;
}

}  // namespace

bool AreApart(const Moment& earlier, const Moment& later) {
  return later.earliest - earlier.latest > kPauseSeconds;
}

std::vector<Incident> GroupIntoIncidents(std::span<const DeletedObject> objects,
                                         std::span<const std::size_t> subset) {
  std::set<std::size_t> roots;
  for (const std::size_t index : subset) {
    if (objects[index].began && IsSignificant(objects[index])) roots.insert(RootOf(objects, index));
  }
  const std::vector<Burst> bursts = MergeBursts(FindBursts(objects, {roots.begin(), roots.end()}));
  std::map<std::size_t, std::size_t> burst_of;  // by root
  for (std::size_t i = 0; i < bursts.size(); ++i) {
    for (const std::size_t root : bursts[i].roots) burst_of[root] = i;
  }
  std::vector<Incident> incidents(bursts.size());
  Incident before_wal;
  for (const std::size_t index : subset) {
    const std::optional<Moment>& began = objects[index].began;
    if (!began) {
      before_wal.push_back(index);
    } else if (const auto found = burst_of.find(RootOf(objects, index)); found != burst_of.end()) {
      incidents[found->second].push_back(index);
    } else {
      const auto later = std::ranges::partition_point(bursts, [&](const Burst& burst) {
        return burst.start.entry <= began->entry || !AreApart(*began, burst.start);
      });
      if (later != bursts.begin() && !AreApart((later - 1)->end, *began)) {
        incidents[static_cast<std::size_t>(later - bursts.begin()) - 1].push_back(index);
      }
    }
  }
  std::ranges::reverse(incidents);
  if (std::ranges::any_of(before_wal, [&](std::size_t it) { return IsSignificant(objects[it]); })) {
    incidents.push_back(std::move(before_wal));
  }
  return incidents;
}

void LinkObjects(DeletedObjects& deleted) {
  for (DeletedObject& object : deleted.objects) {
    LinkToContainers(deleted, object);
    LinkToOwners(deleted, object);
  }
  LinkToReleases(deleted);
  for (const DeletedObject& object : deleted.objects) {
    if (!object.volume.empty()) LinkVolume(deleted, object);
  }
  InheritOmissions(deleted);
  std::vector<std::size_t> all(deleted.objects.size());
  std::iota(all.begin(), all.end(), 0);
  for (const Incident& incident : GroupIntoIncidents(deleted.objects, all)) {
    std::optional<std::uint32_t> first;
    for (const std::size_t index : incident) {
      const DeletedObject& object = deleted.objects[index];
      if (!object.began || !IsSignificant(object)) continue;
      first = std::min(first.value_or(object.began->entry), object.began->entry);
    }
    if (!first) continue;
    for (const std::size_t index : incident) {
      deleted.objects[index].row.incident = deleted.values().IndexOf(*first);
    }
  }
}

}  // namespace rescue::undelete
