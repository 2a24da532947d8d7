// A node's files, by their paths on the running node, wherever they are seen from: one of its
// volumes, the machine itself, or a container that has the machine's root somewhere else.
#pragma once

#include "rescue/advice/node/kinds.h"
#include "rescue/common/base/base.h"
#include "rescue/common/base/file.h"

namespace rescue::node {

// The directory in which a container sees the root of its node.
inline constexpr std::string_view kHostRoot = "host";

// What a node mounts over one of its directories: what lies there on the volume below is not what
// its etcd uses.
struct NodeMount {
  std::string at;  // on the node
  // As its files name it: "LABEL=etcd"; of a bind mount the directory, of a subvolume of btrfs its
  // place below the volume's top.
  std::string what;
  enum class From { kElsewhere, kDirectory, kSubvolume } from = From::kElsewhere;
  std::string path;  // in the view, of what lies below
};

class NodeFiles {
 public:
  // `above` is where the node's root is in the view ("" or "host"); nothing: the view is a volume,
  // of which the kind's places say where it is mounted. One without places of its own is the node's
  // root, its /var, or the root of an ostree system.
  NodeFiles(const FileView& view, const NodeKind& kind, std::optional<std::string> above = {},
            std::span<const NodeMount> mounted = {})
      : view_(&view), kind_(&kind), above_(std::move(above)), mounted_(mounted) {}

  // What /etc/fstab and systemd's units mount, the innermost first.
  std::vector<NodeMount> ReadMounted() const;
  // The one from elsewhere that has a path of the node, perhaps by way of bind mounts; null: none.
  const NodeMount* MountOf(std::string_view node_path) const;
  // In the view, for a path on the running node ("/var/lib/etcd"). With '*', which stands for any
  // one name, those that are there; otherwise one, whether it is there or not. None: it is
  // elsewhere.
  std::vector<std::string> PathsOf(std::string_view node_path) const;
  // The newest of them: an ostree system keeps the files of its former version, too.
  std::optional<std::string> PathOf(std::string_view node_path) const;
  // The same, when it is there.
  std::optional<std::string> Find(std::string_view node_path) const;
  // A small text file; nothing when there is none.
  std::optional<std::string> Text(std::string_view node_path) const;
  bool IsTooLarge(std::string_view node_path) const;  // for Text
  // A warning for each file that Text has skipped because of its size.
  const std::set<std::string>& skipped() const { return skipped_; }
  // Names in a directory, sorted.
  std::vector<std::string> Names(std::string_view node_path) const;
  // For people, a path in the view: of a machine it is a whole one.
  std::string Shown(std::string_view path) const {
    return fmt::format("{}{}", above_ ? "/" : "", path);
  }

  const FileView& view() const { return *view_; }
  bool is_machine() const { return above_.has_value(); }

 private:
  std::span<const Place> Places() const;
  // Where bind mounts lead a path of the node, and what is mounted there.
  const NodeMount* Follow(std::string& path) const;

  const FileView* view_;
  const NodeKind* kind_;
  std::optional<std::string> above_;
  std::span<const NodeMount> mounted_;
  mutable std::set<std::string> skipped_;
};

// "/var//lib/./etcd/" -> "/var/lib/etcd"
std::string NormalPath(std::string_view path);

// What follows a directory in a path; nothing for a path outside of it.
std::optional<std::string_view> After(std::string_view path, std::string_view directory);

// Whether the paths are equal, or one of them is below the other.
inline bool AreNested(std::string_view a, std::string_view b) { return After(a, b) || After(b, a); }

// Returns a path of a volume for a message.
inline std::string ShownOnVolume(std::string_view path) {
  return path.empty() ? "the root directory" : Printable(path);
}

bool IsDirectory(const FileView& view, std::string_view path);

// None when the directory cannot be listed.
inline std::vector<DirectoryEntry> EntriesOf(const FileView& view, std::string_view path) {
  return view.List(path).value_or(std::vector<DirectoryEntry>());
}

// True when the directory holds member/; a link out of the view does not count.
bool HoldsMember(const FileView& view, std::string_view path);

// Shows a directory of a view as a view of its own.
class Below final : public FileView {
 public:
  Below(const FileView& view, std::string_view top) : view_(view), top_(top) {}

  Result<std::unique_ptr<ReadableFile>> Open(std::string_view path) const override {
    return view_.Open(JoinPath(top_, path));
  }
  Result<FileStatus> Stat(std::string_view path) const override {
    return view_.Stat(JoinPath(top_, path));
  }
  Result<std::vector<DirectoryEntry>> List(std::string_view path) const override {
    return view_.List(JoinPath(top_, path));
  }
  std::uint64_t StorageOf(std::string_view path) const override {
    return view_.StorageOf(JoinPath(top_, path));
  }

 private:
  const FileView& view_;
  std::string top_;
};

}  // namespace rescue::node
