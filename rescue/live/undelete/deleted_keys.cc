#include "rescue/live/undelete/deleted_keys.h"

#include "rescue/common/base/whole_file.h"
#include "rescue/etcd/kubernetes/object.h"

namespace rescue::undelete {
namespace {

MissingObject RowOfKey(const LostValues& values, const std::string& key) {
  MissingObject row;
  row.kind = "key";
  row.place = row.key = key;
  if (const DeletedKey* const history = values.HistoryOf(key)) {
    const KeyLife& life = history->lives.back();
    row.deleted_at = values.wal().clock.At(life.deleted).time;
    row.had_lease = life.had_lease;
    if (!life.values.empty()) row.revision = life.values.back().revision;
  }
  return row;
}

Status AddDivergedKeys(const LostValues& values, const WantsKey& wants,
                       const std::function<Status(const MissingObject&, ByteView)>& take,
                       Missing& missing) {
  const DivergedCopy& diverged = *values.source().diverged;
  ASSIGN_OR_RETURN(const KeyDifferences differences, diverged.ReadDifferences(wants));
  for (const auto& [key, difference] : differences) {
    MissingObject& row = (difference.exists ? missing.recreated : missing.objects).emplace_back();
    row.kind = "key";
    row.place = row.key = key;
    row.is_from_copy = true;
    row.revision = difference.revision;
    row.had_lease = diverged.copy.HasLease(key);
    const bool needs_consent = difference.exists || diverged.WasDeleted(key, values.HistoryOf(key));
    row.state = needs_consent ? ObjectState::kOlder : ObjectState::kLast;
    RETURN_IF_ERROR(take(row, difference.value));
  }
  return {};
}

}  // namespace

Result<Missing> FindMissingKeys(
    const DataSource& source, const std::string& prefix,
    const std::function<Status(const MissingObject& key, ByteView value)>& take) {
  const auto wants = [&](std::string_view key) { return key.starts_with(prefix); };
  ASSIGN_OR_RETURN(const auto values,
                   LostValues::Find(source, {.wants = wants, .includes_leased_keys = true}));
  Missing missing;
  missing.scope = {.prefix = prefix, .coverage = values->coverage()};
  if (source.diverged != nullptr) {
    RETURN_IF_ERROR(AddDivergedKeys(*values, wants, take, missing));
    FinishListing(missing, *values, prefix);
    return missing;
  }
  KeyCopies copies;
  for (const DeletedKey& key : values->wal().keys) {
    if (key.lives.empty()) continue;
    MissingObject row = RowOfKey(*values, key.key);
    const std::vector<PastValue>& old = key.lives.back().values;
    const bool is_in_wal = !old.empty() && old.back().entry != PastValue::kElsewhere;
    if (is_in_wal) row.state = ObjectState::kLast;
    if (!key.present.empty()) {
      const auto is_same = [&](const PastValue& value) {
        return is_in_wal && value.digest == old.back().digest;
      };
      // Keys with leases, such as locks and registrations, come and go by design.
      if (row.had_lease || is_same(key.present.front()) || is_same(key.present.back())) continue;
      if (is_in_wal) row.detail = "--prefix KEY --older lists its values";
      missing.recreated.push_back(std::move(row));
    } else if (is_in_wal) {
      ASSIGN_OR_RETURN(const Bytes value, values->Read(old.back()));
      RETURN_IF_ERROR(take(row, value));
      missing.objects.push_back(std::move(row));
    } else {
      copies[key.key].wanted = row.revision;
    }
  }
  RETURN_IF_ERROR(values->Search(copies));
  for (const auto& [key, copy] : copies) {
    MissingObject& row = missing.objects.emplace_back(RowOfKey(*values, key));
    const DeletedKey* const history = values->HistoryOf(key);
    if (!copy.is_last && history != nullptr && history->lives.back().values.size() > 1) {
      row.detail = "--prefix KEY --older lists the values in the WAL";
    }
    if (copy.found == 0) continue;
    row.state = copy.is_last ? ObjectState::kLast : ObjectState::kOlder;
    row.had_lease = copy.had_lease;
    if (history == nullptr) row.revision = copy.found;
    RETURN_IF_ERROR(take(row, copy.value));
  }
  FinishListing(missing, *values, prefix);
  return missing;
}

Result<std::string> ValueFiles::Write(ByteView value) {
  while (true) {
    std::string name = fmt::format("{:04}", ++number_);
    const auto status = directory_.Stat(name);
    if (!status) {
      if (!IsNotFound(status.error())) return Fail(status.error());
      RETURN_IF_ERROR(WriteWhole(directory_, name, OwnAttributes(0600), value));
      return name;
    }
    if (status->type != FileType::kRegular || status->size != value.size()) continue;
    const auto content = ReadWhole(directory_, name, value.size());
    if (content && Equal(*content, value)) return name;
  }
}

bool IsStoredSecret(std::string_view key, ByteView value) {
  const bool is_object = AsText(value).starts_with("k8s");
  if (key.contains("/secrets/") && (is_object || kubernetes::IsObjectKey(key))) return true;
  const auto object = kubernetes::DecodeObject(value);
  return object && kubernetes::TextAt(*object, "kind") == "Secret";
}

}  // namespace rescue::undelete
