#include "rescue/undelete/deleted_objects.h"

#include "rescue/base/text_encoding.h"
#include "rescue/kubernetes/creation.h"
#include "rescue/kubernetes/key.h"
#include "rescue/kubernetes/object.h"
#include "rescue/undelete/deleted_values.h"
#include "rescue/undelete/encryption_config.h"

namespace rescue::undelete {
namespace {

using kubernetes::TextAt;
using nlohmann::json;

constexpr std::string_view kDefinitions = "customresourcedefinitions.apiextensions.k8s.io";

// One that is gone, or was.
struct Lost {
  const DeletedKey* key = nullptr;
  kubernetes::ObjectKey name;
  bool is_back = false;
  std::optional<PastValue> value;  // the best one that the log has
  std::uint32_t ending = 0;        // the entry from which on it was being deleted
  bool is_understood = false;
  // Of the value, once it is found.
  std::vector<kubernetes::OwnerReference> owners;
  std::string uid;     // that it had before it was deleted
  std::string volume;  // of a claim
  bool is_volume_gone = false;
  std::string_view stays_lost;
  bool is_made_again = false;
  MissingObject said;

  bool CanComeBack(bool older) const {
    return !is_back && !is_made_again &&
           (said.state == ObjectState::kLast || (older && said.state == ObjectState::kOlder));
  }
};

class MissingFinder {
 public:
  MissingFinder(const datadir::Target& target, const MissingRequest& request)
      : target_(target), request_(request) {}

  Result<FoundMissing> Run(bool documents);

 private:
  Lost& Add(const DeletedKey& key);
  Result<json> Load(const Lost& lost);
  void ChooseValue(Lost& lost);
  void Understand(Lost& lost, const Result<json>& object);
  void Judge(Lost& lost);
  Status SearchElsewhere();
  void FindMadeAgain();
  Lost* Find(std::string_view kind, std::string_view space, std::string_view name);
  Lost* ContainerOf(const Lost& lost);
  bool IsChosen(const Lost& lost);
  const Lost* WaitsFor(const Lost& lost);
  std::optional<std::string> UidOf(const Lost& owned, const kubernetes::OwnerReference& owner);
  Status AddDocuments(std::span<Lost* const> chosen, FoundMissing& found);
  void AddClaims(std::span<Lost* const> chosen, FoundMissing& found);

  const datadir::Target& target_;
  const MissingRequest& request_;
  kubernetes::StorageKeys keys_;
  std::unique_ptr<LostValues> values_;
  KeyCopies copies_;
  std::vector<DeletedKey> older_keys_;  // that the log no longer has
  std::vector<Lost> lost_;
  std::map<std::string, std::size_t, std::less<>> places_;  // in lost_, by kind and place
};

// As kubectl's users know it.
std::string ShortKind(const std::string& kind) {
  return kind == "customresourcedefinition" ? "crd" : kind;
}

std::string PlaceOf(std::string_view kind, std::string_view space, std::string_view name) {
  return fmt::format("{} {}/{}", kind, space, name);
}

Lost& MissingFinder::Add(const DeletedKey& key) {
  Lost& lost = lost_.emplace_back();
  lost.key = &key;
  lost.name = *kubernetes::ParseKey(key.key);
  lost.is_back = key.now.has_value();
  return lost;
}

// Of what is there again, as it is now.
Result<json> MissingFinder::Load(const Lost& lost) {
  Bytes stored;
  if (lost.value) {
    ASSIGN_OR_RETURN(stored, values_->Read(*lost.value));
  } else {
    stored = copies_[lost.key->key].value;
  }
  ASSIGN_OR_RETURN(const Bytes plain, keys_.Open(lost.key->key, stored));
  return kubernetes::DecodeObject(plain);
}

// Which value it had: the last one from before somebody asked for its deletion; else the first one
// after it, which has most of what is taken away then.
void MissingFinder::ChooseValue(Lost& lost) {
  lost.ending = lost.key->deleted;
  for (std::size_t i = lost.key->values.size(); i-- > 0;) {
    const PastValue& value = lost.key->values[i];
    if (value.entry == PastValue::kElsewhere) {
      if (!lost.is_back) copies_[lost.key->key].wanted = value.revision;
      return;
    }
    lost.value = value;
    const auto object = Load(lost);
    if (object) lost.uid = TextAt(*object, "metadata.uid");
    if (!object || !kubernetes::IsEnding(*object)) return Understand(lost, object);
    lost.ending = value.entry;
  }
  if (!lost.value && !lost.is_back) copies_[lost.key->key];
}

// Takes what the others need to know of it.
void MissingFinder::Understand(Lost& lost, const Result<json>& object) {
  MissingObject& said = lost.said;
  lost.is_understood = true;
  if (!object) {
    said.state = ObjectState::kClosed;
    said.problem = object.error().message;
    said.mend = object.error().hint;
    return;
  }
  lost.name.kind = LowerCase(TextAt(*object, "kind"));
  lost.is_made_again = kubernetes::IsMadeAgain(*object);
  lost.owners = kubernetes::OwnersOf(*object);
  if (lost.name.kind == "persistentvolumeclaim") lost.volume = TextAt(*object, "spec.volumeName");
  lost.is_volume_gone = lost.name.kind == "persistentvolume" &&
                        TextAt(*object, "spec.persistentVolumeReclaimPolicy") == "Delete" &&
                        !TextAt(*object, "spec.claimRef.name").empty();
  lost.is_made_again = lost.is_made_again || lost.is_volume_gone;
  lost.stays_lost = kubernetes::WhatStaysLost(*object);
  if (!lost.is_back) lost.uid = TextAt(*object, "metadata.uid");
  said.state = ObjectState::kLast;
  if (lost.value) return;
  const KeyCopy& copy = copies_[lost.key->key];
  if (copy.is_last) return;
  said.state = ObjectState::kOlder;
  said.written_at = kubernetes::LastWrite(*object);
}

// What its value, or the lack of one, means, once it was looked for everywhere.
void MissingFinder::Judge(Lost& lost) {
  if (lost.is_back) lost.value = lost.key->now;
  const auto copy = copies_.find(lost.key->key);
  const bool has_copy = copy != copies_.end() && copy->second.found != 0;
  if (has_copy && copy->second.is_last) lost.value.reset();
  if (!lost.value && !has_copy) {
    lost.is_made_again = kubernetes::IsKindMadeAgain(lost.name.kind);
  } else if (!lost.is_understood || lost.is_back) {
    Understand(lost, Load(lost));
  }
  MissingObject& said = lost.said;
  said.kind = ShortKind(lost.name.kind);
  said.place = lost.name.Place();
  said.key = lost.key->key;
  said.deleted_at = lost.key->deleted_at;
  if (!lost.key->values.empty()) said.revision = lost.key->values.back().revision;
}

Status MissingFinder::SearchElsewhere() {
  RETURN_IF_ERROR(values_->Search(request_.backup, copies_));
  for (const auto& [key, copy] : copies_) {
    if (values_->DeletionOf(key) != nullptr) continue;
    older_keys_.push_back({.key = key, .values = {{copy.found}}, .now = {}});
  }
  for (const DeletedKey& key : older_keys_) Add(key);
  return {};
}

Lost* MissingFinder::Find(std::string_view kind, std::string_view space, std::string_view name) {
  auto found = places_.find(PlaceOf(kind, space, name));
  if (found == places_.end()) found = places_.find(PlaceOf(kind, "", name));
  return found == places_.end() ? nullptr : &lost_[found->second];
}

// The namespace or definition with which it was deleted; what was deleted before that was meant to.
Lost* MissingFinder::ContainerOf(const Lost& lost) {
  Lost* const definition = Find("customresourcedefinition", "", lost.name.resource);
  Lost* const space = lost.name.space.empty() ? nullptr : Find("namespace", "", lost.name.space);
  if (lost.name.kind == "namespace") return Find("namespace", "", lost.name.name);
  if (lost.name.resource == kDefinitions) {
    return Find("customresourcedefinition", "", lost.name.name);
  }
  for (Lost* const container : {space, definition}) {
    if (container != nullptr && lost.key->deleted >= container->ending) return container;
  }
  return nullptr;
}

bool MissingFinder::IsChosen(const Lost& lost) {
  if (request_.names.empty()) return true;
  const Lost* const container = ContainerOf(lost);
  const Lost* const definition = Find("customresourcedefinition", "", lost.name.resource);
  return std::ranges::any_of(request_.names, [&](const std::string& name) {
    if (name == lost.name.Place()) return true;
    if (container != nullptr && name == container->name.name) return true;
    if (definition != nullptr && name == definition->name.name) {
      return lost.key->deleted >= definition->ending;
    }
    return name == lost.name.space && Find("namespace", "", name) == nullptr;
  });
}

// What has to be there before it; null when all is. A namespace that is created by the same stream
// counts; a definition does not: kubectl has looked up all kinds before.
const Lost* MissingFinder::WaitsFor(const Lost& lost) {
  const auto is_gone = [](const Lost* it) { return it != nullptr && !it->is_back; };
  const Lost* const space = Find("namespace", "", lost.name.space);
  if (is_gone(space) && !(IsChosen(*space) && space->CanComeBack(request_.older))) return space;
  const Lost* const definition = Find("customresourcedefinition", "", lost.name.resource);
  if (is_gone(definition)) return definition;
  for (const auto& owner : lost.owners) {
    const Lost* const found = Find(LowerCase(owner.kind), lost.name.space, owner.name);
    if (is_gone(found) && found->CanComeBack(request_.older)) return found;
  }
  return nullptr;
}

std::optional<std::string> MissingFinder::UidOf(const Lost& owned,
                                                const kubernetes::OwnerReference& owner) {
  const Lost* const found = Find(LowerCase(owner.kind), owned.name.space, owner.name);
  if (found == nullptr) return owner.uid;
  if (!found->is_back) return std::nullopt;
  const auto object = Load(*found);
  return object ? std::optional(TextAt(*object, "metadata.uid")) : std::nullopt;
}

Status MissingFinder::AddDocuments(std::span<Lost* const> chosen, FoundMissing& found) {
  std::vector<std::pair<int, Document>> ranked;
  for (Lost* const lost : chosen) {
    if (!lost->CanComeBack(request_.older)) continue;
    if (const Lost* const needed = WaitsFor(*lost)) {
      const std::string text = fmt::format("{} {} needs {} {}", lost->said.kind, lost->said.place,
                                           needed->said.kind, needed->said.place);
      if (IsChosen(*needed)) {
        found.waiting.push_back(text + " first");
      } else {
        found.missing.notes.push_back(text + ": name that, too");
      }
      continue;
    }
    ASSIGN_OR_RETURN(json object, Load(*lost));
    kubernetes::MakeNew(object, [&](const auto& owner) { return UidOf(*lost, owner); });
    const Lost* const volume = Find("persistentvolume", "", lost->volume);
    if (volume != nullptr && volume->is_volume_gone) object["spec"].erase("volumeName");
    try {
      ranked.emplace_back(kubernetes::RankOf(object),
                          Document{TextAt(object, "kind"), object.dump()});
    } catch (const json::exception&) {
      return Fail(ErrorKind::kDataDamaged, "object-damaged",
                  fmt::format("read {}: it has text that is not UTF-8", Printable(lost->key->key)));
    }
  }
  std::ranges::stable_sort(ranked, {}, &std::pair<int, Document>::first);
  for (auto& [rank, document] : ranked) found.documents.push_back(std::move(document));
  return {};
}

// A volume that was kept waits for the claim that was deleted, until it is told that this one is
// gone.
void MissingFinder::AddClaims(std::span<Lost* const> chosen, FoundMissing& found) {
  for (Lost* const lost : chosen) {
    if (lost->volume.empty()) continue;
    const Lost* const volume = Find("persistentvolume", "", lost->volume);
    if (volume != nullptr && volume->is_volume_gone) {
      found.missing.notes.push_back(
          fmt::format("the data of volume {} were deleted with it: claim {} gets a new, empty one",
                      lost->volume, lost->name.Place()));
      continue;
    }
    if (volume != nullptr) continue;  // it is made anew, too
    if (lost->is_back) {
      const auto now = Load(*lost);
      const json::json_pointer bound("/metadata/annotations/pv.kubernetes.io~1bind-completed");
      if (!now || now->contains(bound)) continue;
    }
    if (lost->uid.empty()) continue;
    // Only while it waits for that one: a claim that has it by now would lose it for good.
    found.missing.then.push_back(
        fmt::format("kubectl patch pv {} --type=json -p "
                    R"('[{{"op":"test","path":"/spec/claimRef/uid","value":"{}"}},)"
                    R"({{"op":"remove","path":"/spec/claimRef/uid"}}]')",
                    ShellWord(lost->volume), Printable(lost->uid, 40)));
  }
}

// What belongs to an object that controllers make again is theirs, too.
void MissingFinder::FindMadeAgain() {
  for (bool changed = true; std::exchange(changed, false);) {
    for (Lost& lost : lost_) {
      for (const auto& owner : lost.owners) {
        const Lost* const found = Find(LowerCase(owner.kind), lost.name.space, owner.name);
        if (lost.is_made_again || found == nullptr || !found->is_made_again) continue;
        lost.is_made_again = changed = true;
      }
    }
  }
}

Result<FoundMissing> MissingFinder::Run(bool documents) {
  ASSIGN_OR_RETURN(keys_, ReadStorageKeys(target_, request_.encryption));
  ASSIGN_OR_RETURN(values_, LostValues::Find(target_, kubernetes::IsObjectKey));
  for (const DeletedKey& key : values_->keys()) {
    ChooseValue(Add(key));
  }
  RETURN_IF_ERROR(SearchElsewhere());
  for (Lost& lost : lost_) Judge(lost);
  for (std::size_t i = 0; i < lost_.size(); ++i) {
    const auto& name = lost_[i].name;
    places_.emplace(PlaceOf(name.kind, name.space, name.name), i);
  }
  FindMadeAgain();
  FoundMissing found;
  std::vector<Lost*> chosen;
  for (Lost& lost : lost_) {
    if (!IsChosen(lost)) continue;
    chosen.push_back(&lost);
    if (lost.is_back) continue;
    if (lost.is_made_again) {
      ++found.missing.made_again;
      continue;
    }
    if (const Lost* const container = ContainerOf(lost)) {
      lost.said.with = ShortKind(container->name.kind) + " " + container->name.name;
    }
    found.missing.objects.push_back(lost.said);
    if (!lost.stays_lost.empty() && !std::ranges::contains(found.missing.notes, lost.stays_lost)) {
      found.missing.notes.emplace_back(lost.stays_lost);
    }
  }
  if (chosen.empty() && !request_.names.empty()) {
    return Fail(
        ErrorKind::kUsage, "nothing-deleted",
        fmt::format("bring back {}: nothing of that name was deleted, as far back as etcd's "
                    "data tell",
                    Printable(fmt::format("{}", fmt::join(request_.names, " ")))),
        "etcd-rescue deleted lists what was; --from looks into a snapshot, too");
  }
  std::ranges::stable_sort(found.missing.objects, std::greater(), &MissingObject::deleted_at);
  AddClaims(chosen, found);
  if (documents) RETURN_IF_ERROR(AddDocuments(chosen, found));
  return found;
}

}  // namespace

Result<FoundMissing> FindMissing(const datadir::Target& target, const MissingRequest& request,
                                 bool documents) {
  return MissingFinder(target, request).Run(documents);
}

Result<Missing> FindMissingKeys(
    const datadir::Target& target, const std::string& prefix, const session::BackupOptions& backup,
    const std::function<Status(const MissingObject& key, ByteView value)>& take) {
  ASSIGN_OR_RETURN(const auto values, LostValues::Find(target, [&](std::string_view key) {
                     return key.starts_with(prefix);
                   }));
  Missing missing;
  const auto add = [&](const DeletedKey& key, ObjectState state, ByteView value) -> Status {
    MissingObject& one = missing.objects.emplace_back();
    one.kind = "key";
    one.place = one.key = key.key;
    one.deleted_at = key.deleted_at;
    one.state = state;
    if (!key.values.empty()) one.revision = key.values.back().revision;
    return state == ObjectState::kAbsent ? Status() : take(one, value);
  };
  KeyCopies copies;
  for (const DeletedKey& key : values->keys()) {
    if (key.now) continue;
    const bool is_there = !key.values.empty() && key.values.back().entry != PastValue::kElsewhere;
    if (is_there) {
      ASSIGN_OR_RETURN(const Bytes value, values->Read(key.values.back()));
      RETURN_IF_ERROR(add(key, ObjectState::kLast, value));
    } else {
      copies[key.key].wanted = key.values.empty() ? 0 : key.values.back().revision;
    }
  }
  RETURN_IF_ERROR(values->Search(backup, copies));
  for (const auto& [name, copy] : copies) {
    const DeletedKey* const known = values->DeletionOf(name);
    const ObjectState state = copy.is_last      ? ObjectState::kLast
                              : copy.found != 0 ? ObjectState::kOlder
                                                : ObjectState::kAbsent;
    RETURN_IF_ERROR(add(
        known != nullptr ? *known : DeletedKey{.key = name, .values = {{copy.found}}, .now = {}},
        state, copy.value));
  }
  std::ranges::stable_sort(missing.objects, std::greater(), &MissingObject::deleted_at);
  return missing;
}

}  // namespace rescue::undelete
