#include "rescue/etcd/mvcc/backend.h"

#include "rescue/common/base/json.h"
#include "rescue/common/base/proto.h"

namespace rescue::etcd {
namespace {

using nlohmann::json;

std::optional<std::uint64_t> DecodeU64(ByteView value) {
  ByteReader reader(value);
  const auto number = reader.Read<ub64>();
  if (!number || reader.left() != 0) return std::nullopt;
  return number->Get();
}

// {"voters":[...],"learners":[...],"auto_leave":false}: Go's JSON of raftpb.ConfState.
std::optional<raftlog::ConfState> ParseConfState(std::string_view text) {
  const auto document = json::parse(text, nullptr, /*allow_exceptions=*/false);
  if (!document.is_object()) return std::nullopt;
  raftlog::ConfState state;
  const std::pair<const char*, std::vector<std::uint64_t>*> lists[] = {
      {"voters", &state.voters},
      {"learners", &state.learners},
      {"voters_outgoing", &state.voters_outgoing},
      {"learners_next", &state.learners_next}};
  for (const auto& [name, list] : lists) {
    const auto found = document.find(name);
    if (found == document.end() || found->is_null()) continue;
    if (!found->is_array()) return std::nullopt;
    for (const auto& id : *found) {
      if (!id.is_number_unsigned()) return std::nullopt;
      list->push_back(id.get<std::uint64_t>());
    }
  }
  return state;
}

// Collects what one bucket holds; a missing bucket holds nothing.
class BucketReader {
 public:
  BucketReader(const bolt::Database& database, std::vector<std::string>& problems)
      : database_(database), problems_(problems) {}

  using Visitor = std::function<void(ByteView key, ByteView value)>;

  void Visit(std::string_view name, const Visitor& visit) {
    auto bucket = database_.FindBucket(AsBytes(name));
    if (!bucket) return Note(name, bucket.error().message);
    if (!*bucket) return;
    const auto status = (*bucket)->ForEach([&](ByteView key, ByteView value, bool is_bucket) {
      if (!is_bucket) visit(key, value);
      return true;
    });
    if (!status) Note(name, status.error().message);
  }

  void Note(std::string_view bucket, std::string_view reason) {
    problems_.push_back(fmt::format("bucket {}: {}", bucket, reason));
  }

  std::size_t problem_count() const { return problems_.size(); }

 private:
  const bolt::Database& database_;
  std::vector<std::string>& problems_;
};

void ReadMetaBucket(BucketReader& reader, Backend& backend) {
  reader.Visit("meta", [&](ByteView key, ByteView value) {
    const std::string_view name = AsText(key);
    if (name == "consistent_index" || name == "term") {
      const auto number = DecodeU64(value);
      if (!number) return reader.Note("meta", fmt::format("{} is not 8 bytes long", name));
      (name == "term" ? backend.term : backend.consistent_index) = *number;
    } else if (name == "confState") {
      backend.conf_state = ParseConfState(AsText(value));
      if (!backend.conf_state) reader.Note("meta", "confState is not a valid Raft configuration");
    } else if (name == "storageVersion") {
      backend.storage_version = Printable(value, 32);
    } else if (name == "scheduledCompactRev" || name == "finishedCompactRev") {
      const auto revision = DecodeRevision(value);
      if (!revision) return reader.Note("meta", fmt::format("{} is not a valid revision", name));
      backend.compacted = std::max(backend.compacted, revision->main);
    }
  });
}

void ReadMembers(BucketReader& reader, Backend& backend) {
  reader.Visit("members", [&](ByteView key, ByteView value) {
    auto member = raftlog::ParseMemberJson(AsText(value));
    const auto id = raftlog::ParseMemberId(AsText(key));
    if (!member || !id || member->id != *id) {
      return reader.Note("members",
                         fmt::format("record {} is not a valid member", Printable(key, 40)));
    }
    backend.members.push_back(*std::move(member));
  });
  reader.Visit("members_removed", [&](ByteView key, ByteView) {
    const auto id = raftlog::ParseMemberId(AsText(key));
    if (!id) {
      return reader.Note("members_removed",
                         fmt::format("record {} is not a valid member ID", Printable(key, 40)));
    }
    backend.removed.push_back(*id);
  });
  // Keys are hexadecimal without leading zeros, so key order is not ID order.
  std::ranges::sort(backend.members, {}, &raftlog::Member::id);
  std::sort(backend.removed.begin(), backend.removed.end());
}

void ReadCluster(BucketReader& reader, Backend& backend) {
  reader.Visit("cluster", [&](ByteView key, ByteView value) {
    if (AsText(key) == "clusterVersion") {
      backend.cluster_version = Printable(value, 32);
    } else if (AsText(key) == "downgrade") {
      const auto document = json::parse(AsText(value), nullptr, /*allow_exceptions=*/false);
      if (ValueAt(document, "/enabled") != true) return;
      const json& target = ValueAt(document, "/target-version");
      backend.downgrade =
          target.is_string() ? Printable(target.get_ref<const std::string&>(), 32) : "unknown";
    }
  });
}

Users UsersOf(BucketReader& reader) {
  Users users;
  const std::size_t earlier_problems = reader.problem_count();
  reader.Visit("auth", [&](ByteView key, ByteView value) {
    if (AsText(key) == "authEnabled") {
      users.are_in_force = value.size() == 1 && value[0] == std::byte{1};
    } else if (AsText(key) == "authRevision") {
      users.revision = DecodeU64(value).value_or(0);
    }
  });
  // The check of all records reports those that cannot be decoded.
  bool has_all = true;
  reader.Visit("authUsers", [&](ByteView key, ByteView value) {
    has_all = users.AddStoredUser(AsText(key), value) && has_all;
  });
  reader.Visit("authRoles", [&](ByteView key, ByteView value) {
    has_all = users.AddStoredRole(AsText(key), value) && has_all;
  });
  users.is_complete = has_all && reader.problem_count() == earlier_problems;
  return users;
}

void ReadAlarmsUsersLeases(BucketReader& reader, Backend& backend) {
  reader.Visit("alarm", [&](ByteView key, ByteView) {
    // The key is an AlarmMember message {memberID = 1, alarm = 2}; the value is empty.
    Alarm alarm;
    const Status read = ReadMessage(key, "alarm", Field{1, alarm.member_id}, Field{2, alarm.type});
    if (!read) return reader.Note("alarm", "an alarm record cannot be decoded");
    backend.alarms.push_back(alarm);
  });
  backend.users = UsersOf(reader);
  reader.Visit("lease", [&](ByteView id, ByteView record) {
    Lease& lease = backend.leases.emplace_back();
    lease.id = ByteReader(id).Read<ub64>().value_or(ub64(0));
    // The page check reports a record that cannot be decoded.
    (void)ReadMessage(record, "lease", Field{2, lease.ttl});
  });
}

Status ReadLatestRevision(const bolt::Database& database, Backend& backend) {
  ASSIGN_OR_RETURN(const auto bucket, database.FindBucket(AsBytes("key")));
  if (!bucket) {
    backend.problems.emplace_back(
        "the database's \"key\" bucket, which holds all keys, is missing");
    return {};
  }
  // The last one that can be read.
  const auto damaged = bucket->ForEachBack([&](ByteView key, ByteView value, bool) {
    const auto revision = DecodeRevision(key);
    if (backend.latest_is_marker) {
      if (revision) backend.raised_from = revision->main;
      return false;
    }
    if (!revision)
      backend.problems.emplace_back(
          "the last key in the database's \"key\" bucket is not a valid revision");
    if (revision) backend.latest = *revision;
    backend.latest_is_marker = revision && value.empty();
    return backend.latest_is_marker;
  });
  if (!damaged) {
    backend.problems.push_back(damaged.error().message);
  } else if (*damaged > 0) {
    backend.problems.emplace_back("the last page of the database's \"key\" bucket cannot be read");
  }
  return {};
}

}  // namespace

Users ReadUsers(const bolt::Database& database) {
  std::vector<std::string> problems;
  BucketReader reader(database, problems);
  return UsersOf(reader);
}

Backend ReadSmallBuckets(const bolt::Database& database) {
  Backend backend;
  BucketReader reader(database, backend.problems);
  ReadMetaBucket(reader, backend);
  ReadMembers(reader, backend);
  ReadCluster(reader, backend);
  ReadAlarmsUsersLeases(reader, backend);
  return backend;
}

Result<Backend> ReadBackend(const FileView& data, std::string_view path) {
  const auto file = data.Open(path);
  if (file) return ReadBackend(**file, path);
  if (!IsNotFound(file.error())) return Fail(file.error());
  return Fail(ErrorKind::kDataDamaged, "backend-missing",
              fmt::format("the database {} does not exist", path),
              Offer("check that this is the right data directory, or restore from a backup[ "
                    "(<--from>)]; newer writes in the WAL are replayed on top of the backup"));
}

Result<Backend> ReadBackend(const ReadableFile& file, std::string_view path) {
  auto opened = bolt::Database::Open(file);
  if (!opened) return Fail(std::move(opened.error().Within(path)));
  const bolt::Database database = *std::move(opened);

  Backend backend = ReadSmallBuckets(database);
  backend.file_size = file.size();
  backend.meta = database.meta();
  if (database.problem()) {
    backend.meta_problem =
        fmt::format("meta page {}: {}", database.problem()->slot, database.problem()->reason);
  }
  RETURN_IF_ERROR(ReadLatestRevision(database, backend));
  return backend;
}

}  // namespace rescue::etcd
