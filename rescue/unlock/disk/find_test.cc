#include "rescue/unlock/disk/find.h"

#include <catch2/catch_test_macros.hpp>
#include <catch2/matchers/catch_matchers_string.hpp>
#include <filesystem>

#include "rescue/unlock/disk/tree_testing.h"
#include "tests/support/fixtures.h"

namespace rescue::disk {
namespace {

namespace fs = std::filesystem;
using Catch::Matchers::ContainsSubstring;
using rescue::testing::FixturePath;
using rescue::testing::ReadFileBytes;
using rescue::testing::TemporaryDirectory;
using rescue::testing::WriteFileBytes;
using testing::Put;
using testing::PutLe;

constexpr std::string_view kUuid = "d0fd6f46-c830-42a9-a4eb-e46e6c70e036";

// A machine made of folders: files stand in for its block devices.
struct Machine {
  TemporaryDirectory directory;
  SystemPaths system;

  Machine() {
    const fs::path root = directory.path();
    system.class_block = root / "class";
    system.dev = root / "dev";
    system.mountinfo = root / "mountinfo";
    system.swaps = root / "swaps";
    fs::create_directories(system.class_block);
    fs::create_directories(system.dev);
  }

  fs::path Add(const std::string& name, const Bytes& content) const {
    fs::create_directories(fs::path(system.class_block) / name / "device");
    fs::path path = fs::path(system.dev) / name;
    WriteFileBytes(path, content);
    return path;
  }

  void Set(const std::string& name, const std::string& value) const {
    WriteFileBytes(fs::path(system.class_block) / name, AsBytes(value));
  }
};

Bytes StateDisk() {
  Bytes disk = ReadFileBytes(FixturePath("disk/luks2-header.bin"));
  disk.resize(kMiB);
  return disk;
}

FoundDisk Candidate(const std::string& path, bool token) {
  FoundDisk disk;
  disk.path = path;
  disk.is_candidate = true;
  disk.has_state_token = token;
  return disk;
}

TEST_CASE("FindsTheStateDiskByItsContent") {
  const Machine machine;
  machine.Add("vda", Bytes(kMiB));
  machine.Add("vdb", StateDisk());
  machine.Set("vdb/device/model", "QEMU HARDDISK   \n");
  machine.Set("vdb/serial", "ABC123\n");
  const auto disks = FindDisks(machine.system);
  REQUIRE(disks);
  REQUIRE(disks->size() == 2);
  CHECK_FALSE(disks->at(0).is_candidate);
  CHECK_FALSE(disks->at(0).why.empty());
  const FoundDisk& state = disks->at(1);
  CHECK(state.is_candidate);
  CHECK(state.has_state_token);
  CHECK(state.content == "LUKS2");
  CHECK(state.luks_uuid == kUuid);
  CHECK(state.model == "QEMU HARDDISK");
  CHECK(state.serial == "ABC123");
  CHECK(state.size == kMiB);
  const auto chosen = ChooseDisk(*disks);
  REQUIRE(chosen);
  CHECK(*chosen == state);
}

TEST_CASE("PassesOverDevicesThatNobodyAttached") {
  const Machine machine;
  for (const char* name : {"loop0", "dm-0", "ram1", "zram0", "sr0", "fd0"}) {
    machine.Add(name, StateDisk());
  }
  const auto disks = FindDisks(machine.system);
  REQUIRE(disks);
  CHECK(disks->empty());
}

TEST_CASE("AVolumeThatIsActiveIsItsDevice") {
  const Machine machine;
  machine.Add("vdb", testing::MakeMember(testing::GroupText(testing::kMemberId)));
  machine.Add("dm-0", {});
  fs::create_directories(fs::path(machine.system.class_block) / "dm-0/dm");
  machine.Set("dm-0/dm/name", "vg0-root");
  machine.Set("dm-0/dm/uuid", "LVM-Group000000000000000000000vg0Volume");
  const fs::path device = fs::path(machine.system.dev) / "mapper/vg0-root";
  fs::create_directories(device.parent_path());
  WriteFileBytes(device, StateDisk());
  const auto found = [&] {
    const auto disks = FindDisks(machine.system);
    REQUIRE(disks);
    REQUIRE(disks->size() == 2);
    return *disks;
  };
  // On a copy of the disk.
  CHECK_FALSE(compat::Contains(found(), device.string(), &FoundDisk::path));
  // A thin volume lies on its pool.
  fs::create_directories(fs::path(machine.system.class_block) / "dm-0/slaves/dm-1");
  fs::create_directories(fs::path(machine.system.class_block) / "dm-1/slaves/vdb");
  fs::create_directories(fs::path(machine.system.class_block) / "dm-1/dm");
  machine.Set("dm-1/dm/name", "vg0-pool-tpool");
  machine.Set("dm-1/dm/uuid", "LVM-Group000000000000000000000vg0Pool-tpool");
  CHECK(found().front().path == device);
  CHECK(found().front().luks_uuid == kUuid);
  const auto named = ExamineDisk("vg0/root", machine.system);
  REQUIRE(named);
  CHECK(named->path == device);
}

TEST_CASE("What somebody has opened is there once, as what it opened to") {
  const Machine machine;
  const auto add = [&](const std::string& name, const std::string& uuid, const std::string& mapping,
                       const std::vector<std::string>& below, const Bytes& content) {
    const fs::path shown = fs::path(machine.system.class_block) / name;
    fs::create_directories(shown / "dm");
    for (const auto& one : below) fs::create_directories(shown / "slaves" / one);
    machine.Set(name + "/dm/name", mapping);
    machine.Set(name + "/dm/uuid", uuid);
    const fs::path device = fs::path(machine.system.dev) / "mapper" / mapping;
    fs::create_directories(device.parent_path());
    WriteFileBytes(device, content);
    return device.string();
  };
  // Two ways to one disk, on it a partition with LUKS, in that a group of LVM.
  const Bytes group = testing::MakeMember(testing::GroupText(testing::kMemberId));
  machine.Add("sda", Bytes(kMiB));
  machine.Add("sdb", Bytes(kMiB));
  add("dm-0", "mpath-36001", "mpatha", {"sda", "sdb"}, Bytes(kMiB));
  add("dm-1", "part1-mpath-36001", "mpatha-part1", {"dm-0"}, Bytes(kMiB));
  const std::string opened = add("dm-2", "CRYPT-LUKS1-1-etcd", "etcd", {"dm-1"}, group);
  const std::string volume =
      add("dm-3", "LVM-Group000000000000000000000vg0Volume", "vg0-root", {"dm-2"}, StateDisk());
  const auto paths = [](const std::vector<FoundDisk>& disks) {
    std::vector<std::string> found(disks.size());
    std::ranges::transform(disks, found.begin(), &FoundDisk::path);
    return found;
  };
  using Paths = std::vector<std::string>;
  CHECK(paths(FindDisks(machine.system).value()) == Paths{opened, volume});
  // Whichever of them is named.
  for (const std::string& name : {machine.system.dev + "/sdb", opened}) {
    const auto named = ExamineDisk(name, machine.system);
    REQUIRE(named);
    CHECK(paths(FindVolumesOn({*named}, machine.system).value()) == Paths{opened, volume});
  }
}

TEST_CASE("A disk with several paths is one disk") {
  const Machine machine;
  const auto add = [&](const std::string& name, const std::string& wwid) {
    const std::string path = machine.Add(name, StateDisk());
    machine.Set(name + "/device/wwid", wwid);
    return path;
  };
  const std::string first = add("sda", "naa.60022480\n");
  const std::string second = add("sdb", "naa.60022480\n");
  add("sdc", "t10.Dock 0123456789\n");
  add("sdd", "t10.Dock 0123456789\n");
  const auto disks = FindDisks(machine.system).value();
  REQUIRE(disks.size() == 3);
  CHECK(disks.front().path == first);
  const auto named = FindVolumesOn({ExamineDisk(second, machine.system).value()}, machine.system);
  REQUIRE(named->size() == 1);
  CHECK(named->front().path == first);
}

TEST_CASE("An image with a loop device is that device") {
  const Machine machine;
  machine.Add("loop0", testing::MakeGpt({{40, 8}}));
  const fs::path image = machine.directory.path() / "disk.img";
  WriteFileBytes(image, testing::MakeGpt({{40, 8}}));
  fs::create_directories(fs::path(machine.system.class_block) / "loop0/loop");
  machine.Set("loop0/loop/backing_file", image.string() + "\n");
  machine.Set("loop0/loop/offset", "0\n");
  REQUIRE(FindDisks(machine.system)->size() == 1);
  CHECK(FindDisks(machine.system)->front().path.ends_with("/loop0:1"));
  CHECK(ExamineDisk(image, machine.system)->path.ends_with("/loop0"));
}

TEST_CASE("An extended partition is no disk") {
  const Machine machine;
  machine.Add("sda", Bytes(kMiB));
  for (const auto& [name, size] : {std::pair("sda2", "2"), {"sda5", "2048"}}) {
    machine.Add(name, Bytes(kMiB));
    for (const std::string& shown : {std::string("sda/") + name, std::string(name)}) {
      fs::create_directories(fs::path(machine.system.class_block) / shown);
      machine.Set(shown + "/partition", "1\n");
      machine.Set(shown + "/size", size);
    }
  }
  const auto disks = FindDisks(machine.system);
  REQUIRE(disks);
  REQUIRE(disks->size() == 1);
  CHECK(disks->front().path.ends_with("/sda5"));
}

TEST_CASE("ADiskWithPartitionsIsItsPartitions") {
  const Machine machine;
  machine.Add("sda", Bytes(kMiB));
  fs::create_directories(fs::path(machine.system.class_block) / "sda/sda1");
  machine.Set("sda/sda1/partition", "1\n");
  machine.Add("sda1", StateDisk());
  const auto disks = FindDisks(machine.system);
  REQUIRE(disks);
  REQUIRE(disks->size() == 1);
  CHECK_THAT(disks->at(0).path, ContainsSubstring("sda1"));
}

TEST_CASE("APartitionTableCannotHideALuks2Header") {
  const Machine machine;
  machine.Add("sda", StateDisk());
  fs::create_directories(fs::path(machine.system.class_block) / "sda/sda1");
  machine.Set("sda/sda1/partition", "1\n");
  machine.Add("sda1", StateDisk());
  const auto disks = FindDisks(machine.system);
  REQUIRE(disks);
  CHECK(disks->size() == 2);
  CHECK(ChooseDisk(*disks).error().code == "several-state-disks");
}

TEST_CASE("A partition that begins where its disk does is no second disk", "[disk]") {
  const Machine machine;
  // The disk that encryption begins on, and one that holds nothing that is known.
  for (const auto& [name, content] : {std::pair("sda", StateDisk()), {"sdb", Bytes(kMiB)}}) {
    const auto partition = name + std::string("1");
    machine.Add(name, content);
    machine.Add(partition, content);
    fs::create_directories(fs::path(machine.system.class_block) / name / partition);
    for (const auto& folder : {name + ("/" + partition), partition}) {
      machine.Set(folder + "/partition", "1\n");
      machine.Set(folder + "/start", "0\n");
    }
  }
  const auto disks = FindDisks(machine.system);
  REQUIRE(disks);
  REQUIRE(disks->size() == 2);
  CHECK(disks->at(0).path.ends_with("/sda"));
  CHECK(disks->at(1).path.ends_with("/sdb"));
  CHECK(ChooseDisk(*disks));
}

TEST_CASE("ADriveHasTheSlotByWhichItsPlatformKnowsIt") {
  const Machine machine;
  const fs::path block = machine.system.class_block;
  const auto add_scsi = [&](const std::string& name, const std::string& address) {
    machine.Add(name, StateDisk());
    fs::rename(block / name / "device", machine.directory.path() / address);
    fs::create_directory_symlink(machine.directory.path() / address, block / name / "device");
  };
  add_scsi("sda", "1:0:0:12");
  add_scsi("sdb", "0:0:2:0");
  add_scsi("sdc", "3:0:0:0");
  machine.Set("sdc/device/vendor", "ATA     \n");
  machine.Add("nvme0n3", StateDisk());
  machine.Set("nvme0n3/nsid", "3\n");
  machine.Add("nvme1n2", StateDisk());
  machine.Set("nvme1n2/nsid", "2\n");
  machine.Set("nvme1n2/device/model", "MSFT NVMe Accelerator v1.0              \n");
  machine.Add("vda", StateDisk());
  const auto disks = FindDisks(machine.system);
  REQUIRE(disks);
  std::vector<std::string> slots;
  for (const FoundDisk& disk : *disks) slots.push_back(disk.slot);
  CHECK(slots ==
        std::vector<std::string>{"namespace 3", "LUN 0", "LUN 12", "LUN 0 of target 2", "", ""});
  CHECK(ExamineDisk(fs::path(machine.system.dev) / "sda", machine.system)->slot == "LUN 12");
}

TEST_CASE("DrivesOfEveryKindAreFoundByTheirNames") {
  const Machine machine;
  // NVMe, SCSI (as Hyper-V and VMware show it), Xen, virtio.
  for (const char* name : {"nvme0n1", "sda", "xvdf", "vdb", "cciss!c0d0"}) {
    fs::create_directories(fs::path(machine.system.class_block) / name / "device");
  }
  const auto add = [&](const char* node) {
    fs::create_directories((fs::path(machine.system.dev) / node).parent_path());
    WriteFileBytes(fs::path(machine.system.dev) / node, StateDisk());
  };
  for (const char* node : {"nvme0n1", "sda", "xvdf", "vdb", "cciss/c0d0"}) add(node);
  machine.Set("nvme0n1/device/serial", "vol0123456789abcdef0  \n");
  machine.Set("nvme0n1/wwid", "nvme.1d0f-766f6c30\n");
  machine.Set("sda/device/vpd_pg80", std::string("\0\x80\0\x0a  6000d3-1  ", 14));
  machine.Set("sda/device/wwid", "naa.60022480\n");
  machine.Set("vdb/serial", "abc\n");
  const auto path = [&](const std::string& selector) {
    const auto disk = ExamineDisk(selector, machine.system);
    return disk ? fs::path(disk->path).filename().string() : disk.error().code;
  };
  CHECK(path("SERIAL=vol0123456789abcdef0") == "nvme0n1");
  CHECK(path("SERIAL=nvme.1d0f-766f6c30") == "nvme0n1");
  CHECK(path("SERIAL=6000d3-1") == "sda");
  CHECK(path("SERIAL=naa.60022480") == "sda");
  CHECK(path("SERIAL=abc") == "vdb");
  CHECK(path("SERIAL=") == "no-such-disk");
  CHECK(path("SERIAL=other") == "no-such-disk");
  CHECK(FindDisks(machine.system)->size() == 5);
}

TEST_CASE("WhatHasToBeOpenedFirstIsRefusedByName") {
  const Machine machine;
  std::vector<std::pair<std::string, std::string>> cases;
  for (const char* word : {"LVM2_member", "linux_raid_member", "isw_raid_member", "LUKS1",
                           "BitLocker", "zfs_member", "bcache", "swap", "DM_snapshot_cow"}) {
    Content content;
    content.kind = ContentKind::kContainer;
    content.word = word;
    const Status status = CheckOpenable("/dev/sdx", content);
    REQUIRE_FALSE(status);
    CHECK(status.error().kind == ErrorKind::kVolumeRefused);
    CHECK_FALSE(status.error().hint.empty());
    cases.emplace_back(word, status.error().code);
  }
  CHECK(cases == std::vector<std::pair<std::string, std::string>>{{"LVM2_member", "lvm"},
                                                                  {"linux_raid_member", "raid"},
                                                                  {"isw_raid_member", "raid"},
                                                                  {"LUKS1", "luks1"},
                                                                  {"BitLocker", "bitlocker"},
                                                                  {"zfs_member", "zfs"},
                                                                  {"bcache", "bcache"},
                                                                  {"swap", "swap"},
                                                                  {"DM_snapshot_cow", "raid"}});
  const fs::path path = machine.Add("sdx", Bytes(kMiB));
  CHECK(CheckOpenable(path, ExamineDisk(path, machine.system)->inside).error().code == "not-luks");
}

constexpr std::size_t kNoFloppy = 2 * kMiB;  // libblkid looks for no RAID below 1440 KiB

// Version 1.2: struct mdp_superblock_1 in Linux' include/uapi/linux/raid/md_p.h; the checksum is
// calc_sb_1_csum's in drivers/md/md.c.
Bytes RaidDisk() {
  Bytes disk(kNoFloppy);
  constexpr std::size_t kAt = 4096;
  PutLe(disk, kAt, 0xa92b4efc, 4);
  PutLe(disk, kAt + 4, 1, 4);
  Put(disk, kAt + 16, "0123456789abcdef");
  PutLe(disk, kAt + 144, kAt / 512, 8);
  std::uint64_t sum = 0;
  for (std::size_t i = 0; i < 256; ++i) {
    sum += std::uint64_t(std::to_integer<unsigned>(disk[kAt + i])) << (8 * (i % 4));
  }
  PutLe(disk, kAt + 216, (sum & 0xffffffff) + (sum >> 32), 4);
  return disk;
}

// Windows 7 and later: the boot sector names the place of the metadata (libbde's format
// description, "Volume header" and "FVE metadata block header").
Bytes BitLockerDisk() {
  Bytes disk(kMiB);
  Put(disk, 0, "\xeb\x58\x90-FVE-FS-");
  Put(disk, 160,
      std::string_view("\x3b\xd6\x67\x49\x29\x2e\xd8\x4a\x83\x99\xf6\xa3\x39\xe3\xd0\x01", 16));
  PutLe(disk, 176, 65'536, 8);
  Put(disk, 65'536, "-FVE-FS-");
  PutLe(disk, 65'536 + 8, 64, 2);
  PutLe(disk, 65'536 + 10, 2, 2);
  return disk;
}

TEST_CASE("LvmRaidAndBitLockerAreKnownByWhatStandsOnTheDisk") {
  const Machine machine;
  const auto refusal = [&](const char* name, const Bytes& content) {
    const fs::path path = machine.Add(name, content);
    const auto disk = ExamineDisk(path, machine.system);
    CHECK_FALSE(disk->is_candidate);
    CHECK_FALSE(disk->why.empty());
    const Status status = CheckOpenable(path, disk->inside);
    return status ? "openable" : status.error().code;
  };
  CHECK(refusal("sda", testing::MakeMember(testing::GroupText(testing::kMemberId), {})) == "lvm");
  CHECK(refusal("sdb", RaidDisk()) == "raid");
  CHECK(refusal("sdc", BitLockerDisk()) == "bitlocker");
  // One wrong byte, and only its metadata says what it was.
  Bytes other = testing::MakeMember(testing::GroupText(testing::kMemberId), {});
  other[600] ^= std::byte{1};
  CHECK(refusal("sdd", other) == "lvm-damaged");
  // As a hypervisor exports a disk, and as people send one.
  for (const auto& [start, code] : {std::pair("QFI\xfb", "virtual-disk"),
                                    {"KDMV", "virtual-disk"},
                                    {"\x1f\x8b\x08", "packed-disk"}}) {
    Bytes file(kMiB);
    Put(file, 0, start);
    CHECK(refusal("sde", file) == code);
  }
}

TEST_CASE("FindingChangesNothing") {
  const Machine machine;
  Bytes broken = StateDisk();
  broken[5000] ^= std::byte{1};  // the first copy: libcryptsetup would repair it
  const fs::path path = machine.Add("vdb", broken);
  const auto disks = FindDisks(machine.system);
  REQUIRE(disks);
  CHECK(disks->at(0).is_candidate);
  CHECK(ReadFileBytes(path) == broken);
}

TEST_CASE("OtherContentIsNamed") {
  const Machine machine;
  Bytes luks1(kMiB);
  std::copy_n(StateDisk().begin(), 6, luks1.begin());
  luks1[7] = std::byte{1};
  machine.Add("vda", luks1);
  Bytes damaged = StateDisk();
  damaged[5000] ^= std::byte{1};
  damaged[5000 + 16384] ^= std::byte{1};
  machine.Add("vdb", damaged);
  Bytes swap(kMiB);
  const std::string_view magic = "SWAPSPACE2";
  std::copy_n(AsBytes(magic).begin(), magic.size(), swap.begin() + 4086);
  swap[1024] = std::byte{1};    // version
  swap[1028] = std::byte{200};  // last page
  machine.Add("vdc", swap);
  const auto disks = FindDisks(machine.system);
  REQUIRE(disks);
  REQUIRE(disks->size() == 3);
  for (const FoundDisk& disk : *disks) CHECK_FALSE(disk.is_candidate);
  CHECK(disks->at(0).content == "LUKS1");
  CHECK_THAT(disks->at(1).why, ContainsSubstring("both copies of the LUKS2 header are corrupt"));
  CHECK(disks->at(2).content == "swap");
  const auto chosen = ChooseDisk(*disks);
  REQUIRE_FALSE(chosen);
  CHECK(chosen.error().code == "no-state-disk");
  CHECK(chosen.error().kind == ErrorKind::kNoStateDisk);
  CHECK_THAT(chosen.error().message, ContainsSubstring("LUKS1") && ContainsSubstring("vdc"));
}

TEST_CASE("TwoCandidatesAreNotChosenFrom") {
  const auto chosen = ChooseDisk({Candidate("/dev/a", true), Candidate("/dev/b", true)});
  REQUIRE_FALSE(chosen);
  CHECK(chosen.error().kind == ErrorKind::kNoStateDisk);
  CHECK(chosen.error().code == "several-state-disks");
  CHECK_THAT(chosen.error().message, ContainsSubstring("/dev/a") && ContainsSubstring("/dev/b"));
}

TEST_CASE("TheTokenGoesBeforeOtherLuks2Disks") {
  const auto chosen = ChooseDisk({Candidate("/dev/a", false), Candidate("/dev/b", true)});
  REQUIRE(chosen);
  CHECK(chosen->path == "/dev/b");
  const auto lone = ChooseDisk({Candidate("/dev/a", false)});
  REQUIRE(lone);
  CHECK_FALSE(ChooseDisk({Candidate("/dev/a", false), Candidate("/dev/b", false)}));
}

TEST_CASE("NoDisksAtAllIsSaidSo") {
  const auto chosen = ChooseDisk({});
  REQUIRE_FALSE(chosen);
  CHECK(chosen.error().code == "no-state-disk");
}

TEST_CASE("ADiskIsNamedByPathOrUuid") {
  const Machine machine;
  const fs::path path = machine.Add("vdb", StateDisk());
  std::string upper(kUuid);
  for (char& c : upper) c = static_cast<char>(std::toupper(static_cast<unsigned char>(c)));
  for (const std::string& selector :
       {path.string(), std::string(kUuid), "UUID=" + std::string(kUuid), "UUID=" + upper}) {
    CAPTURE(selector);
    const auto disk = ExamineDisk(selector, machine.system);
    REQUIRE(disk);
    CHECK(disk->luks_uuid == kUuid);
  }
  for (const std::string& selector :
       {std::string("/no/such/disk"), std::string("UUID=d0fd6f46"), machine.system.dev}) {
    CAPTURE(selector);
    const auto disk = ExamineDisk(selector, machine.system);
    REQUIRE_FALSE(disk);
    CHECK(disk.error().kind == ErrorKind::kNoStateDisk);
    CHECK(disk.error().code == "no-such-disk");
  }
}

TEST_CASE("A partition is named as fstab does it") {
  const Machine machine;
  Bytes disk = testing::MakeGpt({{40, 8}, {2048, 64}});
  constexpr std::size_t kSecond = 1024 + 128;  // entry of the table
  PutLe(disk, kSecond + 16, 0x1122334455667788, 8);
  Put(disk, kSecond + 56, std::string_view("e\0t\0c\0d", 7));
  testing::SumGpt(disk, 512);
  machine.Add("vdb", disk);
  const auto found = ExamineDisk("PARTLABEL=etcd", machine.system);
  REQUIRE(found);
  CHECK(found->path.ends_with("vdb:2"));
  CHECK(ExamineDisk("PARTUUID=" + found->uuids.front(), machine.system)->path == found->path);
  CHECK_FALSE(ExamineDisk("PARTLABEL=other", machine.system));
}

TEST_CASE("ACopyOfTheDiskMakesItsUuidAmbiguous") {
  const Machine machine;
  machine.Add("vdb", StateDisk());
  machine.Add("vdc", StateDisk());
  const auto disk = ExamineDisk("UUID=" + std::string(kUuid), machine.system);
  REQUIRE_FALSE(disk);
  CHECK(disk.error().code == "several-state-disks");
}

}  // namespace
}  // namespace rescue::disk
