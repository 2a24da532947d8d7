#include "rescue/etcd/raftlog/snap.h"

#include "rescue/common/base/checksum.h"
#include "rescue/common/base/json.h"
#include "rescue/common/base/proto.h"

namespace rescue::raftlog {
namespace {

constexpr std::string_view kSnapSuffix = ".snap";
constexpr std::string_view kDatabaseSuffix = ".snap.db";
constexpr std::uint64_t kMaxSnapBytes = 256 * kMiB;

std::optional<std::uint64_t> ParseDatabaseName(std::string_view file_name) {
  if (!file_name.ends_with(kDatabaseSuffix)) return std::nullopt;
  return ParseHex16(file_name.substr(0, file_name.size() - kDatabaseSuffix.size()));
}

std::unexpected<Error> BadSnap(const std::string& code, std::string why) {
  return Fail(ErrorKind::kDataDamaged, code, "read .snap file: " + std::move(why),
              "etcd renames an unreadable .snap file to *.broken and uses the previous one");
}

constexpr std::size_t kMaxStoreDepth = 128;
constexpr std::size_t kMaxMembers = 10000;  // and as many removed ones; etcd forgets no removed ID

// Reads a store without building it, for it may be long: memory grows with the depth and the longest
// text only. The names are those that nlohmann's parser calls.
class StoreReader final : public nlohmann::json_sax<nlohmann::json> {
 public:
  bool null() override { return Take(""); }
  bool boolean(bool) override { return Take(""); }
  bool number_integer(number_integer_t) override { return Take(""); }
  bool number_unsigned(number_unsigned_t) override { return Take(""); }
  bool number_float(number_float_t, const string_t&) override { return Take(""); }
  bool string(string_t& value) override { return Take(value); }
  bool binary(binary_t&) override { return false; }
  bool start_object(std::size_t) override { return Enter(); }
  bool key(string_t& value) override {
    path_.back() = value;
    return true;
  }
  bool end_object() override { return Leave(); }
  bool start_array(std::size_t) override { return !path_.empty() && Enter(); }
  bool end_array() override { return Leave(); }
  bool parse_error(std::size_t, const std::string&, const nlohmann::json::exception&) override {
    return false;
  }

  Result<StoreMembership> Finish(bool valid) {
    if (!valid || !has_root_) {
      return Fail(ErrorKind::kDataDamaged, "snap-store-malformed",
                  "decode v2 store: invalid store JSON");
    }
    return std::move(store_);
  }

 private:
  bool Enter() {
    path_.emplace_back();
    return path_.size() <= kMaxStoreDepth;
  }
  bool Leave() {
    path_.pop_back();
    return true;
  }

  // A field of a node: Root/Children/0/Children/version/Value is of the node {"0", "version"}.
  // `text` is empty for what is none.
  bool Take(std::string_view text) {
    if (path_.size() < 2 || path_[0] != "Root") return !path_.empty();
    std::vector<std::string_view> node;
    std::size_t at = 1;
    for (; at + 2 < path_.size() && path_[at] == "Children"; at += 2) node.push_back(path_[at + 1]);
    if (at + 1 != path_.size()) return true;
    has_root_ = true;
    if (node.size() >= 2 && node[0] != "0") store_.has_user_keys = true;
    if (node.size() < 2 || node[0] != "0") return true;
    if (path_[at] != "Value") text = {};
    if (node[1] == "version" && node.size() == 2 && !text.empty()) store_.cluster_version = text;
    if (node[1] == "removed_members" && node.size() == 3) return TakeRemoved(node[2]);
    return node[1] != "members" || node.size() < 3 || TakeMember(node, text);
  }

  bool TakeRemoved(std::string_view name) {
    const auto id = ParseMemberId(name);
    if (id)
      store_.removed.insert(*id);
    else
      Note(fmt::format("removed member \"{}\": invalid member ID", Printable(name)));
    return store_.removed.size() <= kMaxMembers;
  }

  bool TakeMember(const std::vector<std::string_view>& node, std::string_view value) {
    const auto id = ParseMemberId(node[2]);
    if (!id) {
      Note(fmt::format("member \"{}\": invalid member ID", Printable(node[2])));
      return true;
    }
    Member& member = store_.members[*id];
    member.id = *id;
    if (node.size() == 4 && !value.empty()) TakeAttributes(member, node[3], value);
    return store_.members.size() <= kMaxMembers;
  }

  void TakeAttributes(Member& member, std::string_view kind, std::string_view value) {
    if (kind != "raftAttributes" && kind != "attributes") return;
    auto attributes = ParseMemberJson(value);
    if (!attributes) {
      Note(fmt::format("member {}: {}", FormatMemberId(member.id), attributes.error().message));
    } else if (kind == "attributes") {
      member.name = std::move(attributes->name);
      member.client_urls = std::move(attributes->client_urls);
    } else {
      member.peer_urls = std::move(attributes->peer_urls);
      member.is_learner = attributes->is_learner;
    }
  }

  void Note(std::string line) {
    // A node has several fields, and each comes here.
    if (store_.notes.empty() || store_.notes.back() != line)
      store_.notes.push_back(std::move(line));
  }

  std::vector<std::string> path_;  // the keys from the outermost object on; "" in a list
  StoreMembership store_;
  bool has_root_ = false;
};

using Node = nlohmann::ordered_json;

// Only a directory has children, perhaps none.
Node NodeAt(const std::string& path, const std::string& value, Node children = nullptr) {
  return {{"Path", path},       {"CreatedIndex", 0},
          {"ModifiedIndex", 0}, {"ExpireTime", "0001-01-01T00:00:00Z"},
          {"Value", value},     {"Children", std::move(children)}};
}

Node MemberAt(const std::string& path, const Member& member) {
  Node children = Node::object();
  if (!member.name.empty() || !member.client_urls.empty()) {
    children["attributes"] = NodeAt(path + "/attributes", WriteMemberAttributes(member));
  }
  children["raftAttributes"] = NodeAt(path + "/raftAttributes", WriteRaftAttributes(member));
  return NodeAt(path, "", std::move(children));
}

}  // namespace

std::string FormatSnapName(const SnapName& name) {
  return fmt::format("{:016x}-{:016x}{}", name.term, name.index, kSnapSuffix);
}

std::optional<SnapName> ParseSnapName(std::string_view file_name) {
  if (file_name.size() != 33 + kSnapSuffix.size()) return std::nullopt;
  const SnapName name{ParseHex16(file_name.substr(0, 16)).value_or(0),
                      ParseHex16(file_name.substr(17, 16)).value_or(0)};
  return FormatSnapName(name) == file_name ? std::optional(name) : std::nullopt;
}

std::string FormatSnapDatabaseName(std::uint64_t index) {
  return fmt::format("{:016x}{}", index, kDatabaseSuffix);
}

Result<SnapListing> ListSnaps(const FileView& view, std::string_view snap_directory) {
  ASSIGN_OR_RETURN(const auto entries, view.List(snap_directory));
  SnapListing listing;
  for (const DirectoryEntry& entry : entries) {
    const std::string& name = entry.name;
    const bool file = entry.type == FileType::kRegular || entry.type == FileType::kSymlink;
    const auto snap = ParseSnapName(name);
    const auto database = ParseDatabaseName(name);
    if (snap && file) {
      listing.snaps.push_back(*snap);
    } else if (database && file) {
      listing.database_indexes.push_back(*database);
    } else if (name.ends_with(".broken")) {
      listing.broken.push_back(name);
    } else if (name.starts_with("tmp") || name.starts_with("db.tmp")) {
      listing.leftovers.push_back(name);
    } else if (name != "db") {
      listing.foreign.push_back(name);
    }
  }
  // By name, as etcd does: the term counts first.
  std::ranges::sort(listing.snaps, std::greater(),
                    [](const SnapName& it) { return std::pair(it.term, it.index); });
  std::sort(listing.database_indexes.begin(), listing.database_indexes.end());
  return listing;
}

Result<SnapFile> DecodeSnapFile(ByteView content) {
  // snappb.Snapshot.
  std::uint32_t crc = 0;
  ByteView data;
  const Status read = ReadMessage(content, "snapshot file", Field{1, crc}, Field{2, data});
  if (!read) return BadSnap("snap-malformed", "invalid file format");
  // etcd takes a checksum of 0 for an unfinished file.
  if (data.empty() || crc == 0) return BadSnap("snap-empty", "the file is empty or incomplete");
  const std::uint32_t found = Crc32c(0, data);
  if (found != crc) {
    return BadSnap("snap-crc-mismatch",
                   fmt::format("checksum mismatch (computed {:08x}, stored {:08x})", found, crc));
  }
  auto snapshot = DecodeSnapshot(data);
  if (!snapshot) return BadSnap("snap-malformed", "the Raft snapshot cannot be decoded");
  SnapFile file;
  file.metadata = std::move(snapshot->metadata);
  ASSIGN_OR_RETURN(file.store, ParseStoreJson(AsText(snapshot->data)));
  return file;
}

Result<SnapFile> ReadSnap(const FileView& view, std::string_view path) {
  ASSIGN_OR_RETURN(const auto opened, view.Open(path));
  if (opened->size() > kMaxSnapBytes) {
    return BadSnap("snap-too-large",
                   fmt::format("{} has a size of {}, but the limit is {}", Printable(path),
                               FormatSize(opened->size()), FormatSize(kMaxSnapBytes)));
  }
  ASSIGN_OR_RETURN(const Bytes content, ReadExactly(*opened, 0, opened->size()));
  auto file = DecodeSnapFile(content);
  if (!file) return Fail(std::move(file.error().Within(Printable(path))));
  const auto name = ParseSnapName(LastName(path));
  file->name = name.value_or(SnapName{file->metadata.term, file->metadata.index});
  return file;
}

Bytes EncodeSnapFile(const SnapshotMetadata& metadata, const StoreMembership& store) {
  const Bytes data = EncodeSnapshot({ToBytes(AsBytes(WriteStoreJson(store))), metadata});
  std::string encoded;
  ProtoWriter writer(encoded);
  writer.add_uint32(1, Crc32c(0, data));
  writer.add_bytes(2, ProtoView(data));
  return EncodedBytes(encoded);
}

// The v2 store inside a .snap file. etcd: server/etcdserver/api/v2store/store.go (Save, Recovery),
// node.go; paths: server/etcdserver/api/membership/storev2.go.

Result<StoreMembership> ParseStoreJson(std::string_view json) {
  StoreReader reader;
  try {
    return reader.Finish(nlohmann::json::sax_parse(json, &reader));
  } catch (const std::exception&) {  // memory, or a parser's own
    return reader.Finish(/*valid=*/false);
  }
}

std::string WriteStoreJson(const StoreMembership& store) {
  Node members = Node::object();
  for (const auto& [id, member] : store.members) {
    const std::string name = FormatMemberId(id);
    members[name] = MemberAt("/0/members/" + name, member);
  }
  Node removed = Node::object();
  for (const std::uint64_t id : store.removed) {
    const std::string name = FormatMemberId(id);
    removed[name] = NodeAt("/0/removed_members/" + name, "");
  }
  Node cluster = {{"members", NodeAt("/0/members", "", std::move(members))},
                  {"removed_members", NodeAt("/0/removed_members", "", std::move(removed))}};
  if (!store.cluster_version.empty()) {
    cluster["version"] = NodeAt("/0/version", store.cluster_version);
  }
  const Node root = {{"0", NodeAt("/0", "", std::move(cluster))},
                     {"1", NodeAt("/1", "", Node::object())}};
  // WatcherHub and Stats may be left out; an event history without its 1000 slots may not be there.
  return GoJson({{"Root", NodeAt("/", "", root)}, {"CurrentIndex", 1}, {"CurrentVersion", 2}});
}

}  // namespace rescue::raftlog
