#include "rescue/live/undelete/deleted_objects.h"

#include "rescue/common/base/text_encoding.h"
#include "rescue/etcd/inspect/findings.h"
#include "rescue/etcd/kubernetes/object.h"
#include "rescue/etcd/mvcc/key_outline.h"
#include "rescue/etcd/mvcc/key_request.h"
#include "rescue/live/undelete/content.h"
#include "rescue/live/undelete/helm.h"
#include "rescue/live/undelete/incidents.h"

namespace rescue::undelete {
namespace {

using kubernetes::TextAt;
using nlohmann::json;

constexpr std::size_t kMaxPrefixes = 1000;
// API servers write this key outside their prefix.
constexpr std::string_view kCompactionKey = "compact_rev_key";

// A restore depends on the current state of these objects, whether or not they were deleted.
constexpr std::string_view kWatchedPaths[] = {"namespaces/", "persistentvolumes/",
                                              "persistentvolumeclaims/", "apiextensions.k8s.io/"};

std::string IndexName(std::string_view type, std::string_view space, std::string_view name) {
  return fmt::format("{} {}/{}", type, space, name);
}

bool IsInWal(const PastValue& value) { return value.entry != PastValue::kElsewhere; }

bool IsTerminating(const json& object) {
  return !TextAt(object, "metadata.deletionTimestamp").empty();
}

// Returns what a terminating object waits for.
std::string DescribeWait(const json& object) {
  std::vector<std::string> reasons;
  for (const json& condition : kubernetes::ListAt(object, "status.conditions")) {
    if (object["kind"] == "Namespace" && TextAt(condition, "status") == "True") {
      reasons.push_back(Printable(TextAt(condition, "message"), 300));
    }
  }
  for (const std::string& finalizer : kubernetes::FinalizersOf(object)) {
    reasons.push_back("finalizer " + Printable(finalizer));
  }
  return fmt::format("{}", fmt::join(reasons, "; "));
}

}  // namespace

Result<json> OpenObject(const kubernetes::StorageKeys& keys, std::string_view key,
                        ByteView stored) {
  ASSIGN_OR_RETURN(const Bytes plain, keys.Open(key, stored));
  return kubernetes::DecodeObject(plain, kubernetes::WithStatus::kYes);
}

Result<std::unique_ptr<DeletedObjects>> DeletedObjects::Find(const DataSource& source,
                                                             const kubernetes::StorageKeys& keys,
                                                             std::string prefix) {
  std::unique_ptr<DeletedObjects> found(new DeletedObjects(source, keys));
  if (!prefix.empty() && !prefix.starts_with('/')) prefix.insert(0, "/");
  if (!prefix.empty() && !prefix.ends_with('/')) prefix += '/';
  found->prefix_ = std::move(prefix);
  RETURN_IF_ERROR(found->ReadWal());
  if (found->prefix_.empty()) RETURN_IF_ERROR(found->ChoosePrefix());
  if (source.diverged != nullptr) {
    RETURN_IF_ERROR(found->AddFromDiverged());
  } else {
    for (const DeletedKey& key : found->values_->wal().keys) found->AddFromWal(key);
    RETURN_IF_ERROR(found->values_->Search(found->copies_));
    found->AddFromCopies();
  }
  for (DeletedObject& object : found->objects) found->Describe(object);
  LinkObjects(*found);
  return found;
}

// Is called for every put and deletion in the WAL, also outside the prefix.
void DeletedObjects::Observe(std::string_view key, std::optional<ByteView> value) {
  if (value) {
    const std::string_view prefix = kubernetes::DetectPrefix(key, *value);
    if (!prefix.empty() && !seen_prefixes_.contains(prefix) &&
        seen_prefixes_.size() < kMaxPrefixes) {
      seen_prefixes_.emplace(prefix);
    }
    if (const auto lease = leases_.find(key); lease != leases_.end()) leases_.erase(lease);
    return;
  }
  const std::size_t length = kubernetes::PrefixIn(key, prefix_).size();
  if (length == 0) {
    ++other_deletions_;
    other_example_ = key;
  } else if (key.substr(length).starts_with(kLeasePath)) {
    leases_.emplace(key);
  }
}

Status DeletedObjects::ReadWal() {
  const auto wants = [this](std::string_view key) { return kubernetes::IsObjectKey(key, prefix_); };
  const auto watches = [this](std::string_view key, ByteView value) {
    const std::string_view path = key.substr(kubernetes::PrefixIn(key, prefix_).size());
    return std::ranges::any_of(kWatchedPaths, [&](auto it) { return path.starts_with(it); }) ||
           kubernetes::IsReleaseRecordName(path) || kubernetes::MayBeTerminating(value);
  };
  values_.reset();
  leases_.clear();
  other_deletions_ = 0;
  ASSIGN_OR_RETURN(
      values_,
      LostValues::Find(source_, {wants, watches, std::bind_front(&DeletedObjects::Observe, this)}));
  return {};
}

// Objects of several clusters must never go into one stream, because kubectl sends it to one of them.
Status DeletedObjects::ChoosePrefix() {
  if (!source_.has_wal) {
    ASSIGN_OR_RETURN(const auto file, source_.data.Open(etcd::kBackendPath));
    ASSIGN_OR_RETURN(const auto database, bolt::Database::Open(*file));
    // The order does not matter, so the filter does the work.
    const auto note = [&](const etcd::KeyRecord& record) {
      if (seen_prefixes_.size() >= kMaxPrefixes) return false;
      seen_prefixes_.emplace(kubernetes::DetectPrefix(AsText(record.key), record.value));
      return false;
    };
    RETURN_IF_ERROR(etcd::ForEachWantedRecord(database, {}, note, {}));
    seen_prefixes_.erase("");
  }
  // The WAL of a member that was just restored shows no prefix.
  if (const DivergedCopy* const diverged = source_.diverged) {
    RETURN_IF_ERROR(diverged->copy.ForEachValue([](std::string_view) { return true; },
                                                std::bind_front(&DeletedObjects::Observe, this)));
  }
  const auto is_usual = [](const std::string& it) { return kubernetes::PrefixIn(it) == it; };
  if (seen_prefixes_.empty() || std::ranges::any_of(seen_prefixes_, is_usual)) return {};
  if (seen_prefixes_.size() > 1) {
    return Fail(
        ErrorKind::kUsage, "several-clusters",
        fmt::format("this etcd stores {}: {}",
                    Plural(seen_prefixes_.size(), "# Kubernetes cluster", "# Kubernetes clusters"),
                    Printable(fmt::format("{}", fmt::join(seen_prefixes_, " ")), 400)),
        "choose one with --etcd-prefix");
  }
  prefix_ = *seen_prefixes_.begin();
  return ReadWal();
}

Scope DeletedObjects::DescribeScope() const {
  Scope scope{.prefix = prefix_, .coverage = values_->coverage()};
  for (const std::string& seen : seen_prefixes_) {
    if (scope.prefix.empty() && kubernetes::PrefixIn(seen) == seen) scope.prefix = seen;
  }
  if (scope.prefix.empty()) scope.prefix = "/registry/";
  scope.other_deletions = other_deletions_;
  scope.other_example = other_example_;
  return scope;
}

Result<json> DeletedObjects::Decode(std::string_view key, const PastValue& value) const {
  ASSIGN_OR_RETURN(const Bytes stored, values_->Read(value));
  return OpenObject(keys_, key, stored);
}

bool DeletedObjects::IsBeingDeleted(std::string_view key, const PastValue& value) const {
  const auto stored = values_->Read(value);
  const auto plain = stored ? keys_.Open(key, *stored) : stored;
  if (!plain) return false;
  const bool may_be_terminating = kubernetes::MayBeTerminating(*plain);
  if (may_be_terminating && !AsText(*plain).starts_with('{')) return true;
  if (!may_be_terminating && !kubernetes::IsReleaseRecordName(key)) return false;
  const auto object = kubernetes::DecodeObject(*plain);
  return object && (IsTerminating(*object) || kubernetes::IsUninstalledRelease(*object));
}

// Returns how many of the values were written before the deletion began.
std::size_t DeletedObjects::CountSettled(std::string_view key,
                                         std::span<const PastValue> values) const {
  std::size_t count = values.size();
  while (count > 0 && IsBeingDeleted(key, values[count - 1])) --count;
  return count;
}

// While an application is being deleted, its operator may replace a deleted Secret with a new one,
// which is then deleted, too. The one to restore is the one from before the incident.
const KeyLife& DeletedObjects::ChooseLife(const DeletedKey& key,
                                          const kubernetes::ObjectKey& name) const {
  const WalClock& clock = values_->wal().clock;
  std::size_t chosen = key.lives.size() - 1;
  for (; chosen > 0 && kubernetes::HoldsState(name); --chosen) {
    const KeyLife& life = key.lives[chosen];
    if (life.values.empty() ||
        AreApart(clock.At(key.lives[chosen - 1].deleted), clock.At(life.deleted)))
      break;
    const auto first = Decode(key.key, life.values.front());
    if (!first || kubernetes::OwnersOf(*first).empty()) break;
  }
  return key.lives[chosen];
}

DeletedObject& DeletedObjects::Add(std::string_view key) {
  DeletedObject& object = objects.emplace_back();
  object.name = *kubernetes::ParseKey(key, prefix_);
  object.row.key = key;
  return object;
}

// Another cluster's prefix may be below this one's.
bool DeletedObjects::IsOfOtherCluster(std::string_view key) const {
  const std::size_t own_length = kubernetes::PrefixIn(key, prefix_).size();
  return std::ranges::any_of(seen_prefixes_, [&](const std::string& seen) {
    return seen.size() > own_length && key.starts_with(seen);
  });
}

void DeletedObjects::AddFromWal(const DeletedKey& key) {
  const bool is_ending = !key.present.empty() && IsBeingDeleted(key.key, key.present.back());
  const bool is_foreign = IsOfOtherCluster(key.key);
  if (is_foreign && !key.lives.empty()) {
    ++other_deletions_;
    other_example_ = key.key;
  }
  if ((key.lives.empty() && !is_ending) || is_foreign) return;
  const WalClock& clock = values_->wal().clock;
  DeletedObject& object = Add(key.key);
  std::span<const PastValue> values = key.present;
  if (is_ending) {
    object.presence = Presence::kTerminating;
    object.ended = clock.At(values.back().entry);
  } else {
    const KeyLife& life = ChooseLife(key, object.name);
    values = life.values;
    object.presence = key.present.empty() ? Presence::kGone : Presence::kRecreated;
    object.ended = clock.At(life.deleted);
    object.row.had_lease = life.had_lease;
    object.needs_revision = &life != &key.lives.back();
  }
  const std::size_t settled = CountSettled(key.key, values);
  object.began = settled < values.size() ? clock.At(values[settled].entry) : object.ended;
  object.needs_revision = object.needs_revision || settled < values.size();
  if (!values.empty()) object.row.revision = values[std::max<std::size_t>(settled, 1) - 1].revision;
  if (settled > 0 && IsInWal(values[settled - 1])) {
    object.value = values[settled - 1];
    return;
  }
  // The first value of the deletion has nearly everything, and serves if no copy is found.
  if (settled < values.size()) object.value = values[settled];
  const std::uint64_t wanted = settled > 0 ? object.row.revision : 0;
  const bool is_searchable = wanted != 0 || (!object.value && !object.exists());
  if (is_searchable && !is_ending) copies_[key.key].wanted = wanted;
}

void DeletedObjects::AddFromCopies() {
  for (const auto& [key, copy] : copies_) {
    if (values_->HistoryOf(key) != nullptr) continue;
    DeletedObject& object = Add(key);
    object.row.revision = copy.found;
    if (const RangeDeletion* const range = values_->RangeThatDeleted(key, copy)) {
      object.began = object.ended = values_->wal().clock.At(range->entry);
    }
  }
}

Status DeletedObjects::AddFromDiverged() {
  const DivergedCopy& diverged = *source_.diverged;
  std::set<std::string, std::less<>> others;
  has_only_plain_differences_ = true;
  const auto wants = [&](std::string_view key) {
    if (kubernetes::PrefixIn(key, prefix_).empty() || IsOfOtherCluster(key)) {
      if (key != kCompactionKey) others.emplace(key);
      return false;
    }
    has_only_plain_differences_ = false;
    return kubernetes::IsObjectKey(key, prefix_);
  };
  ASSIGN_OR_RETURN(KeyDifferences differences, diverged.ReadDifferences(wants));
  leases_.clear();
  other_deletions_ = others.size();
  if (!others.empty()) other_example_ = *others.begin();
  for (auto& [key, difference] : differences) {
    DeletedObject& object = Add(key);
    object.row.is_from_copy = true;
    KeyCopy& copy = copies_[key];
    copy.found = object.row.revision = difference.revision;
    copy.value = std::move(difference.value);
    copy.is_last = difference.exists || !diverged.WasDeleted(key, values_->HistoryOf(key));
    if (!difference.exists) continue;
    object.presence = Presence::kRecreated;
    current_[key] = std::move(difference.current);
  }
  return {};
}

Result<json> DeletedObjects::Load(const DeletedObject& object) const {
  const std::string& key = object.row.key;
  const auto copy = copies_.find(key);
  if (!object.value && (copy == copies_.end() || copy->second.found == 0)) {
    return Fail(ErrorKind::kOther, "not-found", "its value was not found");
  }
  auto loaded =
      object.value ? Decode(key, *object.value) : OpenObject(keys_, key, copy->second.value);
  // If this fails, the restore plan prints a note.
  if (loaded && kubernetes::IsUninstalledRelease(*loaded)) (void)kubernetes::MarkDeployed(*loaded);
  return loaded;
}

std::optional<json> DeletedObjects::LoadCurrent(std::string_view key) const {
  const DeletedKey* const history = values_->HistoryOf(key);
  const auto current = current_.find(key);
  const bool differs = current != current_.end();
  if (!differs && (history == nullptr || history->present.empty())) return std::nullopt;
  auto object =
      differs ? OpenObject(keys_, key, current->second) : Decode(key, history->present.back());
  return object ? std::optional<json>(std::in_place, *std::move(object)) : std::nullopt;
}

std::string DeletedObjects::KeyOf(std::string_view neighbor, std::string_view path) const {
  return fmt::format("{}{}", kubernetes::PrefixIn(neighbor, prefix_), path);
}

// Fills in everything that follows from the value, once it has been searched for everywhere.
void DeletedObjects::Describe(DeletedObject& object) {
  MissingObject& row = object.row;
  const auto copy = copies_.find(row.key);
  const bool has_copy = copy != copies_.end() && copy->second.found != 0;
  if (has_copy && copy->second.is_last) object.value.reset();
  const auto value = Load(object);
  if (value) {
    object.name.kind = LowerCase(TextAt(*value, "kind"));
    object.omission = kubernetes::FindOmission(*value);
    object.is_custom = !kubernetes::IsBuiltIn(*value);
    object.uid = TextAt(*value, "metadata.uid");
    object.owners = kubernetes::OwnersOf(*value);
    object.release = kubernetes::ReleaseOf(*value);
    if (object.Is(kClaims)) object.volume = TextAt(*value, "spec.volumeName");
    row.state = object.value || copy->second.is_last ? ObjectState::kLast : ObjectState::kOlder;
    if (row.state == ObjectState::kOlder) row.written_at = kubernetes::LastWrite(*value);
  } else {
    object.omission = kubernetes::FindOmission(object.name);
    if (object.value || has_copy) {
      row.state = ObjectState::kClosed;
      row.problem = value.error().message;
      const std::string& code = value.error().code;
      if (code == "object-encrypted") row.hint = value.error().hint;
      // A copy that is not proven to be the last one needs the operator's consent.
      object.can_be_put = (code == "object-unknown" || code == "object-encrypted-kms") &&
                          (object.value || copy->second.is_last);
    }
  }
  row.kind = object.Is(kDefinitions) ? "crd" : object.name.kind;
  row.group = object.Is(kDefinitions) ? "" : object.name.group;
  row.place = object.name.Place();
  row.deleted_at = object.began ? object.began->time : 0;
  if (object.presence == Presence::kTerminating) {
    const auto current = LoadCurrent(row.key);
    if (current && !IsTerminating(*current)) object.presence = Presence::kUninstalled;
    row.detail = current ? DescribeWait(*current) : "";
  } else if (row.is_from_copy) {
    CompareWithDiverged(object, value ? &*value : nullptr);
  } else if (object.omission != &kubernetes::kRecreated) {
    CompareWithPresent(object, value ? &*value : nullptr);
  }
  const kubernetes::ObjectKey& name = object.name;
  by_resource_.emplace(IndexName(name.resource, name.space, name.name), IndexOf(object));
  by_kind_.emplace(IndexName(name.kind + "." + name.group, name.space, name.name), IndexOf(object));
}

// Returns the last settled value of each life before the most recent one, as far as the WAL has it.
std::vector<json> DeletedObjects::EarlierLives(const DeletedKey& key) const {
  std::vector<json> objects_before;
  for (const KeyLife& life : std::span(key.lives).first(key.lives.size() - 1)) {
    if (life.values.empty()) continue;
    const std::size_t settled = std::max<std::size_t>(CountSettled(key.key, life.values), 1);
    auto object = Decode(key.key, life.values[settled - 1]);
    if (object) objects_before.push_back(*std::move(object));
  }
  return objects_before;
}

// Decides whether a key that exists again was restored. `deleted` is null if that value is unreadable.
void DeletedObjects::CompareWithPresent(DeletedObject& object, const json* deleted) const {
  const DeletedKey* const key = values_->HistoryOf(object.row.key);
  if (key == nullptr) return;
  const bool holds_state = kubernetes::HoldsState(object.name);
  const std::vector<json> earlier = holds_state ? EarlierLives(*key) : std::vector<json>();
  const auto is_like_earlier = [&](const json& it) {
    return [&](const json& before) { return kubernetes::HasContentOf(it, before); };
  };
  object.had_other_content = holds_state && deleted != nullptr &&
                             (earlier.size() + 1 < key->lives.size() ||
                              !std::ranges::all_of(earlier, is_like_earlier(*deleted)));
  if (key->present.empty()) return;
  const auto copy = copies_.find(key->key);
  const std::uint64_t digest = object.value            ? object.value->digest
                               : copy != copies_.end() ? etcd::DigestOf(copy->second.value)
                                                       : 0;
  // The first value shows how it was created, and the last whether it has been corrected since.
  for (const PastValue& value : {key->present.front(), key->present.back()}) {
    const auto now = Decode(key->key, value);
    const bool is_managed =
        now && !object.precedes_owners() &&
        std::ranges::any_of(kubernetes::OwnersOf(*now), &kubernetes::OwnerReference::is_controller);
    if ((IsInWal(value) && value.digest == digest) || is_managed ||
        (now && deleted != nullptr && kubernetes::HasContentOf(*now, *deleted)) ||
        (now && std::ranges::any_of(earlier, is_like_earlier(*now)))) {
      object.presence = Presence::kRestored;
      return;
    }
    if (now && deleted != nullptr) {
      object.row.detail = DescribeFields(kubernetes::ChangedFields(*deleted, *now));
    }
  }
}

// An object that differs only in its status, or in what a restore cannot keep, is not listed.
void DeletedObjects::CompareWithDiverged(DeletedObject& object, const json* theirs) const {
  if (!object.exists() || theirs == nullptr) return;
  const auto ours = LoadCurrent(object.row.key);
  if (!ours) return;
  const std::vector<std::string> fields = kubernetes::ChangedFields(*theirs, *ours);
  const bool is_recreated = TextAt(*ours, "metadata.uid") != object.uid;
  if (fields.empty() || (is_recreated && kubernetes::HasContentOf(*ours, *theirs))) {
    object.presence = Presence::kRestored;
  } else {
    object.row.detail = DescribeFields(fields);
  }
}

const DeletedObject* DeletedObjects::Lookup(std::string_view resource, std::string_view space,
                                            std::string_view name) const {
  const auto found = by_resource_.find(IndexName(resource, space, name));
  return found == by_resource_.end() ? nullptr : &objects[found->second];
}

const DeletedObject* DeletedObjects::OwnerOf(const DeletedObject& owned,
                                             const kubernetes::OwnerReference& owner) const {
  // The keys of built-in kinds, also those of OpenShift, do not contain the group.
  const std::string_view group = kubernetes::GroupIn(owner.api_version);
  const bool may_lack_group =
      group.ends_with(".openshift.io") ||
      kubernetes::IsBuiltIn({{"apiVersion", owner.api_version}, {"kind", owner.kind}});
  for (const std::string_view key_group : {group, may_lack_group ? std::string_view() : group}) {
    const std::string type = fmt::format("{}.{}", LowerCase(owner.kind), key_group);
    for (const std::string_view space : {std::string_view(owned.name.space), std::string_view()}) {
      const auto found = by_kind_.find(IndexName(type, space, owner.name));
      if (found != by_kind_.end()) return &objects[found->second];
    }
  }
  return nullptr;
}

}  // namespace rescue::undelete
