#include "tests/support/tree_snapshot.h"

namespace rescue::testing {

namespace {

// In pieces: under a sanitizer, a vector as large as a file takes longer to make than the file to
// read.
Sha256Digest DigestOfFile(const FileView& view, const std::string& path) {
  static Bytes piece(kMiB);
  const auto file = view.Open(path).value();
  Sha256Hasher hasher;
  for (std::uint64_t at = 0; at < file->size();) {
    const std::size_t size = file->ReadAt(at, piece).value();
    hasher.Update(std::span(piece).first(size));
    at += size;
  }
  return hasher.Finish();
}

}  // namespace

Tree TreeOf(const FileView& view, std::string_view skip) {
  Tree tree;
  std::vector<std::string> left = {""};
  while (!left.empty()) {
    const std::string path = std::move(left.back());
    left.pop_back();
    if (path == skip) continue;
    TreeEntry& entry = tree[path];
    entry.status = view.Stat(path).value();
    if (entry.status.type == FileType::kRegular) {
      entry.content = DigestOfFile(view, path);
    }
    if (entry.status.type != FileType::kDirectory) continue;
    const auto names = view.List(path).value();
    for (const DirectoryEntry& name : names) left.push_back(JoinPath(path, name.name));
  }
  return tree;
}

std::string FirstDifference(const Tree& a, const Tree& b) {
  for (const auto& [path, entry] : a) {
    const auto other = b.find(path);
    if (other == b.end()) return fmt::format("'{}' is missing", path);
    if (entry.content != other->second.content) return fmt::format("content of '{}'", path);
    const FileStatus& left = entry.status;
    const FileStatus& right = other->second.status;
    if (left.type != right.type) return fmt::format("type of '{}'", path);
    if (left.size != right.size) return fmt::format("size of '{}'", path);
    if (left.attributes != right.attributes) return fmt::format("attributes of '{}'", path);
    if (left.modified != right.modified) {
      return fmt::format("time of '{}': {} and {}", path, left.modified, right.modified);
    }
  }
  for (const auto& [path, entry] : b) {
    if (!a.contains(path)) return fmt::format("'{}' is new", path);
  }
  return std::string(kSame);
}

}  // namespace rescue::testing
