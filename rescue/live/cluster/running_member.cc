#include "rescue/live/cluster/running_member.h"

#include "rescue/common/base/json.h"
#include "rescue/etcd/compare/key_index_builder.h"

namespace rescue::live {
namespace {

constexpr int kAttemptsToReadKeys = 3;
constexpr std::size_t kMaxFollowers = 64;
constexpr std::size_t kMaxQuestions = 100;

Status AddKeysAt(EtcdClient& client, const std::string& endpoint, const etcd::KeyIndex& local,
                 std::uint64_t revision, etcd::KeyIndexBuilder& builder) {
  const KeyVisitor add = [&](std::string_view key, const etcd::KeyState& state) {
    builder.Add(key, state.modified, state);
  };
  std::string from(1, '\0');
  for (const std::string& to : local.range_starts) {
    if (to > from)
      RETURN_IF_ERROR(client.ForEachKey(endpoint, std::exchange(from, to), to, revision, add));
  }
  return client.ForEachKey(endpoint, from, "", revision, add);
}

// Asks whether the member has had this write. It is unknown if that revision is compacted.
Result<Fact> AskAboutWrite(EtcdClient& client, const std::string& endpoint, std::string_view key,
                           const etcd::KeyVersion& write, etcd::KeyIndex& index) {
  const auto then = client.GetKey(endpoint, key, write.modified);
  if (!then && EtcdSaid(then.error(), "compacted")) return Fact::Unknown();
  if (!then) return Fail(then.error());
  const bool has_had =
      then->modified == write.modified && etcd::ChecksumOfValue(then->value) == write.value;
  index.answers.push_back({write, has_had});
  return Fact::Observed(has_had);
}

// Bisects the local writes for the last one that the member has had, and then asks about the newest
// keys before it that the member lacks.
Status AskAboutPast(EtcdClient& client, const std::string& endpoint, const etcd::KeyIndex& local,
                    etcd::KeyIndex& index) {
  std::vector<const etcd::KeyVersion*> writes;
  for (const etcd::KeyVersions shard : local.shards) {
    for (const etcd::KeyVersion& write : shard) {
      if (write.is_live() && write.modified <= index.revision && !local.NameOf(write.key).empty()) {
        writes.push_back(&write);
      }
    }
  }
  std::ranges::sort(writes, {},
                    [](const etcd::KeyVersion* it) -> std::uint64_t { return it->modified; });
  const auto ask = [&](std::size_t at) {
    return AskAboutWrite(client, endpoint, local.NameOf(writes[at]->key), *writes[at], index);
  };
  std::size_t low = 0;
  for (std::size_t high = writes.size(); low < high;) {
    // A member that only lags takes one request.
    const std::size_t middle = high == writes.size() ? high - 1 : low + (high - low) / 2;
    ASSIGN_OR_RETURN(const Fact has_had, ask(middle));
    if (has_had.is_no()) {
      high = middle;
    } else {
      low = middle + 1;
    }
  }
  for (; low > 1 && index.answers.size() < kMaxQuestions; --low) {
    if (index.Find(writes[low - 2]->key) != nullptr) continue;
    ASSIGN_OR_RETURN(const Fact has_had, ask(low - 2));
    if (has_had.is_unknown()) break;
  }
  return {};
}

}  // namespace

void TakeRaftStatus(std::string_view variables, etcd::Copy& copy) {
  const auto document = ParseJson(variables);
  if (!document || !document->contains("raft.status")) return;
  const nlohmann::json& status = document->at("raft.status");
  if (NumberAt(status, "/commit") == 0 ||
      raftlog::ParseMemberId(TextAt(status, "/id")) != copy.member_id)
    return;
  copy.last_term = NumberAt(status, "/term");
  copy.last_index = NumberAt(status, "/commit");
  copy.followers.clear();
  if (!status.contains("progress") || status.at("progress").size() > kMaxFollowers) return;
  for (const auto& [id, progress] : status.at("progress").items()) {
    copy.followers.push_back({raftlog::ParseMemberId(id).value_or(0), NumberAt(progress, "/match"),
                              NumberAt(progress, "/next")});
  }
}

void AskPosition(EtcdClient& client, const std::string& endpoint, etcd::Copy& copy) {
  // The fields of one status are read at different moments, and the index must not be the older one.
  const auto first = client.GetStatus(endpoint);
  const auto second = first ? client.GetStatus(endpoint) : first;
  if (second && second->cluster_id == copy.cluster_id) {
    copy.member_id = second->member_id;
    copy.revision = first->revision;
    copy.last_term = second->term;
    copy.last_index = second->commit_index;
  }
  TakeRaftStatus(client.GetDebugVariables(endpoint).value_or(""), copy);
}

Status AskKeys(EtcdClient& client, const std::string& endpoint, const etcd::KeyIndex& local,
               etcd::Copy& copy) {
  RETURN_IF_ERROR(client.CheckPages(endpoint));
  for (int attempt = 1;; ++attempt) {
    etcd::KeyIndexBuilder builder;
    const Status read = AddKeysAt(client, endpoint, local, copy.revision, builder);
    if (!read && EtcdSaid(read.error(), "compacted") && attempt < kAttemptsToReadKeys) {
      AskPosition(client, endpoint, copy);
      continue;
    }
    RETURN_IF_ERROR(read);
    // A range shows no deletions, as if they were all compacted.
    etcd::KeyIndex index = std::move(builder).Finish(copy.revision, copy.revision);
    RETURN_IF_ERROR(AskAboutPast(client, endpoint, local, index));
    copy.keys = std::make_shared<const etcd::KeyIndex>(std::move(index));
    return {};
  }
}

}  // namespace rescue::live
