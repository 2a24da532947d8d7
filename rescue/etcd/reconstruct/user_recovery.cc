#include "rescue/etcd/reconstruct/user_recovery.h"

#include "rescue/common/base/proto.h"
#include "rescue/etcd/mvcc/bump.h"
#include "rescue/etcd/mvcc/record_check.h"

namespace rescue::etcd {
namespace {

constexpr std::string_view kUsersBucket = "authUsers";
constexpr std::string_view kRolesBucket = "authRoles";

// The part of authpb.User that Users lacks.
struct Login {
  std::string password_hash;
  std::optional<std::string> options;

  // An option allows a user that logs in only with a certificate.
  bool is_usable() const { return !password_hash.empty() || !options.value_or("").empty(); }
};

std::optional<Login> DecodeLogin(ByteView record) {
  Login login;
  const Status read =
      ReadMessage(record, "user", Field{2, login.password_hash}, Field{4, login.options});
  return read ? std::optional(login) : std::nullopt;
}

// Returns the bucket that a record from a page without a parent belongs to, or an empty string.
std::string_view BucketOfRecord(ByteView key, ByteView value) {
  std::string_view name;
  if (!ReadMessage(value, "user", Field{1, name}) || name != AsText(key)) return {};
  const auto login = DecodeLogin(value);
  const bool is_user = login && (login->password_hash.starts_with("$2") || login->options);
  const std::string_view bucket = is_user ? kUsersBucket : kRolesBucket;
  return kRecordRules.problem(bucket, key, value).empty() ? bucket : "";
}

// The users, with everything that their records hold.
struct Accounts {
  Users users = Users::OfNewCluster();
  std::map<std::string, Login, std::less<>> logins;

  // Adds the records whose names are new. `replaces` is a name whose record is taken anyway.
  void Add(std::string_view bucket, const BucketRecords& records, std::string_view replaces = {}) {
    for (const auto& [name, record] : records) {
      if (bucket == kRolesBucket) {
        if (!users.permissions_of_role.contains(name)) users.AddStoredRole(name, record);
      } else if (name == replaces || !users.roles_of_user.contains(name)) {
        // Encode writes the record with the right name.
        if (!users.AddStoredUser(name, record) && name == kRootName &&
            users.roles_of_user[name].contains(name)) {
          users.administrators.insert(name);
        }
        logins[name] = DecodeLogin(record).value_or(Login());
      }
    }
  }

  bool has_root() const {
    const auto login = logins.find(kRootName);
    return users.administrators.contains(kRootName) && login != logins.end() &&
           login->second.is_usable();
  }

  // Takes the password from a request that etcd has accepted. Returns false for etcd 3.4, which logs
  // no hash. Sources: AuthUserAddRequest and AuthUserChangePasswordRequest in rpc.proto.
  bool TakePassword(const KeyRequest& request) {
    const bool adds = request.auth_field == kUserAddField;
    if (!adds && request.auth_field != kUserChangePasswordField) return true;
    std::string name;
    std::string hash;
    std::optional<std::string> options;
    const Status read =
        adds ? ReadMessage(request.auth_message, "user", Field{1, name}, Field{3, options},
                           Field{4, hash})
             : ReadMessage(request.auth_message, "user", Field{1, name}, Field{3, hash});
    const auto decoded = read ? ParseBase64(hash) : std::nullopt;
    Login& login = logins[name];
    if (adds) login.options = options.value_or("");
    if (!decoded || decoded->empty()) return adds && !login.options->empty();
    login.password_hash = AsText(*decoded);
    return true;
  }

  // Applies the changes as etcd does. Returns false if the result is in doubt.
  bool Replay(std::span<const KeyRequest> changes) {
    Admission admission(StoredRules{.users = users, .alarms = {}});
    bool is_exact = true;
    for (const KeyRequest& change : changes) {
      const std::uint64_t before = users.revision;
      admission.Follow(change);
      if (admission.users() != nullptr) {
        users = *admission.users();
      } else {
        users.revision = std::max(users.revision, change.users_revision);
        users.Change(change);
        is_exact = false;
      }
      if (users.revision != before) is_exact = TakePassword(change) && is_exact;
    }
    return is_exact;
  }

  // Applies changes that some of the records have and others lack. Returns how many had an effect.
  std::uint64_t CatchUp(std::span<const KeyRequest> changes) {
    const std::uint64_t revision = users.revision;
    const bool are_in_force = users.are_in_force;
    for (const KeyRequest& change : changes) {
      const std::uint64_t before = users.revision;
      const bool is_allowed = change.user.empty() || change.user == kRootName || !are_in_force ||
                              users.administrators.contains(change.user);
      if (is_allowed && users.Change(change) && users.revision != before) TakePassword(change);
    }
    users.are_in_force = are_in_force;
    return std::exchange(users.revision, revision) - revision;
  }

  SmallBuckets Encode() const {
    SmallBuckets buckets = {{std::string(kUsersBucket), {}}, {std::string(kRolesBucket), {}}};
    buckets["auth"] = {{"authEnabled", Bytes(1, std::byte{users.are_in_force})},
                       {"authRevision", ToBytes(BytesOf(ub64(users.revision)))}};
    for (const auto& [name, roles] : users.roles_of_user) {
      const Login login = logins.contains(name) ? logins.at(name) : Login();
      std::string record;
      ProtoWriter writer(record);
      writer.add_bytes(1, name);
      if (!login.password_hash.empty()) writer.add_bytes(2, login.password_hash);
      for (const std::string& role : roles) writer.add_bytes(3, role);
      if (login.options) writer.add_message(4, *login.options);
      buckets[std::string(kUsersBucket)][name] = EncodedBytes(record);
    }
    for (const auto& [name, permissions] : users.permissions_of_role) {
      std::string record;
      ProtoWriter writer(record);
      writer.add_bytes(1, name);
      for (const auto& [type, key, range_end] : permissions) {
        ProtoWriter permission(writer, 2);
        if (type != Permission::Type::kRead) permission.add_enum(1, std::to_underlying(type));
        if (!key.empty()) permission.add_bytes(2, key);
        if (!range_end.empty()) permission.add_bytes(3, range_end);
      }
      buckets[std::string(kRolesBucket)][name] = EncodedBytes(record);
    }
    return buckets;
  }
};

// The three buckets of one root page.
struct StoredAccounts {
  std::uint64_t index = 0;
  SmallBuckets buckets;
  std::set<std::string_view> corrupt;  // of these
  Accounts accounts;
};

Result<StoredAccounts> ReadAccounts(const RootPage& root) {
  StoredAccounts stored;
  stored.index = root.consistent_index;
  const Users users = ReadUsers(root.database());
  stored.accounts.users.are_in_force = users.are_in_force;
  stored.accounts.users.revision = std::max<std::uint64_t>(users.revision, 1);
  for (const std::string_view name : {std::string_view("auth"), kUsersBucket, kRolesBucket}) {
    ASSIGN_OR_RETURN(SmallBucket bucket, ReadSmallBucket(root.database(), name));
    if (name != "auth") stored.accounts.Add(name, bucket.records);
    if (!bucket.is_intact) stored.corrupt.insert(name);
    stored.buckets.emplace(name, std::move(bucket.records));
  }
  if (users.LackRoot() || stored.accounts.users.LackRoot()) stored.corrupt.insert(kUsersBucket);
  return stored;
}

// Prefers the root page that has applied exactly `index`, then the newest intact one.
Result<StoredAccounts> ChooseAccounts(std::span<const RootPage> roots, std::uint64_t index) {
  std::optional<StoredAccounts> best;
  for (const RootPage& root : roots) {
    ASSIGN_OR_RETURN(StoredAccounts stored, ReadAccounts(root));
    const auto rank = [&](const StoredAccounts& it) {
      return std::pair(it.corrupt.empty(), it.corrupt.empty() && it.index == index);
    };
    if (!best || rank(stored) > rank(*best)) best = std::move(stored);
  }
  if (best) return *std::move(best);
  return StoredAccounts{
      .buckets = {}, .corrupt = {"auth", kUsersBucket, kRolesBucket}, .accounts = {}};
}

// Returns the older versions of a bucket: its free pages, and what the root pages of the files have.
Result<std::vector<BucketRecords>> FindOlderVersions(std::span<const ScannedFile> files,
                                                     std::string_view bucket) {
  std::vector<BucketRecords> versions;
  for (const ScannedFile& file : files) {
    ASSIGN_OR_RETURN(const auto roots, ReadRootPages(file));
    for (const RootPage& root : roots) {
      ASSIGN_OR_RETURN(SmallBucket stored, ReadSmallBucket(root.database(), bucket));
      versions.push_back(std::move(stored.records));
    }
    for (const std::uint64_t page : file.scan.other_leaves) {
      BucketRecords& records = versions.emplace_back();
      bolt::Meta meta = file.meta;
      meta.root_page = page;
      // A page that is no valid leaf has no records.
      (void)bolt::Database::WithRoot(*file.file, meta)
          .Root()
          .ForEach([&](ByteView key, ByteView value, bool is_bucket) {
            if (is_bucket || BucketOfRecord(key, value) != bucket) return false;
            return records.emplace(AsText(key), ToBytes(value)).second;
          });
    }
  }
  std::erase_if(versions, [](const BucketRecords& it) { return it.empty(); });
  return versions;
}

// Completes a corrupt bucket from the older version that has root and needs the fewest changes.
Status CompleteBucket(std::string_view bucket, std::span<const ScannedFile> files,
                      std::span<const KeyRequest> changes, Accounts& accounts) {
  ASSIGN_OR_RETURN(const auto versions, FindOlderVersions(files, bucket));
  const std::string_view replaces = accounts.has_root() ? "" : kRootName;
  const auto rank = [&](const BucketRecords& records) {
    Accounts tried = accounts;
    tried.Add(bucket, records, replaces);
    const auto count = [&](const Users& users) {
      return users.roles_of_user.size() + users.permissions_of_role.size();
    };
    const bool adds_nothing = count(tried.users) == count(accounts.users);
    const std::uint64_t effects = tried.CatchUp(changes);
    return std::tuple(!tried.has_root(), adds_nothing, effects, ~count(tried.users));
  };
  if (!versions.empty())
    accounts.Add(bucket, *std::ranges::min_element(versions, {}, rank), replaces);
  return {};
}

// What the requests in the WAL show of the bucket "auth" at `index`, where no root page has it.
// Clients with a certificate name a revision even without authentication, but only root's first
// role takes it above 2.
Status InferSettings(const FileView& data, const raftlog::Log& log, std::uint64_t index,
                     Users& users) {
  constexpr std::uint64_t kRevisionWithoutRoot = 2;
  std::optional<bool> was_switched_on;
  bool has_anonymous_write = false;
  raftlog::Log all = log;
  const auto& older = log.entries_before_gap;
  const std::uint64_t before_gap = older.empty() ? 0 : older.back().index;
  all.entries.insert(all.entries.begin(), older.begin(), older.end());
  raftlog::EntryReader reader(data, all);
  for (const raftlog::EntryRef& entry : all.entries) {
    if (entry.index > index && users.revision > kRevisionWithoutRoot) break;
    ASSIGN_OR_RETURN(const auto request, ReadKeyRequest(reader, entry));
    if (!request) continue;
    users.revision = std::max(users.revision, request->users_revision);
    const bool switches = request->enables_users || request->auth_field == kAuthDisableField;
    if (switches && entry.index <= index) was_switched_on = request->enables_users;
    if (request->enables_users && entry.index > index) break;
    if (request->MayWrite() && entry.index > before_gap) {
      has_anonymous_write = request->users_revision == 0;
    }
  }
  // Without a recent write, an administrator is the only sign.
  const bool has_had_root = users.revision > kRevisionWithoutRoot ||
                            (!has_anonymous_write && users.administrators.contains(kRootName));
  users.are_in_force = was_switched_on.value_or(users.are_in_force || has_had_root);
  return {};
}

bool HasAllEntries(const raftlog::Log& log, std::uint64_t after, std::uint64_t through) {
  const auto is_between = [&](const raftlog::EntryRef& it) {
    return after < it.index && it.index <= through;
  };
  return std::cmp_equal(std::ranges::count_if(log.entries, is_between), through - after);
}

}  // namespace

Result<RecoveredUsers> RecoverUsers(std::span<const RootPage> roots,
                                    std::span<const ScannedFile> files, const DamagedMember& member,
                                    std::uint64_t index, bool fits_wal) {
  raftlog::Log log = fits_wal ? *member.log : raftlog::Log();
  if (fits_wal) std::ranges::copy(member.entries_after_end, std::back_inserter(log.entries));
  ASSIGN_OR_RETURN(StoredAccounts stored, ChooseAccounts(roots, index));
  if (roots.empty()) stored.index = index;
  Accounts accounts = stored.accounts;

  // 1. Repair the root page's users. A stale page of them lacks the last changes.
  ASSIGN_OR_RETURN(const UserChanges past, ReadUserChanges(member.data, log, 0, stored.index));
  ASSIGN_OR_RETURN(const bool is_stale, AreUsersStale(member.data, log, LastEntryBeforeRescue(log),
                                                      {stored.index, accounts.users, {}}));
  for (const std::string_view bucket : {kRolesBucket, kUsersBucket}) {
    if (!stored.corrupt.contains(bucket)) continue;
    RETURN_IF_ERROR(CompleteBucket(bucket, files, past.requests, accounts));
  }
  bool is_exact = stored.corrupt.empty() && !is_stale;
  if (!is_exact) accounts.CatchUp(past.requests);

  // 2. Bring them to the entry.
  const auto [low, high] = std::minmax(stored.index, index);
  ASSIGN_OR_RETURN(const UserChanges between, ReadUserChanges(member.data, log, low, high));
  const bool is_followed = stored.index < index ? accounts.Replay(between.requests)
                                                : RewindUsers(between.requests, accounts.users);
  const bool has_gap = !HasAllEntries(log, low, high);
  if (stored.corrupt.contains("auth") || (has_gap && fits_wal && stored.index < index)) {
    RETURN_IF_ERROR(InferSettings(member.data, log, index, accounts.users));
  }
  // Without any sign of users, a gap in the WAL is no reason to warn of them.
  const bool is_used = accounts.users.are_in_force || !accounts.users.permissions_of_role.empty() ||
                       !accounts.users.roles_of_user.empty();
  is_exact = is_exact && (between.requests.empty() || is_followed) && !(has_gap && is_used);

  RecoveredUsers result;
  result.disables_auth = accounts.users.are_in_force && !accounts.has_root();
  if (result.disables_auth) {
    accounts.users.are_in_force = false;
    result.doubt =
        "Authentication is disabled, because the root user is lost: add the users again, and run "
        "`etcdctl auth enable` before clients connect";
  } else if (!is_exact) {
    result.doubt = fmt::format(
        "Users and roles may be missing or outdated{}: check `etcdctl user list` before clients "
        "connect",
        accounts.users.are_in_force ? "" : ", and authentication is disabled");
  }
  const bool is_unchanged = is_exact && between.requests.empty() && !result.disables_auth;
  result.buckets = is_unchanged ? std::move(stored.buckets) : accounts.Encode();
  result.users = std::move(accounts.users);
  return result;
}

}  // namespace rescue::etcd
