#include "rescue/unlock/disk/tree.h"

#include <catch2/catch_test_macros.hpp>
#include <catch2/matchers/catch_matchers_string.hpp>

#include "rescue/unlock/disk/ext4.h"
#include "rescue/unlock/disk/tree_testing.h"
#include "tests/support/fixtures.h"

namespace rescue::disk {
namespace {

using Catch::Matchers::ContainsSubstring;
using rescue::testing::ReadFileBytes;
using rescue::testing::TemporaryDirectory;
using rescue::testing::WriteFileBytes;
using testing::GroupText;
using testing::kMemberId;
using testing::MakeGpt;
using testing::MakeMember;
using testing::Put;

constexpr std::string_view kOtherId = "bbbbbb-ghij-klmn-opqr-stuv-wxyz-ABCDEF";
constexpr std::size_t kMemberSize = 2 * kMiB;
// Where an extent of GroupText's group lies on its disk, in bytes.
constexpr std::size_t Extent(std::size_t number) { return 64 * kKiB + number * 4 * kKiB; }

// What a swap area has at the end of its first page; libblkid knows it wherever it lies.
void PutSwap(Bytes& disk, std::size_t at) {
  Put(disk, at + 4086, "SWAPSPACE2");
  disk[at + 1024] = std::byte{1};
  disk[at + 1028] = std::byte{10};
}

struct Files {
  TemporaryDirectory directory;

  std::string Add(const std::string& name, const Bytes& content) const {
    WriteFileBytes(directory.path() / name, content);
    return directory.path() / name;
  }
  FoundDisk Examine(const std::string& name) const {
    const auto disk = ExamineDisk(directory.path() / name);
    REQUIRE(disk);
    return *disk;
  }
  // What is there by its name below the folder, and what it is.
  std::map<std::string, std::string> Volumes(const std::vector<std::string>& names,
                                             const std::string& named = {}) const {
    std::vector<FoundDisk> disks;
    disks.reserve(names.size());
    for (const auto& name : names) disks.push_back(Examine(name));
    AddVolumes(disks, named.empty() ? named : (directory.path() / named).string());
    std::map<std::string, std::string> found;
    for (const FoundDisk& disk : disks) {
      found[disk.path.substr(directory.path().string().size() + 1)] = disk.content;
    }
    return found;
  }
};
using Contents = std::map<std::string, std::string>;

TEST_CASE("A volume in a partition of an image file is read through both") {
  const Files files;
  Bytes disk = MakeGpt({{40, 8}, {2048, kMemberSize / 512}}, 8 * kMiB);
  Bytes member = MakeMember(GroupText(kMemberId));
  PutSwap(member, Extent(0));
  Put(disk, 2048 * kSector, member);
  files.Add("disk", disk);
  CHECK(files.Volumes({"disk"}) ==
        Contents{{"disk:1", ""}, {"disk:2", "LVM2_member"}, {"disk:2:vg0/root", "swap"}});
  const auto root = ExamineDisk(files.directory.path() / "disk:2:vg0/root");
  REQUIRE(root);
  CHECK(root->size == 64 * kKiB);
  CHECK(LiesOn(*root, (files.directory.path() / "disk").string()));
  CHECK(ReadFileBytes(files.directory.path() / "disk") == disk);
  CHECK(ExamineDisk(files.directory.path() / "disk:9").error().code == "no-such-disk");
}

std::string TwoDisks(int stripes) {
  const std::string other = fmt::format(
      "pv1 {{ id = \"{}\" device = \"/dev/sdb\" pe_start = 128 pe_count = 64 }}\n", kOtherId);
  std::string text = GroupText(kMemberId);
  text.insert(text.find("pv0 {"), other);
  const std::string wide =
      stripes == 2
          ? "segment1 { start_extent = 0 extent_count = 4 type = \"striped\" stripe_count = 2 "
            "stripe_size = 4 stripes = [\"pv0\", 20, \"pv1\", 10] }"
          : "segment1 { start_extent = 0 extent_count = 1 type = \"striped\" stripe_count = 1 "
            "stripes = [\"pv1\", 10] } segment2 { start_extent = 1 extent_count = 1 type = "
            "\"striped\" stripe_count = 1 stripes = [\"pv0\", 20] }";
  text.insert(text.find("root {"), "wide { status = [\"VISIBLE\"] " + wide + " }\n");
  return text;
}

TEST_CASE("A volume over two disks is put together in its order") {
  const Files files;
  Bytes first = MakeMember(TwoDisks(1));
  Bytes second = MakeMember(TwoDisks(1), {.id = std::string(kOtherId)});
  Put(first, Extent(20), "from the first");
  Put(second, Extent(10), "from the second");
  files.Add("a", first);
  files.Add("b", second);
  std::vector<FoundDisk> disks = {files.Examine("a"), files.Examine("b")};
  AddVolumes(disks);
  const auto wide = std::ranges::find_if(
      disks, [](const FoundDisk& disk) { return disk.path.ends_with("/wide"); });
  REQUIRE(wide != disks.end());
  const auto read = OpenReader(*wide);
  REQUIRE(read);
  const Bytes all = *(*read)(0, 1 << 20);
  CHECK(all.size() == 8 * kKiB);
  CHECK(AsText(all).starts_with("from the second"));
  CHECK(AsText(all).substr(4 * kKiB).starts_with("from the first"));
  CHECK(AsText(*(*read)(4 * kKiB - 2, 7)) == std::string_view("\0\0from ", 7));

  // One of them alone: only what lies on both is missing, and says what is.
  CHECK(files.Volumes({"a"}) ==
        Contents{{"a", "LVM2_member"}, {"a:vg0/root", ""}, {"a:vg0/wide", "LVM2_incomplete"}});
}

TEST_CASE("Stripes take turns") {
  const Files files;
  Bytes first = MakeMember(TwoDisks(2));
  Bytes second = MakeMember(TwoDisks(2), {.id = std::string(kOtherId)});
  // Four sectors on each.
  for (std::size_t i = 0; i < 4; ++i) {
    Put(first, Extent(20) + i * 2048, fmt::format("{}", 2 * i));
    Put(second, Extent(10) + i * 2048, fmt::format("{}", 2 * i + 1));
  }
  files.Add("a", first);
  files.Add("b", second);
  std::vector<FoundDisk> disks = {files.Examine("b"), files.Examine("a")};
  AddVolumes(disks);
  const auto wide = std::ranges::find_if(
      disks, [](const FoundDisk& disk) { return disk.path.ends_with("/wide"); });
  REQUIRE(wide != disks.end());
  const Bytes all = *(*OpenReader(*wide))(0, 1 << 20);
  std::string order;
  for (std::size_t i = 0; i < 8; ++i) order += static_cast<char>(all.at(i * 2048));
  CHECK(order == "01234567");
}

TEST_CASE("Groups of equal names stay apart, copies of a disk are not chosen from") {
  const Files files;
  const Bytes disk = MakeMember(GroupText(kMemberId));
  files.Add("a", disk);
  files.Add("copy", disk);
  std::string text = GroupText(kOtherId);
  text.replace(text.find("Group0"), 6, "Group1");
  files.Add("other", MakeMember(text, {.id = std::string(kOtherId)}));
  CHECK(files.Volumes({"a", "other"}) == Contents{{"a", "LVM2_member"},
                                                  {"a:vg0/root", ""},
                                                  {"other", "LVM2_member"},
                                                  {"other:vg0/root", ""}});
  CHECK(files.Volumes({"a", "copy"})["a:vg0/root"] == "LVM2_doubled");
  Content doubled;
  doubled.kind = ContentKind::kContainer;
  doubled.word = "LVM2_doubled";
  CHECK_THAT(CheckOpenable("a:vg0/root", doubled).error().hint, ContainsSubstring("--disk DEVICE"));
  CHECK(files.Volumes({"a", "copy"}, "copy") ==
        Contents{{"a", "LVM2_member"}, {"copy", "LVM2_member"}, {"copy:vg0/root", ""}});
}

TEST_CASE("The newest text of a group counts") {
  const Files files;
  files.Add("a", MakeMember(GroupText(kMemberId, 16, 3)));
  std::string newer = TwoDisks(1);
  newer.replace(newer.find("seqno = 3"), 9, "seqno = 4");
  files.Add("b", MakeMember(newer, {.id = std::string(kOtherId)}));
  for (const auto& order : {std::vector<std::string>{"a", "b"}, {"b", "a"}}) {
    CHECK(files.Volumes(order).size() == 4);
  }
}

TEST_CASE("A disk on which a volume lies that is itself again is not followed for ever") {
  const Files files;
  // The volume begins where its disk does.
  std::string text = GroupText(kMemberId);
  text.replace(text.find("pe_start = 128"), 14, "pe_start = 0  ");
  files.Add("a", MakeMember(text));
  const auto found = files.Volumes({"a"});
  CHECK(found.size() <= 5);
}

TEST_CASE("What has a snapshot is read as it lies there, and not written") {
  const Files files;
  const auto root = [&](std::string_view store) {
    std::string text = GroupText(kMemberId);
    text.insert(text.find("root {"),
                fmt::format("snapshot0 {{ segment1 {{ type = \"snapshot\" origin = \"root\" {} = "
                            "\"before-upgrade\" }} }}\n",
                            store));
    Bytes member = MakeMember(text);
    PutSwap(member, Extent(0));
    files.Add("disk", member);
    const auto found = ExamineDisk(files.directory.path() / "disk:vg0/root");
    REQUIRE(found);
    CHECK(found->content == "swap");
    REQUIRE(found->unwritable);
    return *found->unwritable;
  };
  const Error kept = root("cow_store");
  CHECK(kept.code == "lvm-snapshot");
  CHECK_THAT(kept.hint, ContainsSubstring("vgchange -ay vg0,"));
  // A start of the machine would take it back, and so would vgchange.
  const Error merging = root("merging_store");
  CHECK(merging.code == "lvm-merging");
  CHECK_THAT(merging.hint, ContainsSubstring("lvremove vg0/before-upgrade;"));

  // Nor is the group activated for another volume.
  std::string text = GroupText(kMemberId);
  text.replace(text.find("type = \"striped\""), 16, "type = \"thin\" merge = \"old\"");
  text.insert(text.find("root {"),
              "old { status = [\"VISIBLE\"] segment1 { type = \"thin\" } } "
              "another { status = [\"VISIBLE\"] segment1 { type = \"raid1\" } }\n");
  files.Add("thin", MakeMember(text));
  const auto another = ExamineDisk(files.directory.path() / "thin:vg0/another");
  REQUIRE(another);
  const Status openable = CheckOpenable(another->path, another->inside);
  CHECK(openable.error().code == "lvm-merging");
  CHECK_THAT(openable.error().hint, ContainsSubstring("vgcfgrestore --force -f vg.txt vg0"));
}

TEST_CASE("A disk whose beginning was lost is known by what is left of it") {
  const Files files;
  const auto found = [&](std::size_t size, std::size_t at, std::string_view mark) {
    Bytes disk(size);
    Put(disk, at, mark);
    files.Add("disk", disk);
    const FoundDisk one = files.Examine("disk");
    const Status openable = CheckOpenable(one.path, one.inside);
    CHECK_FALSE(openable);
    CHECK_THAT(openable.error().hint, !ContainsSubstring("luksHeaderRestore"));
    return fmt::format("{}: {}", openable.error().code, openable.error().hint);
  };
  // ext4's magic number, and the feature that its superblock has a checksum, which is wrong.
  const std::string ext4 = "\x53\xef" + std::string(43, '\0') + "\x04";
  CHECK_THAT(found(kMiB, 1024 + 56, ext4),
             ContainsSubstring("file-system-damaged") && ContainsSubstring("e2fsck -y /"));
  CHECK_THAT(found(kMiB, 4096, "XAGF"), ContainsSubstring("xfs_repair /"));
  CHECK_THAT(found(8 * kMiB, 2 * kMiB, "XFSB"), ContainsSubstring("xfs_repair /"));
  CHECK_THAT(found(kMiB, 4100, " LVM2 x[5A%r0N*>"), ContainsSubstring("lvm-damaged"));
  CHECK_THAT(found(kMiB, 257, "ustar"), ContainsSubstring("tar -xkf"));
  CHECK_THAT(found(kMiB, 5000, "anything"), ContainsSubstring("not-luks"));
}

TEST_CASE("An ext4 without its first superblock is read through a spare one, and not written") {
  const Files files;
  Bytes disk(34 * kMiB);
  constexpr std::size_t kSpare = 32 * kMiB;
  testing::PutLe(disk, kSpare + 24, 1, 4);  // blocks of 2 KiB
  testing::PutLe(disk, kSpare + 90, 1, 2);  // the second group
  testing::PutLe(disk, kSpare + 92, 4, 4);  // with a journal
  testing::PutLe(disk, kSpare + 100, 0x400, 4);
  Put(disk, kSpare + 56, "\x53\xef");
  const std::string path = files.Add("disk", disk);
  const FoundDisk found = files.Examine("disk");
  CHECK(found.inside.kind == ContentKind::kFileSystem);
  CHECK(CheckOpenable(path, found.inside));
  REQUIRE(found.unwritable);
  CHECK(found.unwritable->code == "file-system-damaged");
  CHECK_THAT(found.unwritable->hint, ContainsSubstring("e2fsck -y /"));
  CHECK(ReadFileBytes(path) == disk);

  REQUIRE(MendExt4(path));
  const Bytes mended = ReadFileBytes(path);
  CHECK(mended.at(1024 + 56) == std::byte{0x53});
  CHECK(mended.at(1024 + 90) == std::byte{0});
  CHECK(mended.at(1024 + 96) == std::byte{4});  // its journal is replayed, not thrown away
  CHECK(std::equal(mended.begin() + 2048, mended.end(), disk.begin() + 2048));
}

TEST_CASE("A GPT is read from its spare copy when the disk's beginning was written over") {
  const Files files;
  Bytes disk = MakeGpt({{40, 8}, {2048, 64}}, 8 * kMiB);
  std::fill_n(disk.begin(), 34 * kSector, std::byte{0});
  files.Add("disk", disk);
  CHECK(files.Volumes({"disk"}) == Contents{{"disk:1", ""}, {"disk:2", ""}});
  CHECK_THAT(ExamineDisk(files.directory.path() / "disk:1")->damage, ContainsSubstring("`gdisk /"));
}

TEST_CASE("A copy that was cut off says how long it has to be") {
  const Files files;
  files.Add("disk", MakeGpt({{40, 8}, {2048, 16 * kMiB / kSector}}, 4 * kMiB));
  const auto cut = ExamineDisk(files.directory.path() / "disk:2");
  REQUIRE(cut);
  CHECK_THAT(CheckOpenable(cut->path, cut->inside).error().hint,
             ContainsSubstring(fmt::format("truncate -s {} {}/disk,", 17 * kMiB,
                                           files.directory.path().string())));
}

TEST_CASE("Nothing is written beside the memory of a machine that was suspended") {
  const Files files;
  Bytes disk = MakeGpt({{40, 8}, {2048, 128}}, 8 * kMiB);
  PutSwap(disk, 2048 * kSector);
  files.Add("disk", disk);
  const auto refusal = [&] {
    const auto beside = FindBeside(*ExamineDisk(files.directory.path() / "disk:1"));
    REQUIRE(beside);
    CHECK(beside->size() == 2);
    return RefuseSuspended(*beside);
  };
  CHECK_FALSE(refusal());
  Put(disk, 2048 * kSector + 4086, std::string_view("S1SUSPEND\0", 10));
  files.Add("disk", disk);
  REQUIRE(refusal());
  CHECK(refusal()->code == "suspended");
  CHECK_THAT(refusal()->hint, ContainsSubstring("noresume") && ContainsSubstring("mkswap"));
}

// Every one of them opened would mean that somebody else than the node's owner says what is written
// where.
struct Hostile {
  std::string name;
  std::string code;  // of the refusal
  Bytes disk;
};

std::vector<Hostile> HostileTables() {
  std::vector<Hostile> all;
  const auto gpt = [&](std::string name, std::string code, std::size_t at, std::uint64_t value,
                       int size) {
    Bytes disk = MakeGpt({{40, 8}});
    for (const std::size_t header : {std::size_t{512}, disk.size() - 512}) {
      testing::PutLe(disk, header + at, value, size);
      testing::SumGpt(disk, header);
    }
    all.push_back({"GPT: " + std::move(name), std::move(code), std::move(disk)});
  };
  constexpr std::uint64_t kHuge = ~std::uint64_t{0};
  gpt("2^32 entries", "partition-table", 80, 0xffffffff, 4);
  gpt("entries of 4 GiB", "partition-table", 84, 0xffffffff, 4);
  gpt("entries of no size", "partition-table", 84, 0, 4);
  gpt("entries beyond all disks", "partition-table", 72, kHuge, 8);
  gpt("entries beyond this disk", "partition-table", 72, 1 << 20, 8);
  gpt("a header larger than its sector", "partition-table", 12, 4096, 4);
  gpt("a header smaller than itself", "partition-table", 12, 16, 4);
  gpt("a header that says it lies elsewhere", "partition-table", 24, 5, 8);
  const auto parts = [&](std::string name, const std::vector<testing::Part>& parts) {
    all.push_back({"GPT: " + std::move(name), "partition-bounds", MakeGpt(parts)});
  };
  parts("a partition beyond the disk", {{100, 1 << 20}});
  parts("a partition after the disk", {{1 << 20, 8}});
  parts("a partition over the table", {{0, 8000}});
  parts("a partition that ends before it begins", {{100, kHuge}});
  parts("a partition of 2^60 sectors", {{100, std::uint64_t{1} << 60}});
  parts("two at one place", {{100, 10}, {100, 10}});
  parts("one in the other", {{100, 100}, {110, 10}});
  parts("one over the end of the other", {{100, 100}, {199, 10}});
  const auto mbr = [&](std::string name, std::string code,
                       const std::vector<std::pair<int, testing::Part>>& table,
                       const std::vector<std::pair<int, testing::Part>>& next) {
    Bytes disk(4 * kMiB);
    testing::PutMbr(disk, 0, table);
    if (!next.empty()) testing::PutMbr(disk, 1024, next);
    all.push_back({"MBR: " + std::move(name), std::move(code), std::move(disk)});
  };
  mbr("a partition beyond the disk", "partition-bounds", {{0x83, {64, 1 << 20}}}, {});
  mbr("a partition of 2 TiB", "partition-bounds", {{0x83, {0xffffffff, 0xffffffff}}}, {});
  mbr("a partition over the table", "partition-bounds", {{0x83, {0, 100}}}, {});
  mbr("two over each other", "partition-bounds", {{0x83, {64, 64}}, {0x83, {100, 64}}}, {});
  mbr("a chain that leads to itself", "partition-table", {{0x05, {1024, 4000}}},
      {{0x83, {1, 1}}, {0x05, {0, 9}}});
  mbr("a logical partition beyond the disk", "partition-bounds", {{0x05, {1024, 4000}}},
      {{0x83, {1, 1 << 20}}});
  mbr("logical over primary", "partition-bounds", {{0x05, {1024, 4000}}, {0x83, {1030, 9}}},
      {{0x83, {1, 64}}});
  mbr("a GPT that is not there", "partition-table", {{0xee, {1, 8000}}}, {});

  const auto lvm = [&](std::string name, std::size_t at, std::uint64_t value, int size) {
    Bytes disk = MakeMember(GroupText(kMemberId));
    testing::PutLe(disk, at, value, size);
    testing::SumLabel(disk);
    testing::SumArea(disk, 4096);
    all.push_back({"LVM: " + std::move(name), "lvm-damaged", std::move(disk)});
  };
  lvm("an area beyond the disk", 512 + 104, kHuge, 8);
  lvm("an area over the label", 512 + 104, 512, 8);
  lvm("an area of 2^64 bytes", 512 + 112, kHuge, 8);
  lvm("an area without a ring", 512 + 112, 512, 8);
  lvm("an area that says it is larger", 4096 + 32, kHuge, 8);
  lvm("an area that says it lies elsewhere", 4096 + 24, 0, 8);
  lvm("another version", 4096 + 20, 9, 4);
  lvm("a text before its ring", 4096 + 40, 8, 8);
  lvm("a text after its ring", 4096 + 40, 1 << 20, 8);
  lvm("a text of 2^64 bytes", 4096 + 48, kHuge, 8);
  lvm("a text larger than its ring", 4096 + 48, 32768, 8);
  lvm("a text with another checksum", 4096 + 56, 7, 4);
  const auto text = [&](std::string name, std::string code, std::string_view from,
                        std::string_view to) {
    std::string changed = GroupText(kMemberId);
    changed.replace(changed.find(from), from.size(), to);
    all.push_back({"LVM text: " + std::move(name), std::move(code),
                   MakeMember(changed, {.area_size = 60 * kKiB})});
  };
  text("sections without end", "lvm-damaged", "seqno", std::string(20'000, '{'));
  text("names without end", "lvm-damaged", "seqno = 3", "a{a{a{a{a{a{a{a{a{a{a{}}}}}}}}}}}");
  text("a name twice", "lvm-damaged", "seqno = 3", "seqno = 3 seqno = 9");
  text("a string without end", "lvm-damaged", "\"/dev/sda3\"", "\"");
  text("a list without end", "lvm-damaged", "stripes = [", "stripes = [ [ [ [");
  text("extents of no size", "lvm-damaged", "extent_size = 8", "extent_size = 0");
  text("extents of 2^63 sectors", "lvm-damaged", "extent_size = 8",
       "extent_size = 9223372036854775808");
  text("a volume of 2^64 extents", "lvm-damaged", "extent_count = 16",
       "extent_count = 18446744073709551615");
  text("a volume beyond its disk", "lvm-damaged", "extent_count = 16", "extent_count = 65");
  text("a volume with a gap", "lvm-damaged", "start_extent = 0", "start_extent = 5");
  text("a volume over itself", "lvm-damaged", "segment1 {",
       "segment2 { start_extent = 16 extent_count = 8 type = \"striped\" stripe_count = 1 stripes "
       "= [\"pv0\", 4] } segment1 {");
  text("more stripes than there are", "lvm-damaged", "stripe_count = 1", "stripe_count = 7");
  text("a group that is larger than its disk", "lvm-damaged", "pe_count = 64",
       "pe_count = 4000000000");
  text("extents from beyond the disk", "lvm-damaged", "pe_start = 128", "pe_start = 4000000000");
  text("a disk that is another's", "lvm-incomplete", kMemberId, kOtherId);
  text("a disk by its device's name", "lvm-incomplete", kMemberId, "/dev/sda");
  text("a volume on a volume", "lvm-kind", "\"pv0\", 0", "\"root\", 0");
  text("a volume on itself by a kind of its own", "lvm-kind", "type = \"striped\"",
       "type = \"mirror\"");
  text("a kind that nobody knows", "lvm-kind", "type = \"striped\"", "type = \"\\x1b[2J\"");
  text("a cached volume", "lvm-kind", "type = \"striped\"", "type = \"cache+METADATA_FORMAT\"");
  text("half of a RAID", "lvm-kind", "type = \"striped\"", "type = \"raid1\"");
  text("a thin volume", "lvm-thin", "type = \"striped\"", "type = \"thin\"");
  text("a snapshot", "lvm-snapshot", "root {",
       "s { segment1 { type = \"snapshot\" origin = \"o\" cow_store = \"root\" } } root {");
  text("a thin volume that goes back", "lvm-merging", "type = \"striped\"",
       "type = \"thin\" merge = \"root\"");
  text("a group that machines share", "lvm-shared", "seqno", "lock_type = \"sanlock\" seqno");
  text("a volume that moves", "lvm-moving", "\"VISIBLE\"", "\"VISIBLE\", \"LOCKED\"");
  return all;
}

TEST_CASE("Hostile tables are refused with a clear error") {
  const Files files;
  const std::vector<Hostile> all = HostileTables();
  CHECK(all.size() >= 60);
  for (const Hostile& one : all) {
    CAPTURE(one.name);
    const std::string path = files.Add("disk", one.disk);
    const auto volumes = FindVolumesOn({files.Examine("disk")});
    REQUIRE(volumes);
    std::set<std::string> codes;
    for (const FoundDisk& volume : *volumes) {
      const Status status = CheckOpenable(volume.path, volume.inside);
      codes.insert(status ? "opens" : status.error().code);
      CHECK((status || !status.error().hint.empty()));
      CHECK(volume.why.find('\x1b') == std::string::npos);
    }
    CAPTURE(codes);
    CHECK_FALSE(codes.contains("opens"));
    CHECK(codes.contains(one.code));
    CHECK(ReadFileBytes(path) == one.disk);
  }
}

}  // namespace
}  // namespace rescue::disk
