#include "rescue/unlock/disk/lvm.h"

#include <catch2/catch_test_macros.hpp>

#include "rescue/unlock/disk/tree_testing.h"
#include "tests/support/fixtures.h"

namespace rescue::disk {
namespace {

using testing::GroupText;
using testing::kMemberId;
using testing::MakeMember;
using testing::MemberPlan;

Result<LvmMember> ReadPv(const Bytes& disk) {
  return ReadLvmMember(testing::ReaderOf(disk), disk.size());
}

TEST_CASE("A volume is found by what its physical volume says") {
  const Bytes disk = MakeMember(GroupText(kMemberId));
  const auto member = ReadPv(disk);
  REQUIRE(member);
  CHECK(member->id == kMemberId);
  REQUIRE(member->group);
  CHECK(member->group->name == "vg0");
  CHECK(member->group->disks ==
        std::vector<LvmDisk>{{std::string(kMemberId), "/dev/sda3", 128, 64}});
  const std::vector<LvmVolume> expected = {{"root", "Volume", "", {{0, 16, 0, {{0, 0}}}}}};
  CHECK(member->group->volumes == expected);
}

TEST_CASE("A text that goes on at the start of its ring is read whole") {
  const std::string text = GroupText(kMemberId);
  MemberPlan plan;
  plan.text_at = plan.area_size - 512;
  const auto member = ReadPv(MakeMember(text, plan));
  REQUIRE(member);
  CHECK(member->group->volumes.size() == 1);
}

TEST_CASE("A disk without a text is still a part of its group") {
  Bytes disk = MakeMember("");
  testing::PutLe(disk, 4096 + 40, 0, 8);
  testing::PutLe(disk, 4096 + 48, 0, 8);
  testing::SumArea(disk, 4096);
  const auto member = ReadPv(disk);
  REQUIRE(member);
  CHECK_FALSE(member->group);
}

std::string Volume(std::string_view name, std::string_view segment,
                   std::string_view status = "VISIBLE") {
  return fmt::format(
      "{} {{ status = [\"{}\"] segment1 {{ start_extent = 0 extent_count = 8 {} }} }}\n", name,
      status, segment);
}

TEST_CASE("What only LVM puts together is known by its kind") {
  const auto kinds = [](const std::string& more) {
    const auto group = ParseLvmGroup(GroupText(kMemberId, 16, 3, more));
    REQUIRE(group);
    std::map<std::string, std::string> found;
    for (const auto& volume : group->volumes) found[volume.name] = volume.kind;
    return found;
  };
  using Kinds = std::map<std::string, std::string>;
  CHECK(kinds(Volume("pool", "type = \"thin-pool\"") + Volume("data", "type = \"thin\"") +
              Volume("pool_tdata", "type = \"striped\" stripe_count = 1 stripes = [\"pv0\", 20]",
                     "READ")) == Kinds{{"root", ""}, {"data", "thin"}});
  CHECK(kinds(Volume("a", "type = \"raid1\"") + Volume("b", "type = \"cache+METADATA_FORMAT\"") +
              Volume("c", "stripes = []")) ==
        Kinds{{"root", ""}, {"a", "raid1"}, {"b", "cache+METADATA_FORMAT"}, {"c", "unknown"}});
  CHECK(kinds(Volume("moving", "type = \"striped\" stripe_count = 1 stripes = [\"pv0\", 20]",
                     "LOCKED\", \"VISIBLE")) == Kinds{{"root", ""}, {"moving", "pvmove"}});
}

TEST_CASE("A snapshot and what it is of are known by what stands beside them") {
  const std::string night =
      Volume("night", "type = \"striped\" stripe_count = 1 stripes = [\"pv0\", 20]");
  const auto group = [&](std::string_view store) {
    const auto read = ParseLvmGroup(GroupText(
        kMemberId, 16, 3,
        Volume("snapshot0",
               fmt::format("type = \"snapshot\" origin = \"root\" {} = \"night\"", store)) +
            night));
    REQUIRE(read);
    REQUIRE(read->volumes.size() == 2);  // not the third one, which lvm shows nobody
    return *read;
  };
  const auto is = [](const LvmGroup& one, std::string_view name) {
    return *std::ranges::find(one.volumes, name, &LvmVolume::name);
  };
  const LvmGroup kept = group("cow_store");
  CHECK(is(kept, "night").older_state_of == "root");
  CHECK(is(kept, "night").kind == "snapshot");
  CHECK(is(kept, "root").kind.empty());
  CHECK(is(kept, "root").snapshot == "night");
  CHECK(is(kept, "root").merges.empty());
  const LvmGroup merging = group("merging_store");
  CHECK(is(merging, "root").merges == "night");
  CHECK(is(merging, "root").snapshot.empty());

  // As Proxmox makes them.
  const auto thin = ParseLvmGroup(
      GroupText(kMemberId, 16, 3,
                Volume("disk", "type = \"thin\"", "VISIBLE\", \"WRITE") +
                    Volume("before", "type = \"thin\" origin = \"disk\"") +
                    Volume("clone", "type = \"thin\" origin = \"disk\"", "VISIBLE\", \"WRITE")));
  REQUIRE(thin);
  CHECK(is(*thin, "before").older_state_of == "disk");
  CHECK(is(*thin, "clone").older_state_of.empty());
}

TEST_CASE("A group's text that cannot be true is refused") {
  const std::string good = GroupText(kMemberId);
  const auto with = [&](std::string_view from, std::string_view to) {
    std::string text = good;
    const std::size_t at = text.find(from);
    REQUIRE(at != std::string::npos);
    return text.replace(at, from.size(), to);
  };
  const std::string_view second = "type = \"striped\" stripe_count = 1 stripes = [\"pv0\", 15]";
  const std::string texts[] = {
      "",
      "}",
      "{",
      "vg0",
      "vg0 {",
      good.substr(0, good.size() / 2),
      good + "}",
      good + "vg0 { }",
      good + "vg1 { }",
      with("version = 1", "version = 2"),
      with("Text Format", "Other Format"),
      with("extent_size = 8", "extent_size = 0"),
      with("extent_size = 8", "extent_size = -8"),
      with("extent_size = 8", "extent_size = 99999999999999999999999"),
      with("extent_size = 8", "extent_size = \"8\""),
      with("pe_count = 64", "pe_count = 9999999999999"),
      with("pe_count = 64", "pe_count = 15"),
      with("pe_start = 128", "pe_start = 99999999999"),
      with("extent_count = 16", "extent_count = 0"),
      with("extent_count = 16", "extent_count = 65"),
      with("extent_count = 16", "extent_count = 18446744073709551615"),
      with("start_extent = 0", "start_extent = 1"),
      with("stripe_count = 1", "stripe_count = 0"),
      with("stripe_count = 1", "stripe_count = 2"),
      with("stripe_count = 1", "stripe_count = 9223372036854775808"),
      with("\"pv0\", 0", "\"pv0\""),
      with("\"pv0\", 0", "0, \"pv0\""),
      with("\"pv0\", 0", "\"pv0\", 60"),
      with("\"pv0\", 0", "\"pv0\", 18446744073709551615"),
      with("seqno = 3", "seqno = 3 seqno = 4"),
      with("\"pv0\", 0", "\"pv0\", 0, \"pv0\", 0"),
      with("id = \"Group0", "di = \"Group0"),
      // Two volumes over each other; one disk under two names.
      GroupText(kMemberId, 16, 3, Volume("other", second)),
      with("pv0 {",
           fmt::format("pv1 {{ id = \"{}\" pe_start = 1 pe_count = 1 }} pv0 {{", kMemberId)),
  };
  for (const std::string& text : texts) {
    CAPTURE(text);
    const auto group = ParseLvmGroup(text);
    REQUIRE_FALSE(group);
    CHECK(group.error().code == "lvm-damaged");
    CHECK_FALSE(group.error().hint.empty());
  }
  CHECK(ParseLvmGroup(good));
}

TEST_CASE("A text that nests without end is refused, not followed") {
  std::string text;
  for (int i = 0; i < 100'000; ++i) text += "a{";
  CHECK_FALSE(ParseLvmText(text));
  CHECK_FALSE(ParseLvmText("a = [" + std::string(100'000, '[')));
  CHECK(ParseLvmText("a = [ ] b = [1, \"x\\\"y\", ] c { d = 077 } # end"));
}

TEST_CASE("A label or area that lies is refused") {
  const Bytes good = MakeMember(GroupText(kMemberId));
  struct Change {
    std::size_t at;
    std::uint64_t value;
    int size;
  };
  constexpr std::uint64_t kHuge = ~std::uint64_t{0};
  const Change changes[] = {
      {512 + 8, 2, 8},       {512 + 20, 512, 4},    {512 + 20, 0xffffffff, 4},
      {512 + 20, 480, 4},    {512 + 104, kHuge, 8}, {512 + 104, 0, 8},
      {512 + 112, kHuge, 8}, {512 + 112, 512, 8},   {512 + 112, 1 << 20, 8},
      {4096 + 20, 2, 4},     {4096 + 24, 8192, 8},  {4096 + 32, 1 << 20, 8},
      {4096 + 40, 0, 8},     {4096 + 40, 100, 8},   {4096 + 40, kHuge, 8},
      {4096 + 40, 32768, 8}, {4096 + 48, kHuge, 8}, {4096 + 48, 0, 8},
      {4096 + 48, 32768, 8}, {4096 + 48, 32256, 8}, {4096 + 56, 1, 4},
      {4096 + 512, 0, 8},
  };
  for (const Change& change : changes) {
    CAPTURE(change.at, change.value);
    Bytes disk = good;
    testing::PutLe(disk, change.at, change.value, change.size);
    testing::SumLabel(disk);
    testing::SumArea(disk, 4096);
    const auto member = ReadPv(disk);
    REQUIRE_FALSE(member);
    CHECK(member.error().code == "lvm-damaged");
  }
}

TEST_CASE("A physical volume is cut off or damaged anywhere without harm") {
  const Bytes good = MakeMember(GroupText(kMemberId));
  rescue::testing::ForEveryTruncation(ByteView(good).first(8192),
                                      [](ByteView cut) { (void)ReadPv(ToBytes(cut)); });
  rescue::testing::ForRandomMutations(
      ByteView(good).first(12 * kKiB), 1, 2000,
      [](ByteView changed) { (void)ReadPv(ToBytes(changed)); },
      [](Bytes& disk) {
        if (disk.size() < 8192) return;
        testing::SumLabel(disk);
        testing::SumArea(disk, 4096);
      });
}

}  // namespace
}  // namespace rescue::disk
