#include "rescue/common/edit/edit.h"

#include "rescue/common/base/checksum.h"
#include "rescue/common/edit/names.h"

namespace rescue::edit {
namespace {

// File names of the log are long and differ in the middle; both ends tell which one it is.
std::string Short(std::string_view path) {
  constexpr std::size_t kMost = 64;
  constexpr std::size_t kEnds = 28;
  if (path.size() <= kMost) return Printable(path);
  return fmt::format("{}...{}", Printable(path.substr(0, kEnds)),
                     Printable(path.substr(path.size() - kEnds)));
}

std::string Owner(const Attributes& attributes) {
  return fmt::format("owner {}:{}, mode {:04o}", attributes.uid, attributes.gid, attributes.mode);
}

struct Describer {
  std::string operator()(const WriteRange& e) const {
    return fmt::format("write {} bytes at offset {} of {}{}", e.bytes.size(), e.offset,
                       Short(e.path), e.over_unreadable ? ", overwriting an unreadable range" : "");
  }
  std::string operator()(const Truncate& e) const {
    return fmt::format("set the size of {} to {} bytes", Short(e.path), e.size);
  }
  std::string operator()(const CreateFile& e) const {
    return fmt::format("create {} with {} bytes, {}", Short(e.path), e.content.size(),
                       Owner(e.attributes));
  }
  std::string operator()(const MakeDirectory& e) const {
    return fmt::format("create directory {}, {}", Short(e.path), Owner(e.attributes));
  }
  std::string operator()(const BuildDirectory& e) const {
    return fmt::format("build directory {} with at most {} bytes, {}", Short(e.path), e.bytes,
                       Owner(e.attributes));
  }
  std::string operator()(const Exchange& e) const {
    return fmt::format("exchange {} and {}", Short(e.first), Short(e.second));
  }
  std::string operator()(const Rename& e) const {
    return fmt::format("rename {} to {}", Short(e.from), Short(e.to));
  }
  std::string operator()(const Remove& e) const { return fmt::format("remove {}", Short(e.path)); }
};

// Feeds a hash with fields whose borders cannot be shifted: every text carries its length.
class Digest {
 public:
  void Add(std::uint64_t value) {
    const ul64 disk = value;
    hasher_.Update(BytesOf(disk));
  }
  void Add(ByteView bytes) {
    Add(bytes.size());
    hasher_.Update(bytes);
  }
  void Add(std::string_view text) { Add(AsBytes(text)); }
  void Add(const Attributes& attributes) {
    Add(attributes.mode);
    Add(attributes.uid);
    Add(attributes.gid);
    Add(attributes.xattrs.size());
    for (const auto& [name, value] : attributes.xattrs) {
      Add(name);
      Add(value);
    }
  }
  std::string Finish() { return ToHex(hasher_.Finish()); }

 private:
  Sha256Hasher hasher_;
};

}  // namespace

std::string Describe(const Edit& edit) { return std::visit(Describer{}, edit); }

std::uint64_t BytesWritten(const Edit& edit) {
  if (const auto* write = std::get_if<WriteRange>(&edit)) return write->bytes.size();
  if (const auto* create = std::get_if<CreateFile>(&edit)) return create->content.size();
  if (const auto* build = std::get_if<BuildDirectory>(&edit)) return build->bytes;
  return 0;
}

std::string Fingerprint(const EditList& edits) {
  Digest digest;
  digest.Add(edits.size());
  for (const Edit& edit : edits) {
    // Journals have kept these numbers; 6 was a kind of edit that nothing ever made.
    digest.Add(edit.index() + (edit.index() < 6 ? 0 : 1));
    ForEachField(edit, [&](const char*, const auto& value) { digest.Add(value); });
    const auto* write = std::get_if<WriteRange>(&edit);
    if (write != nullptr && write->over_unreadable) digest.Add(1);
  }
  return digest.Finish();
}

}  // namespace rescue::edit
