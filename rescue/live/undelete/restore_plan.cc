#include "rescue/live/undelete/restore_plan.h"

#include "rescue/live/undelete/creation.h"
#include "rescue/live/undelete/helm.h"
#include "rescue/live/undelete/kubectl_commands.h"
#include "rescue/live/undelete/live_objects.h"

namespace rescue::undelete {
namespace {

using kubernetes::TextAt;
using nlohmann::json;

class Planner {
 public:
  Planner(const DeletedObjects& deleted, const RestoreRequest& request)
      : deleted_(deleted), request_(request), selection_(Select(deleted, request.selector)) {}

  Result<RestorePlan> Run();

 private:
  bool IsChosen(const DeletedObject& object) const {
    return selection_.chosen.contains(deleted_.IndexOf(object));
  }
  bool IsNamed(const DeletedObject& object) const {
    return selection_.named.contains(deleted_.IndexOf(object));
  }
  bool IsLeftOut(const DeletedObject& object) const {
    return object.omission != nullptr && !IsNamed(object);
  }
  bool CanBeRestored(const DeletedObject& object) const {
    const ObjectState state = object.row.state;
    return !object.exists() && !IsLeftOut(object) &&
           (state == ObjectState::kLast || (request_.older && state == ObjectState::kOlder));
  }
  void Note(std::string text) {
    if (noted_.insert(text).second) plan_.missing.notes.push_back(std::move(text));
  }

  void List(const DeletedObject& object);
  void AddReplacement(const DeletedObject& object);
  void NoteEarlierIncidents();
  void NoteBlockers(const DeletedObject& container);
  std::set<const DeletedObject*> OwnersAbove(const DeletedObject& object) const;
  void ListLeases();
  const DeletedObject* WaitsFor(const DeletedObject& object) const;
  bool IsReady(const DeletedObject& object, const json& value);
  std::optional<std::string> UidOf(const DeletedObject& owned,
                                   const kubernetes::OwnerReference& owner) const;
  Status AddDocuments();
  void AddRawRestore(const DeletedObject& object);
  void AddFollowUps(const DeletedObject& object, const json& value);
  void AddVolumeRelease(const DeletedObject& claim);
  void AddAdoption(const DeletedObject& object, const json& value);

  const DeletedObjects& deleted_;
  const RestoreRequest& request_;
  const Selection selection_;
  RestorePlan plan_;
  std::vector<const DeletedObject*> lost_state_;       // chosen, but it cannot be restored
  std::set<const DeletedObject*> ready_;               // created by this run's documents
  const DeletedObject* pending_definition_ = nullptr;  // a CRD that this run creates
  std::set<std::string> noted_;
};

void Planner::List(const DeletedObject& object) {
  Missing& missing = plan_.missing;
  if (IsLeftOut(object)) {
    if (!object.exists()) missing.left_out.push_back({object.row.Title(), object.omission});
    return;
  }
  switch (object.presence) {
    case Presence::kGone:
      return missing.objects.push_back(object.row);
    case Presence::kTerminating:
      return missing.terminating.push_back(object.row);
    case Presence::kRecreated:
      if (object.row.is_from_copy) AddReplacement(object);
      return missing.recreated.push_back(object.row);
    case Presence::kUninstalled:
    case Presence::kRestored:
      return;
  }
}

void Planner::AddReplacement(const DeletedObject& object) {
  if (object.row.state == ObjectState::kClosed) return;
  plan_.replacements.push_back(fmt::format("{} {} --kind {} --at {} | kubectl replace -f -",
                                           request_.command, ShellWord(object.row.place),
                                           ShellWord(object.name.resource), kVersionOfCopy));
}

void Planner::ListLeases() {
  for (const std::string& key : deleted_.leases()) {
    const std::string place = key.substr(deleted_.KeyOf(key, kLeasePath).size());
    if (request_.selector.empty() ||
        compat::Contains(request_.selector.names, place.substr(0, place.find('/')))) {
      plan_.missing.left_out.push_back({"lease " + Printable(place, 400), &kubernetes::kRecreated});
    }
  }
}

void Planner::NoteEarlierIncidents() {
  std::vector<std::string> titles;
  for (const std::size_t index : selection_.earlier) {
    const DeletedObject& object = deleted_.objects[index];
    if (!object.exists() && !IsLeftOut(object)) titles.push_back(object.row.Title());
  }
  if (titles.empty() || deleted_.source().diverged != nullptr) return;
  Note(request_.selector.empty()
           ? "earlier deletions may have been deliberate: select them by name, or with --incident "
             "NUMBER"
           : fmt::format("these objects were not selected, because they were deleted earlier and "
                         "perhaps deliberately: {}; --all includes them",
                         DescribeFields(titles)));
}

void Planner::NoteBlockers(const DeletedObject& container) {
  std::vector<std::string> blockers;
  for (const DeletedObject& object : deleted_.objects) {
    const bool is_inside = container.Is(kNamespaces) ? object.name.space == container.name.name
                                                     : object.name.resource == container.name.name;
    if (!is_inside || object.presence != Presence::kTerminating) continue;
    blockers.push_back(object.row.Title() +
                       (object.row.detail.empty() ? "" : " (" + object.row.detail + ")"));
  }
  const std::string cause = blockers.empty() ? container.row.detail : DescribeFields(blockers);
  Note(fmt::format("{} is still terminating{}{}; nothing can be restored into it until it is gone",
                   container.row.Title(), cause.empty() ? "" : " and waits for: ", cause));
}

// Returns the deleted owners of an object, their owners, and so on.
std::set<const DeletedObject*> Planner::OwnersAbove(const DeletedObject& object) const {
  std::set<const DeletedObject*> owners;
  for (std::vector<const DeletedObject*> next = {&object}; !next.empty();) {
    const DeletedObject* const owned = next.back();
    next.pop_back();
    for (const kubernetes::OwnerReference& reference : owned->owners) {
      const DeletedObject* const owner = deleted_.OwnerOf(*owned, reference);
      if (owner != nullptr && owners.insert(owner).second) next.push_back(owner);
    }
  }
  return owners;
}

// Returns what must be restored first, or null. A namespace may be earlier in the same stream. A CRD
// may not, because kubectl looks up all kinds before it creates anything.
const DeletedObject* Planner::WaitsFor(const DeletedObject& object) const {
  const auto is_unusable = [](const DeletedObject* it) {
    return it != nullptr && (!it->exists() || it->presence == Presence::kTerminating);
  };
  const DeletedObject* const space = deleted_.Lookup(kNamespaces, "", object.name.space);
  if (is_unusable(space) && !(IsChosen(*space) && CanBeRestored(*space))) return space;
  const DeletedObject* const definition = deleted_.Lookup(kDefinitions, "", object.name.resource);
  if (is_unusable(definition)) return definition;
  // An operator must not see its resource before those that the resource owns.
  if (object.is_custom && pending_definition_ != nullptr) return pending_definition_;
  if (object.precedes_owners() || OwnersAbove(object).contains(&object)) return nullptr;
  for (const kubernetes::OwnerReference& reference : object.owners) {
    const DeletedObject* const owner = deleted_.OwnerOf(object, reference);
    if (is_unusable(owner) && (owner->exists() || CanBeRestored(*owner))) return owner;
  }
  return nullptr;
}

// Returns whether an object can be created now. If not, it records the reason.
bool Planner::IsReady(const DeletedObject& object, const json& value) {
  if (const DeletedObject* const needed = WaitsFor(object)) {
    const std::string title = needed->row.Title();
    if (needed->exists()) {
      NoteBlockers(*needed);
    } else if (!CanBeRestored(*needed)) {
      Note(fmt::format(
          "some selected objects depend on {}, which cannot be restored: create it yourself",
          title));
    } else if (IsChosen(*needed)) {
      plan_.waiting.push_back(fmt::format("{} needs {} first", object.row.Title(), title));
    } else {
      Note(fmt::format("some selected objects depend on {}, which you must select too", title));
    }
    return false;
  }
  const auto state = std::ranges::find_if(lost_state_, [&](const DeletedObject* it) {
    return kubernetes::WouldReplace(value, it->name);
  });
  if (state == lost_state_.end() || IsNamed(object)) return true;
  Note(fmt::format(
      "{} is held back, because its controller might replace {} with a new one: restore that "
      "dependency first, or select the held-back object with --kind {}",
      object.row.Title(), (*state)->row.Title(), ShellWord(object.name.resource)));
  return false;
}

std::optional<std::string> Planner::UidOf(const DeletedObject& owned,
                                          const kubernetes::OwnerReference& owner) const {
  const DeletedObject* const found = deleted_.OwnerOf(owned, owner);
  if (found == nullptr) return owner.uid;
  const auto current = deleted_.LoadCurrent(found->row.key);
  if (!current || found->presence == Presence::kTerminating) return std::nullopt;
  return TextAt(*current, "metadata.uid");
}

Status Planner::AddDocuments() {
  std::vector<std::tuple<int, const DeletedObject*, json>> ranked;
  LiveObjects live(deleted_);
  for (const DeletedObject* const object : ready_) {
    ASSIGN_OR_RETURN(json value, deleted_.Load(*object));
    kubernetes::MakeNew(value, [&](const auto& owner) { return UidOf(*object, owner); });
    live.Require(object->row.key, value);
    ranked.emplace_back(kubernetes::RankOf(value, OwnersAbove(*object).size()), object,
                        std::move(value));
  }
  RETURN_IF_ERROR(live.Read());
  std::ranges::stable_sort(ranked, {}, [](const auto& it) { return std::get<int>(it); });
  for (auto& [rank, object, value] : ranked) {
    if (const Status converted = live.Convert(object->row.key, value); !converted) {
      Note(fmt::format("{}: {}", object->row.Title(), converted.error().message));
      AddRawRestore(*object);
      continue;
    }
    // A claim that outlived its volume is Lost until the volume refers to it by uid. With the uid of
    // a deleted claim, the volume would be released, and perhaps deleted, at once.
    const std::string claim_uid =
        object->Is(kVolumes) ? live.ClaimUidOf(object->row.key, value) : "";
    if (!claim_uid.empty()) value["spec"]["claimRef"]["uid"] = claim_uid;
    const DeletedObject* const volume = deleted_.Lookup(kVolumes, "", object->volume);
    if (volume != nullptr && IsLeftOut(*volume)) value["spec"].erase("volumeName");
    ASSIGN_OR_RETURN(plan_.documents.emplace_back(), ToDocument(value, object->row.key));
  }
  return {};
}

// The API server can read its own stored bytes, even where this program cannot.
void Planner::AddRawRestore(const DeletedObject& object) {
  const std::string key = ShellWord(object.row.key);
  if (!CanBeArgument(object.row.key)) return;
  const bool is_earlier = object.needs_revision && object.row.revision != 0;
  plan_.missing.then.push_back(fmt::format(
      "{} --prefix {}{} --value | {} put {}", request_.command, key,
      is_earlier ? fmt::format(" --at {}", object.row.revision) : "", request_.etcdctl, key));
  Note("`etcdctl put` writes the stored bytes back, and bypasses admission control and quotas");
}

void Planner::AddVolumeRelease(const DeletedObject& claim) {
  const DeletedObject* const volume = deleted_.Lookup(kVolumes, "", claim.volume);
  if (volume != nullptr && IsLeftOut(*volume)) {
    return Note(fmt::format(
        "volume {} was deleted together with its data (reclaimPolicy Delete), so PVC {} gets a "
        "new, empty volume. If the underlying storage still exists, first select the volume by "
        "name and restore it",
        Printable(claim.volume), Printable(claim.row.place)));
  }
  if (volume != nullptr && !volume->exists()) return;  // it is restored without the old uid
  const auto current = deleted_.LoadCurrent(claim.row.key);
  if (current && TextAt(*current, "spec.volumeName") != claim.volume) {
    return Note(fmt::format("PVC {} no longer uses volume {}, which has its old data",
                            Printable(claim.row.place), Printable(claim.volume)));
  }
  std::string stale_uid = claim.uid;
  if (const auto stored = deleted_.LoadCurrent(
          deleted_.KeyOf(claim.row.key, fmt::format("{}/{}", kVolumes, claim.volume)))) {
    if (TextAt(*stored, "spec.claimRef.namespace") != claim.name.space ||
        TextAt(*stored, "spec.claimRef.name") != claim.name.name) {
      return;
    }
    stale_uid = TextAt(*stored, "spec.claimRef.uid");
  } else if (current &&
             !kubernetes::AnnotationOf(*current, "pv.kubernetes.io/bind-completed").empty()) {
    return;
  }
  if (stale_uid.empty() || (current && stale_uid == TextAt(*current, "metadata.uid"))) return;
  plan_.missing.then.push_back(ReleaseVolumeCommand(claim.volume, stale_uid));
}

// Adds the references to restored owners, which the object's document could not have.
void Planner::AddAdoption(const DeletedObject& object, const json& value) {
  const auto current = deleted_.LoadCurrent(object.row.key);
  const auto references = kubernetes::ListAt(value, "metadata.ownerReferences");
  std::vector<NewOwner> owners;
  bool lacks_owner = false;
  for (std::size_t i = 0; i < references.size(); ++i) {
    if (!references[i].is_object() || object.owners[i].name.empty()) continue;
    const DeletedObject* const owner = deleted_.OwnerOf(object, object.owners[i]);
    if (ready_.contains(owner)) {
      owners.push_back({references[i], owner->name});
      lacks_owner = true;
    } else if (const auto uid = UidOf(object, object.owners[i])) {
      owners.push_back({references[i]});
      owners.back().reference["uid"] = *uid;
      lacks_owner = lacks_owner || (current && owner != nullptr && owner->omission == nullptr &&
                                    kubernetes::OwnersOf(*current).empty());
    }
  }
  if (lacks_owner) plan_.missing.then.push_back(AdoptCommand(object.name, owners));
}

void Planner::AddFollowUps(const DeletedObject& object, const json& value) {
  const bool is_ready = ready_.contains(&object);
  const bool is_recreated = object.presence == Presence::kRecreated;
  const std::string versions =
      fmt::format("{} {} --kind {} --older", request_.command, ShellWord(object.row.place),
                  ShellWord(object.name.resource));
  if (is_ready) {
    if (const std::string_view warning = kubernetes::WarningFor(value); !warning.empty())
      Note(std::string(warning));
    if (object.had_other_content) {
      Note(fmt::format(
          "{} was deleted more than once, with different content; to compare them, run: {}",
          object.row.Title(), versions));
    }
    if (kubernetes::IsUninstalledRelease(value)) {
      Note(
          fmt::format("Helm release {0} was found only in the state \"uninstalling\": run `helm "
                      "rollback {0} {1} -n {2}` afterwards",
                      ShellWord(object.release), ShellWord(kubernetes::LabelOf(value, "version")),
                      ShellWord(object.name.space)));
    }
  }
  const json settings = kubernetes::AddedSettings(value);
  if (!settings.empty() && (is_ready || is_recreated)) {
    plan_.missing.then.push_back(MergePatchCommand(object.name, settings));
    Note(fmt::format(
        "a controller may recreate {} without the settings that were added to it; the printed "
        "`kubectl patch` restores them{}",
        object.row.Title(),
        object.Is("serviceaccounts") ? ", but only for pods that are created afterwards" : ""));
  } else if ((is_recreated && !object.row.is_from_copy) ||
             object.presence == Presence::kUninstalled) {
    Note(fmt::format("{} {}; to get the object's old content back, run: {}", object.row.Title(),
                     is_recreated ? "was recreated" : "marks its Helm release as uninstalled",
                     versions));
  }
  const bool is_in_place = is_ready || object.presence == Presence::kRestored;
  if (!object.volume.empty() && (is_in_place || is_recreated)) AddVolumeRelease(object);
  if (is_in_place && !object.owners.empty()) AddAdoption(object, value);
}

Result<RestorePlan> Planner::Run() {
  const bool lists_all = request_.selector.empty();
  plan_.missing.scope = deleted_.DescribeScope();
  plan_.missing.scope.is_selection = !lists_all;
  plan_.incident = selection_.newest_incident;
  plan_.matches_nothing = !lists_all && selection_.chosen.empty();
  std::vector<const DeletedObject*> chosen;
  for (const DeletedObject& object : deleted_.objects) {
    if (lists_all || IsChosen(object)) List(object);
    if (!IsChosen(object) || IsLeftOut(object)) continue;
    chosen.push_back(&object);
    if (object.Is(kDefinitions) && CanBeRestored(object)) pending_definition_ = &object;
    if (object.exists() || CanBeRestored(object)) continue;
    if (kubernetes::HoldsState(object.name)) lost_state_.push_back(&object);
    if (object.can_be_put) AddRawRestore(object);
  }
  for (const DeletedObject* const object : chosen) {
    if (object->presence == Presence::kTerminating && object->Is(kNamespaces))
      NoteBlockers(*object);
    if (!CanBeRestored(*object)) continue;
    ASSIGN_OR_RETURN(const json value, deleted_.Load(*object));
    if (IsReady(*object, value)) ready_.insert(object);
  }
  plan_.creatable = ready_.size();
  if (request_.with_documents) RETURN_IF_ERROR(AddDocuments());
  for (const DeletedObject* const object : chosen) {
    if (const auto value = deleted_.Load(*object)) AddFollowUps(*object, *value);
  }
  ListLeases();
  NoteEarlierIncidents();
  FinishListing(plan_.missing, deleted_.values(), plan_.missing.scope.prefix);
  return std::move(plan_);
}

}  // namespace

Result<RestorePlan> PlanRestore(const DeletedObjects& deleted, const RestoreRequest& request) {
  return Planner(deleted, request).Run();
}

Result<Document> ToDocument(const json& object, std::string_view key) {
  try {
    return Document{TextAt(object, "kind"), object.dump()};
  } catch (const json::exception&) {
    return Fail(
        ErrorKind::kDataDamaged, "object-damaged",
        fmt::format("cannot read {}: it contains text that is not valid UTF-8", Printable(key)));
  }
}

}  // namespace rescue::undelete
