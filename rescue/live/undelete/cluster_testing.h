// For tests: etcd requests, and a data directory that is written as an API server would write it.
#pragma once

#include <catch2/catch_test_macros.hpp>

#include "rescue/common/base/proto.h"
#include "rescue/common/base/text_encoding.h"
#include "rescue/etcd/kubernetes/object.h"
#include "rescue/etcd/mvcc/history_testing.h"
#include "rescue/etcd/raftlog/continuation.h"
#include "rescue/live/undelete/restore_plan.h"
#include "tests/support/memory_file_system.h"

namespace rescue::undelete::testing {

using nlohmann::json;

using Text = std::string;
inline Text FieldOf(std::uint32_t number, const Text& text) {
  Text encoded;
  ProtoWriter(encoded).add_bytes(number, text);
  return encoded;
}
inline Text FieldOf(std::uint32_t number, std::uint64_t value) {
  Text encoded;
  ProtoWriter(encoded).add_uint64(number, value);
  return encoded;
}

// As Kubernetes asks: only if the key was last changed at that revision; 0: if it is not there.
inline Text OnlyIf(std::uint64_t seen, const Text& key, const Text& then) {
  return FieldOf(6,
                 FieldOf(1, FieldOf(2, 2) + FieldOf(3, key) + FieldOf(6, seen)) + FieldOf(2, then));
}
inline Text PutInBranch(const Text& key, const Text& value) {
  return FieldOf(2, FieldOf(1, key) + FieldOf(2, value));
}
inline Text WriteIf(std::uint64_t seen, const Text& key, const Text& value) {
  return OnlyIf(seen, key, PutInBranch(key, value));
}
inline Text DeleteIf(std::uint64_t seen, const Text& key) {
  return OnlyIf(seen, key, FieldOf(3, FieldOf(1, key)));
}
// As people ask, and programs that know no revisions.
inline Text PutAlways(const Text& key, const Text& value, std::uint64_t lease = 0) {
  return FieldOf(4, FieldOf(1, key) + FieldOf(2, value) + FieldOf(3, lease));
}
inline Text DeleteRange(const Text& from, const Text& end) {
  return FieldOf(5, FieldOf(1, from) + FieldOf(2, end));
}

inline void AddWal(rescue::testing::MemoryFileSystem& files, const std::vector<Text>& requests) {
  raftlog::FreshLog made;
  for (const Text& request : requests) {
    raftlog::Entry& entry = made.entries.emplace_back();
    entry.term = 1;
    entry.index = made.entries.size();
    entry.data = ToBytes(AsBytes(request));
  }
  made.last_state = raftlog::HardState{1, 0, made.entries.size()};
  files.AddFile("member/wal/" + raftlog::FormatSegmentName({}),
                raftlog::EncodeFreshLog(made).value());
}

inline Text Protobuf(const Text& version, const Text& kind, const Text& message) {
  return Text("k8s\0", 4) + FieldOf(1, FieldOf(1, version) + FieldOf(2, kind)) +
         FieldOf(2, message);
}

// Returns the kinds and names of a plan's documents, in their order.
inline Text Created(const RestorePlan& plan) {
  std::vector<Text> names;
  names.reserve(plan.documents.size());
  for (const Document& document : plan.documents) {
    names.push_back(document.kind + "/" +
                    kubernetes::TextAt(json::parse(document.text), "metadata.name"));
  }
  return fmt::format("{}", fmt::join(names, " "));
}

inline json DocumentOf(const RestorePlan& plan, const Text& kind) {
  const auto found = std::ranges::find(plan.documents, kind, &Document::kind);
  REQUIRE(found != plan.documents.end());
  return json::parse(found->text);
}

inline Text Printed(const RestorePlan& plan) {
  return report::Joined(ToText(plan.missing, /*verbose=*/true)) + report::Joined(plan.missing.then);
}

// Objects are addressed by their keys without the prefix, such as "secrets/shop/db".
class FakeCluster {
 public:
  static constexpr std::int64_t kStart = 1'766'000'000;

  explicit FakeCluster(Text key_prefix = "/registry/") : prefix(std::move(key_prefix)) { Wait(2); }

  void PutKey(const Text& key, const Text& value) {
    requests_.push_back(WriteIf(revisions_[key], key, value));
    revisions_[key] = history_.Put(key, value).revision();
  }
  void DeleteKey(const Text& key) {
    requests_.push_back(DeleteIf(std::exchange(revisions_.at(key), 0), key));
    history_.Delete(key);
  }
  // As `etcdctl del --prefix`.
  void DeletePrefix(const Text& from) {
    Text end = from;
    ++end.back();
    requests_.push_back(DeleteRange(from, end));
    bool is_first = true;
    for (auto& [key, revision] : revisions_) {
      if (!key.starts_with(from) || std::exchange(revision, 0) == 0) continue;
      std::exchange(is_first, false) ? history_.Delete(key) : history_.AndDelete(key);
    }
  }

  void RevokeLease(std::uint64_t lease) { requests_.push_back(FieldOf(9, FieldOf(1, lease))); }

  // `type` is "apps/v1 Deployment", and `fields` is merged into the object.
  void Create(const Text& path, const Text& type, const Text& fields = "{}") {
    const kubernetes::ObjectKey name = kubernetes::ParseKey(prefix + path, prefix).value();
    json& object = objects_[path] = {{"apiVersion", type.substr(0, type.find(' '))},
                                     {"kind", type.substr(type.find(' ') + 1)}};
    object["metadata"] = {{"name", name.name}, {"uid", fmt::format("uid-{}", history_.revision())}};
    if (!name.space.empty()) object["metadata"]["namespace"] = name.space;
    Patch(path, fields);
  }
  void Patch(const Text& path, const Text& fields) {
    objects_.at(path).merge_patch(json::parse(fields));
    PutKey(prefix + path, objects_[path].dump());
  }
  void SetOwner(const Text& path, const Text& owner_path) {
    const json& owner = objects_.at(owner_path);
    const json reference = {{"apiVersion", owner["apiVersion"]},
                            {"kind", owner["kind"]},
                            {"name", owner["metadata"]["name"]},
                            {"uid", Uid(owner_path)},
                            {"controller", true}};
    objects_.at(path)["metadata"]["ownerReferences"] = json::array({reference});
    Patch(path, "{}");
  }
  void BeginDeletion(const Text& path) {
    Patch(path, R"({"metadata":{"deletionTimestamp":"2025-12-17T19:33:20Z"}})");
  }
  void Delete(const Text& path) {
    DeleteKey(prefix + path);
    objects_.erase(path);
  }
  void DeleteNamespace(const Text& name) {
    BeginDeletion("namespaces/" + name);
    for (const auto& [path, object] : std::map(objects_)) {
      if (kubernetes::TextAt(object, "metadata.namespace") == name) Delete(path);
    }
    Delete("namespaces/" + name);
  }
  // As `kubectl create`, for objects that were in this cluster before.
  void Apply(const RestorePlan& plan) {
    for (const Document& document : plan.documents) {
      const json object = json::parse(document.text);
      const auto row = std::ranges::find_if(plan.missing.objects, [&](const MissingObject& it) {
        return it.key.ends_with("/" + kubernetes::TextAt(object, "metadata.name")) &&
               it.kind == (document.kind == "CustomResourceDefinition"
                               ? "crd"
                               : LowerCase(document.kind)) &&
               (it.group.empty() ? kubernetes::IsBuiltIn(object)
                                 : it.group == kubernetes::GroupOf(object));
      });
      REQUIRE(row != plan.missing.objects.end());
      Create(row->key.substr(prefix.size()), "v1 Any", document.text);
    }
  }
  Text Uid(const Text& path) const { return objects_.at(path)["metadata"]["uid"]; }

  // The controller manager renews its lease every two seconds.
  void Wait(int seconds) {
    for (int i = 0; i < seconds; i += 2) {
      now += 2;
      const Text spec = FieldOf(2, FieldOf(4, FieldOf(1, static_cast<std::uint64_t>(now))));
      PutKey(prefix + "leases/kube-system/kube-controller-manager",
             Protobuf("coordination.k8s.io/v1", "Lease", spec));
    }
  }
  void DropWal() {
    requests_.clear();
    Wait(2);
  }
  void Compact() {
    Wait(2);
    compacted_ = history_.revision();
  }

  // The result is valid until the next call.
  const DataSource& Source(bool has_wal = true) {
    files_ = {};
    if (has_wal) AddWal(files_, requests_);
    files_.AddFile(etcd::kBackendPath,
                   etcd::testing::MakeBackend(history_, {compacted_, compacted_, 0}).bytes());
    return source_.emplace(files_, has_wal);
  }
  Result<std::unique_ptr<DeletedObjects>> Find(const Text& etcd_prefix = "") {
    return DeletedObjects::Find(Source(), keys, etcd_prefix);
  }
  RestorePlan Plan(const Selector& selector = {}) {
    return PlanRestore(*Find().value(), {.selector = selector, .with_documents = true}).value();
  }

  Text prefix;
  std::int64_t now = kStart;
  kubernetes::StorageKeys keys;

 private:
  std::vector<Text> requests_;
  etcd::testing::History history_;
  std::uint64_t compacted_ = 0;
  std::map<Text, std::uint64_t> revisions_;
  std::map<Text, json> objects_;
  rescue::testing::MemoryFileSystem files_;
  std::optional<DataSource> source_;
};

}  // namespace rescue::undelete::testing
