#include "rescue/common/base/mount_table.h"

#include <sys/sysmacros.h>

#include <catch2/catch_test_macros.hpp>
#include <fstream>
#include <random>
#include <sstream>

namespace rescue {
namespace {

using MountEntries = std::vector<MountEntry>;

// Returns libmount's result, after checking that the fallback parser agrees with it.
MountEntries ParseWithBoth(std::string_view text, MountTableFormat format) {
  INFO(Printable(text, 2000));
  const MountEntries entries = ParseMountTable(text, format);
  REQUIRE(ParseMountTableWithoutLibmount(text, format) == entries);
  return entries;
}

constexpr std::string_view kSampleFstab =
    "# a comment\n"
    "\n"
    "LABEL=etcd\\040data\t/mnt/etcd\\040data  xfs  defaults,nofail 0 2\n"
    "  /srv/a\\011b\\012c\\134040 /var/lib/etcd none bind\r\n"
    "only two\n"
    "/dev/sdb /bad ext4 defaults zero 0\n"
    "UUID=12 /var btrfs subvol=@my\\040var 0 0 # a remark\n"
    "tmpfs /not\\08an\\escape\\04 tmpfs";

TEST_CASE("FstabEscapesAreDecodedAndMalformedLinesSkipped") {
  CHECK(ParseWithBoth(kSampleFstab, MountTableFormat::kFstab) ==
        MountEntries{{"LABEL=etcd data", "/mnt/etcd data", "defaults,nofail"},
                     {"/srv/a\tb\nc\\040", "/var/lib/etcd", "bind"},
                     {"UUID=12", "/var", "subvol=@my var"},
                     {"tmpfs", "/not\\08an\\escape\\04"}});
}

TEST_CASE("TheFirstLineOfAnFstabDoesNotChangeItsFormat") {
  for (const std::string first : {"1 2\n", "Filename\tType\n"}) {
    CHECK(ParseWithBoth(first + "/dev/sdb /data xfs\n", MountTableFormat::kFstab) ==
          MountEntries{{"/dev/sdb", "/data"}});
  }
}

TEST_CASE("MountInfoEscapesAreDecoded") {
  CHECK(ParseWithBoth("36 35 98:0 /etcd\\040data /mnt/my\\040disk rw shared:1 master:2 - ext4 "
                      "/dev/sda rw\n"
                      "37 35 259:65536 / /no-source rw - tmpfs  rw\n"
                      "38 35 0:4 net:[4026531840] /run/netns/a rw - nsfs nsfs rw\n"
                      "39 35 8:1 /old//deleted /gone rw - ext4 /dev/sda1 rw\n"
                      "40 35 8:1 / /cut-off rw\n",
                      MountTableFormat::kMountInfo) ==
        MountEntries{
            {.source = "/dev/sda",
             .target = "/mnt/my disk",
             .root = "/etcd data",
             .device = makedev(98, 0),
             .type = "ext4"},
            {.target = "/no-source", .root = "/", .device = makedev(259, 65536), .type = "tmpfs"},
            {.source = "nsfs",
             .target = "/run/netns/a",
             .root = "net:[4026531840]",
             .device = makedev(0, 4),
             .type = "nsfs"},
            {.source = "/dev/sda1",
             .target = "/gone",
             .root = "/old//deleted",
             .device = makedev(8, 1),
             .type = "ext4"}});
}

TEST_CASE("SwapsEscapesAreDecoded") {
  const std::string header = "Filename\t\t\t\tType\t\tSize\t\tUsed\t\tPriority\n";
  CHECK(ParseWithBoth("", MountTableFormat::kSwaps).empty());
  CHECK(ParseWithBoth(header, MountTableFormat::kSwaps).empty());
  CHECK(ParseWithBoth(header + "/dev/my\\040swap      partition\t1024\t\t0\t\t-2\n",
                      MountTableFormat::kSwaps) == MountEntries{{"/dev/my swap"}});
}

TEST_CASE("BothParsersAgreeOnTheMountsOfThisMachine") {
  std::ostringstream text;
  text << std::ifstream("/proc/self/mountinfo").rdbuf();
  CHECK(compat::Contains(ParseWithBoth(text.str(), MountTableFormat::kMountInfo), "/proc",
                         &MountEntry::target));
}

TEST_CASE("BothParsersAgreeOnTruncatedAndRandomFstabs") {
  for (std::size_t size = 0; size <= kSampleFstab.size(); ++size) {
    ParseWithBoth(kSampleFstab.substr(0, size), MountTableFormat::kFstab);
  }
  using namespace std::string_view_literals;
  constexpr std::string_view kPieces[] = {" ",      " ",    " ", "\t",    "\n", "\r\n",  "/a",
                                          "LABEL=", "bind", ",", "\"",    "=",  "\\040", "\\000",
                                          "\\",     "#",    "0", "\\777", "-1", "\0"sv,  "\xff"};
  std::mt19937 random(1);  // NOLINT(cert-msc32-c,cert-msc51-cpp): a failure must be repeatable
  std::size_t entries = 0;
  for (int round = 0; round < 20000; ++round) {
    std::string text;
    for (auto left = random() % 30; left > 0; --left) {
      text += kPieces[random() % std::size(kPieces)];
    }
    entries += ParseWithBoth(text, MountTableFormat::kFstab).size();
  }
  CHECK(entries > 1000);
}

TEST_CASE("AnUnreadableMountTableIsAnError") {
  CHECK_FALSE(ReadMountTable("/proc/self/no-such-table", MountTableFormat::kMountInfo));
  CHECK_FALSE(ReadMountTable("/proc/self", MountTableFormat::kMountInfo));
}

}  // namespace
}  // namespace rescue
