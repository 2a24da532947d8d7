#include "rescue/unlock/disk/lvm.h"

#include "rescue/common/base/json.h"
#include "rescue/unlock/disk/block_device.h"
#include "rescue/unlock/disk/refusals.h"

namespace rescue::disk {
namespace {

constexpr std::uint64_t kMaxText = kMiB;  // areas are 1 MiB, and hold a text twice
constexpr std::uint64_t kAreaMagicSize = 16;

// lib/label/label.h and lib/format_text/layout.h of LVM2.
struct Label {
  std::uint8_t id[8];  // "LABELONE"
  ul64 sector;
  ul32 crc;  // of all that follows in the sector
  ul32 offset;
  std::uint8_t type[8];  // "LVM2 001"
};
struct MemberHeader {
  std::uint8_t id[32];
  ul64 size;
};
struct Place {
  ul64 offset;
  ul64 size;
};
struct AreaHeader {
  ul32 crc;  // of all that follows in the sector
  std::uint8_t magic[kAreaMagicSize];
  ul32 version;
  ul64 start;
  ul64 size;
};
struct TextPlace {
  ul64 offset;  // in the area
  ul64 size;
  ul32 crc;
  ul32 flags;
};
constexpr std::uint32_t kIgnored = 1;  // this copy is switched off

std::unexpected<Error> Damaged(std::string_view why) {
  return RefuseDisk("lvm-damaged", fmt::format("invalid LVM metadata: {}", why));
}

// zlib's CRC from another start, and without the inversion at either end.
std::uint32_t LvmCrc(ByteView bytes) { return ~Crc32(bytes, ~0xf597a6cfU); }

// "AbCdEf...": shown, and written in the text, as 6-4-4-4-4-4-6.
std::string WithDashes(std::string_view id) {
  std::string text(id);
  for (const std::size_t at : {6U, 11U, 16U, 21U, 26U, 31U}) text.insert(at, "-");
  return text;
}

// The first sector with a good label, from the label on.
Result<Bytes> FindLabel(const ReadAt& read) {
  ASSIGN_OR_RETURN(const Bytes start, read(0, 4 * kSector));
  for (std::uint64_t sector = 0; sector < 4; ++sector) {
    const auto bytes = Slice(start, sector * kSector, kSector);
    if (!bytes) break;
    const auto label = ByteReader(*bytes).Read<Label>();
    if (AsText(BytesOf(label->id)) != "LABELONE" || AsText(BytesOf(label->type)) != "LVM2 001" ||
        label->sector != sector || LvmCrc(bytes->subspan(offsetof(Label, offset))) != label->crc) {
      continue;
    }
    const auto rest =
        Slice(*bytes, label->offset, kSector - std::min<std::uint64_t>(label->offset, kSector));
    if (rest) return ToBytes(*rest);
  }
  return Damaged("the first four sectors contain no valid LVM label");
}

// A list that ends with a pair of zeros.
std::optional<std::vector<Place>> ReadPlaces(ByteReader& reader) {
  std::vector<Place> places;
  while (const auto place = reader.Read<Place>()) {
    if (place->offset == 0 && place->size == 0) return places;
    places.push_back(*place);
  }
  return std::nullopt;
}

// The text in force; empty when there is none in this area. The area is a ring behind its header.
Result<std::string> ReadText(const ReadAt& read, const Place& area, std::uint64_t device_size) {
  if (area.size <= kSector || area.size > device_size || area.offset > device_size - area.size) {
    return Damaged("a metadata area extends beyond the end of the disk");
  }
  ASSIGN_OR_RETURN(const Bytes block, read(area.offset, kSector));
  ByteReader reader(block);
  const auto header = reader.Read<AreaHeader>();
  const auto place = reader.Read<TextPlace>();
  constexpr std::string_view kMagic(" LVM2 x[5A%r0N*>", kAreaMagicSize);
  if (!place || AsText(BytesOf(header->magic)) != kMagic || header->version != 1 ||
      header->start != area.offset || header->size != area.size ||
      LvmCrc(ByteView(block).subspan(sizeof(ul32))) != header->crc) {
    return Damaged("the header of a metadata area is corrupt");
  }
  if ((place->offset == 0 && place->size == 0) || (place->flags & kIgnored) != 0) return "";
  const std::uint64_t ring = area.size - kSector;
  if (place->offset < kSector || place->offset >= area.size || place->size > ring ||
      place->size > kMaxText) {
    return Damaged(
        fmt::format("a record of {} bytes at offset {} does not fit a metadata area of {} bytes",
                    place->size.Get(), place->offset.Get(), area.size.Get()));
  }
  const std::uint64_t first = std::min<std::uint64_t>(place->size, area.size - place->offset);
  ASSIGN_OR_RETURN(Bytes text, read(area.offset + place->offset, first));
  if (first < place->size) {
    ASSIGN_OR_RETURN(const Bytes rest, read(area.offset + kSector, place->size - first));
    Append(text, rest);
  }
  if (text.size() != place->size || LvmCrc(text) != place->crc) {
    return Damaged("checksum mismatch in the metadata text");
  }
  const std::string_view whole = AsText(text);
  return std::string(whole.substr(0, whole.find('\0')));
}

using nlohmann::json;

// Larger numbers would not stay what they are when extents become sectors and bytes.
constexpr std::uint64_t kMaxCount = std::uint64_t{1} << 32;
constexpr std::uint64_t kMaxExtent = std::uint64_t{1} << 25;  // sectors; lvm's default is 2^13
constexpr std::uint64_t kMaxVolume = std::uint64_t{1} << 54;  // sectors

std::uint64_t NumberOf(const json& section, const char* key, std::uint64_t limit = kMaxCount) {
  const auto found = section.find(key);
  if (found == section.end() || !found->is_number_unsigned()) return limit + 1;
  return std::min(found->get<std::uint64_t>(), limit + 1);
}

bool Lists(const json& section, const char* key, std::string_view word) {
  const auto found = section.find(key);
  return found != section.end() && found->is_array() && compat::Contains(*found, json(word));
}

// The sections below this name, by theirs.
std::vector<std::pair<std::string, const json*>> Sections(const json& above, const char* name) {
  std::vector<std::pair<std::string, const json*>> found;
  const auto section = above.find(name);
  if (section == above.end() || !section->is_object()) return found;
  for (const auto& [key, value] : section->items()) {
    if (value.is_object()) found.emplace_back(key, &value);
  }
  return found;
}

class GroupReader {
 public:
  explicit GroupReader(const json& text) : text_(text) {}

  Result<LvmGroup> Read() {
    group_.id = TextAt(text_, "/id");
    group_.sequence = NumberOf(text_, "seqno");
    group_.extent = NumberOf(text_, "extent_size", kMaxExtent);
    if (group_.extent == 0 || group_.extent > kMaxExtent || group_.id.empty()) {
      return Damaged("the volume group has no UUID or an invalid extent size");
    }
    for (const auto& [name, disk] : Sections(text_, "physical_volumes")) {
      RETURN_IF_ERROR(ReadDisk(name, *disk));
    }
    for (const auto& [name, volume] : Sections(text_, "logical_volumes")) {
      for (const auto& [number, segment] : Segments(*volume)) ReadSnapshot(name, *volume, *segment);
    }
    for (const auto& [name, volume] : Sections(text_, "logical_volumes")) {
      RETURN_IF_ERROR(ReadVolume(name, *volume));
    }
    RETURN_IF_ERROR(RefuseOverlaps());
    return std::move(group_);
  }

 private:
  struct Used {
    std::size_t disk = 0;
    std::uint64_t start = 0;
    std::uint64_t count = 0;
    auto operator<=>(const Used&) const = default;
  };

  Status ReadDisk(const std::string& name, const json& section) {
    LvmDisk disk{TextAt(section, "/id"), TextAt(section, "/device"), NumberOf(section, "pe_start"),
                 NumberOf(section, "pe_count")};
    if (disk.id.empty() || disk.start > kMaxCount || disk.extents > kMaxCount) {
      return Damaged(fmt::format("{} has no UUID or an invalid extent range", Printable(name, 40)));
    }
    if (compat::Contains(group_.disks, disk.id, &LvmDisk::id)) {
      return Damaged("two physical volumes have the same UUID");
    }
    numbers_.emplace(name, group_.disks.size());
    group_.disks.push_back(std::move(disk));
    return {};
  }

  // Beside a snapshot and its origin, which look like any other volume, is a third one that names
  // both (lib/snapshot/snapshot.c of LVM2). A thin one names its origin itself; when it can be
  // written, it may be the one that is in use.
  void ReadSnapshot(const std::string& name, const json& volume, const json& segment) {
    const std::string type = TextAt(segment, "/type");
    const std::string origin = TextAt(segment, "/origin");
    if (type == "thin") {
      if (!origin.empty() && !Lists(volume, "status", "WRITE")) origins_[name] = origin;
      if (const std::string back = TextAt(segment, "/merge"); !back.empty()) merges_[back] = name;
    }
    if (type != "snapshot") return;
    const std::string merging = TextAt(segment, "/merging_store");
    const std::string snapshot = merging.empty() ? TextAt(segment, "/cow_store") : merging;
    origins_[snapshot] = origin;
    (merging.empty() ? snapshots_ : merges_)[origin] = snapshot;
  }

  // In the order of their numbers.
  static std::vector<std::pair<std::uint64_t, const json*>> Segments(const json& volume) {
    std::vector<std::pair<std::uint64_t, const json*>> found;
    for (const auto& [key, value] : volume.items()) {
      if (value.is_object() && key.starts_with("segment")) {
        found.emplace_back(NumberOf(value, "start_extent"), &value);
      }
    }
    std::ranges::sort(found);
    return found;
  }

  Status ReadVolume(const std::string& name, const json& section) {
    LvmVolume volume{name,          TextAt(section, "/id"), {}, {}, origins_[name],
                     merges_[name], snapshots_[name]};
    if (Lists(section, "status", "LOCKED") || Lists(section, "status", "PVMOVE")) {
      volume.kind = "pvmove";
    } else if (!volume.older_state_of.empty()) {
      volume.kind = "snapshot";
    }
    std::uint64_t next = 0;
    for (const auto& [start, segment] : Segments(section)) {
      const std::string type = TextAt(*segment, "/type");
      if (type == "snapshot") return {};
      if (type == "striped") {
        ASSIGN_OR_RETURN(Stretch read, ReadSegment(name, *segment, next));
        next = read.start + read.length;
        // An area that is no disk, but another volume.
        if (read.areas.empty() && volume.kind.empty()) volume.kind = "stacked";
        volume.segments.push_back(std::move(read));
        continue;
      }
      if (volume.kind.empty()) volume.kind = type.empty() ? "unknown" : Printable(type, 40);
      volume.segments.push_back(
          {start, std::min(NumberOf(*segment, "extent_count"), kMaxCount), 0, {}});
    }
    const std::string lock = TextAt(text_, "/lock_type");
    if (volume.kind.empty() && !lock.empty() && lock != "none") volume.kind = "shared";
    // Hidden ones are parts of others, and pools hold others' data.
    if (!Lists(section, "status", "VISIBLE") || volume.kind.contains("-pool")) return {};
    if (volume.kind.empty() && volume.segments.empty()) return {};
    group_.volumes.push_back(std::move(volume));
    return {};
  }

  Result<Stretch> ReadSegment(const std::string& volume, const json& section,
                              std::uint64_t expected) {
    const auto bad = [&](std::string_view why) {
      return Damaged(fmt::format("volume {}: a segment {}", Printable(volume, 60), why));
    };
    Stretch segment{NumberOf(section, "start_extent"), NumberOf(section, "extent_count"), 0, {}};
    if (segment.start != expected) return bad("does not start where the previous segment ends");
    if (segment.length == 0 || segment.length > kMaxCount ||
        (segment.start + segment.length) * group_.extent > kMaxVolume) {
      return bad("has an invalid size");
    }
    const auto list = section.find("stripes");
    const std::uint64_t stripes = NumberOf(section, "stripe_count");
    if (list == section.end() || !list->is_array() || stripes == 0 || stripes > list->size() ||
        list->size() != 2 * stripes || segment.length % stripes != 0) {
      return bad("has no valid location");
    }
    if (stripes > 1) {
      segment.stripe = NumberOf(section, "stripe_size");
      if (segment.stripe == 0 || segment.stripe > kMaxExtent ||
          group_.extent % segment.stripe != 0) {
        return bad("has an invalid stripe size");
      }
    }
    const std::uint64_t each = segment.length / stripes;
    for (std::size_t i = 0; i < list->size(); i += 2) {
      const json& name = (*list)[i];
      const json& start = (*list)[i + 1];
      if (!name.is_string() || !start.is_number_unsigned()) return bad("has no valid location");
      const auto disk = numbers_.find(name.get<std::string>());
      if (disk == numbers_.end()) return Stretch{segment.start, segment.length, 0, {}};
      const std::uint64_t first = start.get<std::uint64_t>();
      const std::uint64_t extents = group_.disks[disk->second].extents;
      if (first > extents || each > extents - first)
        return bad("extends beyond its physical volume");
      segment.areas.push_back({disk->second, first});
      used_.push_back({disk->second, first, each});
    }
    return segment;
  }

  Status RefuseOverlaps() {
    std::ranges::sort(used_);
    for (std::size_t i = 1; i < used_.size(); ++i) {
      const Used& before = used_[i - 1];
      if (before.disk == used_[i].disk && before.start + before.count > used_[i].start) {
        return Damaged(fmt::format("two logical volumes overlap on {}",
                                   Printable(group_.disks[before.disk].id, 40)));
      }
    }
    return {};
  }

  const json& text_;
  LvmGroup group_;
  std::map<std::string, std::size_t> numbers_;  // of disks, by their names in the text
  // Volumes by the names of their snapshots, and the other way round.
  std::map<std::string, std::string> origins_;
  std::map<std::string, std::string> snapshots_;
  std::map<std::string, std::string> merges_;
  std::vector<Used> used_;
};

}  // namespace

Result<LvmMember> ReadLvmMember(const ReadAt& read, std::uint64_t size) {
  ASSIGN_OR_RETURN(const Bytes label, FindLabel(read));
  ByteReader reader(label);
  const auto header = reader.Read<MemberHeader>();
  // The first list is of the areas with data.
  const auto areas = header && ReadPlaces(reader) ? ReadPlaces(reader) : std::nullopt;
  if (!areas) return Damaged("the label is truncated");
  LvmMember member;
  member.id = WithDashes(AsText(BytesOf(header->id)));
  Status damage;
  for (const Place& area : *areas) {
    auto text = ReadText(read, area, size);
    auto group = text && !text->empty() ? ParseLvmGroup(*text) : Result<LvmGroup>(LvmGroup());
    // Each copy by itself says all that there is to say.
    if (!text || !group) {
      damage = Fail(text ? std::move(group).error() : std::move(text).error());
      continue;
    }
    if (text->empty()) continue;
    if (!member.group || group->sequence > member.group->sequence) member.group = *std::move(group);
  }
  if (!member.group) RETURN_IF_ERROR(damage);
  return member;
}

Result<LvmGroup> ParseLvmGroup(std::string_view text) {
  const auto parsed = ParseLvmText(text);
  if (!parsed) return Damaged(parsed.error());
  if (TextAt(*parsed, "/contents") != "Text Format Volume Group" ||
      NumberOf(*parsed, "version") != 1) {
    return Damaged("the LVM metadata does not describe a volume group");
  }
  const auto is_section = [](const json& value) { return value.is_object(); };
  const auto section = std::ranges::find_if(*parsed, is_section);
  if (std::ranges::count_if(*parsed, is_section) != 1)
    return Damaged("the metadata text must describe exactly one volume group");
  auto group = GroupReader(*section).Read();
  if (group) group->name = section.key();
  return group;
}

}  // namespace rescue::disk
