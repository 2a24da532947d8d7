#include "rescue/unlock/disk/images.h"

#include <fcntl.h>

#include <cctype>
#include <filesystem>

#include "rescue/unlock/disk/refusals.h"
#include "rescue/unlock/disk/tree.h"

namespace rescue::disk {

namespace fs = std::filesystem;
namespace {

constexpr std::size_t kMostFiles = 2000;
constexpr std::uint64_t kMostText = 64 * kKiB;
constexpr std::string_view kParent = "parentFileNameHint";

// Microsoft's names are UTF-16, in either order. Several zeros end a name.
std::string WithoutZeros(ByteView bytes) {
  std::string text;
  std::size_t zeros = 0;
  for (const char letter : AsText(bytes)) {
    zeros = letter == '\0' ? zeros + 1 : 0;
    if (zeros == 2) text += '\n';
    if (zeros == 0) text += letter;
  }
  return text;
}

// Each is read as far as the name of what lies below it.
struct Qcow2 {
  std::uint8_t magic[4];
  ub32 version;
  ub64 name_at;
  ub32 name_size;
};
struct Vmdk {
  std::uint8_t start[28];
  ul64 text_at;  // sectors
  ul64 text_size;
};

// What an image says of others: their names are in it, among other things. Empty: it is none, or
// stands alone.
struct Mentions {
  std::string below;  // what it goes on with
  std::string parts;  // what it consists of
};

Mentions OfDescriptor(std::string text) {
  // 'parentFileNameHint="cp-0.vmdk"', then lines like 'RW 62914560 VMFS "cp-0-flat.vmdk"'.
  const std::size_t at = std::min(text.find(kParent), text.size());
  const std::size_t end = std::min(text.find('\n', at), text.size());
  std::string below = text.substr(at, end - at);
  text.erase(at, end - at);
  return {std::move(below), std::move(text)};
}

Mentions Read(const fs::path& path) {
  const UniqueFd file(::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK));
  const Bytes head = ReadSome(file.get(), 0, kKiB);
  const std::string_view start = AsText(head);
  const auto text_at = [&](std::uint64_t offset, std::uint64_t size) {
    return std::string(AsText(ReadSome(file.get(), offset, size)));
  };
  if (start.starts_with("QFI\xfb")) {
    const auto header = ByteReader(head).Read<Qcow2>();
    if (!header || header->name_at == 0) return {};
    return {text_at(header->name_at, std::min<std::uint64_t>(header->name_size, kKiB)), ""};
  }
  if (start.starts_with("# Disk DescriptorFile")) return OfDescriptor(text_at(0, kMostText));
  if (start.starts_with("KDMV")) {
    const auto header = ByteReader(head).Read<Vmdk>();
    if (!header || header->text_at > kMostText) return {};
    return OfDescriptor(text_at(header->text_at * kSector,
                                std::min<std::uint64_t>(header->text_size * kSector, kMostText)));
  }
  // A VHD's second header, and the region of a VHDX that says what it is.
  if (start.starts_with("conectix")) return {WithoutZeros(ReadSome(file.get(), 512, kKiB)), ""};
  if (start.starts_with("vhdxfile")) {
    return {WithoutZeros(ReadSome(file.get(), kMiB, 3 * kMiB)), ""};
  }
  return {};
}

// As a whole name: "cp-0.img" is not in "old-cp-0.img".
bool Names(std::string_view text, std::string_view name) {
  const auto is_part = [](char letter) {
    return std::isalnum(static_cast<unsigned char>(letter)) != 0 || letter == '-' ||
           letter == '_' || letter == '.';
  };
  for (std::size_t at = text.find(name); at != std::string_view::npos;
       at = text.find(name, at + 1)) {
    const std::size_t end = at + name.size();
    // Of a VHDX, the next word follows at once.
    const bool goes_on = end < text.size() && is_part(text[end]) &&
                         std::isalpha(static_cast<unsigned char>(text[end])) == 0;
    if ((at == 0 || !is_part(text[at - 1])) && !goes_on) return true;
  }
  return false;
}

struct Image {
  fs::path path;
  fs::file_time_type changed;
  Mentions mentions;
};

void ReadFolder(const fs::path& folder, std::vector<Image>& images) {
  std::error_code error;
  for (const auto& entry : fs::directory_iterator(folder, error)) {
    if (images.size() >= kMostFiles) return;
    if (!entry.is_regular_file(error)) continue;
    Mentions mentions = Read(entry.path());
    if (mentions.below.empty() && mentions.parts.empty()) continue;
    images.push_back({entry.path(), entry.last_write_time(error), std::move(mentions)});
  }
}

}  // namespace

std::string NewerImage(const std::string& image) {
  std::error_code error;
  const fs::path path = fs::canonical(image, error);
  if (error || !fs::is_regular_file(path, error)) return {};
  std::vector<Image> images;
  ReadFolder(path.parent_path(), images);
  // Proxmox has a folder for each machine; those that were cloned from a template lie over its
  // image.
  if (path.filename().string().starts_with("base-")) {
    for (const auto& entry : fs::directory_iterator(path.parent_path().parent_path(), error)) {
      if (entry.path() != path.parent_path()) ReadFolder(entry.path(), images);
    }
  }
  std::ranges::sort(images, std::greater(), &Image::changed);
  std::set<std::string> names = {path.filename()};
  std::string newest;
  // Each round finds what lies over the last one, or what that is a part of.
  const auto is_next = [&](const Image& one, std::string Mentions::* kind) {
    return !names.contains(one.path.filename()) &&
           std::ranges::any_of(
               names, [&](const std::string& name) { return Names(one.mentions.*kind, name); });
  };
  while (true) {
    const auto whole =
        std::ranges::find_if(images, [&](auto& one) { return is_next(one, &Mentions::parts); });
    const auto above =
        std::ranges::find_if(images, [&](auto& one) { return is_next(one, &Mentions::below); });
    if (whole == images.end() && above == images.end()) return newest;
    if (whole == images.end()) newest = above->path;
    names.insert((whole == images.end() ? above : whole)->path.filename());
  }
}

void RefuseOlderImage(const std::string& image, FoundDisk& disk) {
  const std::string newest = NewerImage(image);
  if (newest.empty()) return;
  disk.is_candidate = false;
  Prose next = FromMarkup(Reason("older-image").row().next);
  FillIn(next, "NEWEST", ShellWord(newest));
  Refuse(disk, "older_image",
         fmt::format(
             "this image is outdated: its virtual machine wrote later changes to the overlay {}",
             Printable(newest, 200)),
         std::move(next));
}

}  // namespace rescue::disk
