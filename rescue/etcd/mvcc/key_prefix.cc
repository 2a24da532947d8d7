#include "rescue/etcd/mvcc/key_prefix.h"

#include "rescue/etcd/kubernetes/key.h"

namespace rescue::etcd {
namespace {

// These bound the memory, whatever the keys are.
constexpr std::size_t kMaxRows = 20'000;
constexpr std::size_t kMaxPrefixBytes = 256;
// More subdirectories than this are IDs, and their parent says more than any one of them.
constexpr std::size_t kMaxChildren = 256;

// Returns the key through the first slash at or after `from`, or an empty string.
std::string_view ThroughSlash(std::string_view key, std::size_t from) {
  const std::size_t slash = key.find('/', from);
  return slash == std::string_view::npos ? std::string_view() : key.substr(0, slash + 1);
}

std::string_view RootPrefix(std::string_view key) {
  if (const std::string_view directory = ThroughSlash(key, 1); !directory.empty()) return directory;
  if (const std::size_t colon = key.find(':'); colon != std::string_view::npos) {
    return key.substr(0, colon + 1);
  }
  return key.substr(0, key.find_first_of("0123456789"));
}

// An API group, and "services", have their resources one level further down.
bool IsGroup(std::string_view directory) {
  return directory.contains('.') || directory == "services/";
}

std::string_view ResourcePrefix(std::string_view key, std::size_t root_size) {
  const std::string_view first = ThroughSlash(key, root_size);
  if (first.empty()) return {};
  if (!IsGroup(first.substr(root_size))) return first;
  const std::string_view second = ThroughSlash(key, first.size());
  return second.empty() ? first : second;
}

std::string ResourceOf(std::string_view prefix, std::size_t root_size) {
  if (const auto object = kubernetes::ParseKey(std::string(prefix) + "name")) {
    return object->resource;
  }
  return std::string(prefix.substr(root_size, prefix.size() - root_size - 1));
}

std::uint8_t HashOfStart(std::string_view key) {
  std::array<std::uint64_t, 2> start{};
  if (key.size() >= sizeof(start)) std::memcpy(start.data(), key.data(), sizeof(start));
  return static_cast<std::uint8_t>((start[0] + start[1]) * 0x9E37'79B9'7F4A'7C15 >> 56);
}

}  // namespace

std::string PrefixUsage::Label() const {
  if (prefix.empty()) return "other keys";
  return Printable(resource.empty() ? prefix : resource, 60);
}

PrefixTable::Root* PrefixTable::RootOf(std::string_view key) {
  std::string_view prefix = within_.empty() ? RootPrefix(key) : ThroughSlash(key, within_.size());
  if (prefix.empty()) prefix = within_;
  if (const auto known = roots_.find(prefix); known != roots_.end()) return &known->second;
  if (prefix.empty() || rows_created_ >= kMaxRows) return nullptr;
  ++rows_created_;
  Root& root = roots_[std::string(prefix)];
  root.row.prefix = prefix;
  root.is_split = within_.empty() && prefix.ends_with('/');
  root.is_kubernetes = kubernetes::IsObjectKey(root.row.prefix + "pods/name");
  return &root;
}

PrefixUsage& PrefixTable::RowOf(std::string_view key) {
  PrefixUsage*& recent = recent_[HashOfStart(key)];
  if (recent != nullptr && key.starts_with(recent->prefix)) return *recent;
  if (key.empty() || !key.starts_with(within_)) return ignored_;
  key = key.substr(0, within_.size() + kMaxPrefixBytes);
  Root* const root = RootOf(key);
  if (root == nullptr) return others_;
  if (!root->is_split) return root->row;
  PrefixUsage& row = RowBelow(*root, key);
  const std::string_view below = std::string_view(row.prefix).substr(root->row.prefix.size());
  const bool has_rows_below =
      below.empty() || (root->is_kubernetes && ThroughSlash(below, 0) == below && IsGroup(below));
  if (!has_rows_below) recent = &row;
  return row;
}

PrefixUsage& PrefixTable::RowBelow(Root& root, std::string_view key) {
  const std::size_t root_size = root.row.prefix.size();
  const std::string_view prefix =
      root.is_kubernetes ? ResourcePrefix(key, root_size) : ThroughSlash(key, root_size);
  auto& children = root.children;
  if (const auto known = children.find(prefix); known != children.end()) return known->second;
  if (prefix.empty() || rows_created_ >= kMaxRows) return root.row;
  if (children.size() == kMaxChildren && !root.is_kubernetes) {
    root.is_split = false;
    return root.row;
  }
  ++rows_created_;
  PrefixUsage& child = children[std::string(prefix)];
  child.prefix = prefix;
  if (root.is_kubernetes) child.resource = ResourceOf(prefix, root_size);
  return child;
}

std::vector<PrefixUsage> PrefixTable::Rows() const {
  std::vector<PrefixUsage> rows;
  for (const auto& [prefix, root] : roots_) {
    const std::size_t own = rows.size();
    rows.push_back(root.row);
    for (const auto& [name, child] : root.children) {
      if (root.is_split) {
        rows.push_back(child);
        continue;
      }
      rows[own].keys += child.keys;
      rows[own].live_bytes += child.live_bytes;
      rows[own].history_bytes += child.history_bytes;
    }
  }
  rows.push_back(others_);
  std::erase_if(rows, [](const PrefixUsage& row) { return row.bytes() == 0; });
  std::ranges::stable_sort(rows, std::greater(), &PrefixUsage::bytes);
  return rows;
}

}  // namespace rescue::etcd
