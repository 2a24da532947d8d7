#include "rescue/live/check/unreadable_objects.h"

#include <atomic>

#include "rescue/etcd/kubernetes/key.h"
#include "rescue/etcd/mvcc/online_sweep.h"
#include "rescue/etcd/mvcc/stable_read.h"

namespace rescue::check {
namespace {

using ValueState = kubernetes::Readability::State;

constexpr std::size_t kMaxSuspects = 100'000;
constexpr std::size_t kMaxResources = 10'000;
// A resource with more values that are no objects was not written by an API server.
constexpr std::uint64_t kMaxOtherValues = 100;

// "/registry/secrets/", or an empty string outside of the usual prefixes.
std::string_view ResourceDirectory(std::string_view key) {
  const std::size_t prefix = kubernetes::PrefixIn(key).size();
  return key.substr(0, prefix == 0 ? 0 : key.find('/', prefix) + 1);
}

}  // namespace

Status ObjectScan::Read(const FileView& data, std::string_view path, const VisitOutline& visit) {
  constexpr int kMaxSweeps = 3;
  Status swept;
  const auto sweep = [&, visitor = VisitOutline(visit)]() mutable {
    suspects_.clear();
    resources_.clear();
    objects_ = undecodable_ = 0;
    const auto before = etcd::ReadBoundsBeside(data, path);
    swept = Sweep(data, path, std::exchange(visitor, [](const etcd::KeyOutline&) {}));
    if (!swept || FindUnreadable().empty()) return true;
    // A compaction may have removed a deletion whose put had been read already.
    const auto after = etcd::ReadBoundsBeside(data, path);
    return !before || !after ||
           (!before->compaction_pending && before->compacted == after->compacted);
  };
  etcd::RetryRead(sweep, kMaxSweeps);
  return swept;
}

Status ObjectScan::Sweep(const FileView& data, std::string_view path, const VisitOutline& visit) {
  std::atomic<bool> has_magic = false;
  const auto extract = [&](ByteView key, ByteView value, std::string& packed) {
    const auto record = etcd::DecodeKeyRecord(key, value);
    if (!record) return false;
    if (!has_magic && AsText(record->value).starts_with("k8s")) has_magic = true;
    etcd::PackOutline(etcd::OutlineOf(*record, {.value_crc = true}), packed);
    const kubernetes::Readability found = keys_.Judge(AsText(record->key), record->value);
    packed += static_cast<char>(found.state);
    packed += found.key;
    packed += '\n';
    return true;
  };
  const auto deliver = [&](std::string_view packed) {
    while (!packed.empty()) {
      const etcd::KeyOutline record = etcd::TakeOutline(packed);
      const std::size_t end = packed.find('\n', 1);
      kubernetes::Readability found{static_cast<ValueState>(packed.front()),
                                    std::string(packed.substr(1, end - 1))};
      packed.remove_prefix(end + 1);
      Add(AsText(record.key), record.tombstone ? std::nullopt : std::optional(std::move(found)));
      visit(record);
    }
    return true;
  };
  RETURN_IF_ERROR(etcd::SweepBesideEtcd(data, path, {}, {.extract = extract, .deliver = deliver}));
  has_magic_ = has_magic;
  return {};
}

void ObjectScan::Add(std::string_view key, std::optional<kubernetes::Readability> value) {
  if (const auto earlier = suspects_.find(key); earlier != suspects_.end())
    suspects_.erase(earlier);
  if (!value) return;
  const std::string_view directory = ResourceDirectory(key);
  auto resource = resources_.find(directory);
  if (resource == resources_.end() && !directory.empty() && resources_.size() < kMaxResources) {
    resource = resources_.emplace(directory, Counts()).first;
  }
  if (value->state == ValueState::kOtherEncoding) {
    if (resource == resources_.end()) return;
  } else if (value->state == ValueState::kNoObject) {
    if (resource == resources_.end() || ++resource->second.others > kMaxOtherValues) return;
  } else if (value->state == ValueState::kUndecodable) {
    ++undecodable_;
  } else {
    ++objects_;
    if (resource != resources_.end()) {
      ++resource->second.objects;
    } else if (const auto prefix = kubernetes::DetectPrefix(key); !prefix.empty()) {
      prefixes_.emplace(prefix);
    }
    if (value->state == ValueState::kUnknown) has_unknown_ = true;
    if (value->state == ValueState::kUnknown || value->state == ValueState::kReadable) return;
  }
  if (suspects_.size() < kMaxSuspects) suspects_.emplace(key, *std::move(value));
}

// Other clients store values that only begin like objects, so a failure has to be the exception.
Unreadable ObjectScan::FindUnreadable() const {
  Unreadable unreadable;
  for (const auto& suspect : suspects_) {
    const std::string& key = suspect.first;
    const auto resource = resources_.find(ResourceDirectory(key));
    const auto has_key = [&](const std::string& prefix) { return key.starts_with(prefix); };
    if (resource == resources_.end() && std::ranges::none_of(prefixes_, has_key)) continue;
    if (suspect.second.state < ValueState::kReadable && !has_magic_) continue;
    if (suspect.second.state == ValueState::kUndecodable && undecodable_ > objects_) continue;
    if (suspect.second.state == ValueState::kNoObject &&
        resource->second.others >= resource->second.objects)
      continue;
    unreadable.insert(suspect);
  }
  return unreadable;
}

std::string ObjectScan::DescribeScope() const {
  if (objects_ <= undecodable_ || (resources_.empty() && prefixes_.empty())) return {};
  return has_unknown_ ? "object encoding, where it can be decrypted and decoded here"
                      : "object encoding";
}

}  // namespace rescue::check
