#include "rescue/unlock/disk/images.h"

#include <catch2/catch_test_macros.hpp>
#include <catch2/matchers/catch_matchers_string.hpp>
#include <filesystem>

#include "rescue/unlock/disk/tree_testing.h"
#include "tests/support/fixtures.h"

namespace rescue::disk {
namespace {

using Catch::Matchers::ContainsSubstring;
using rescue::testing::TemporaryDirectory;
using rescue::testing::WriteFileBytes;
using testing::Put;

struct Folder {
  TemporaryDirectory directory;

  void Add(const std::string& name, const Bytes& content) const {
    std::filesystem::create_directories((directory.path() / name).parent_path());
    WriteFileBytes(directory.path() / name, content);
  }
  void Add(const std::string& name, std::string_view text) const {
    Add(name, ToBytes(AsBytes(text)));
  }
  // Its name.
  std::string NewerThan(const std::string& name) const {
    return std::filesystem::path(NewerImage(directory.path() / name)).filename();
  }
};

// docs/interop/qcow2.txt of QEMU.
Bytes Qcow2(std::string_view below) {
  Bytes image(kMiB);
  Put(image, 0, "QFI\xfb");
  image[7] = std::byte{3};
  image[14] = std::byte{2};  // the name is at 512
  image[19] = std::byte(below.size());
  Put(image, 512, below);
  return image;
}

std::string Utf16(std::string_view text, bool big_endian) {
  std::string wide;
  for (const char letter : text) {
    wide += big_endian ? std::string{'\0', letter} : std::string{letter, '\0'};
  }
  return wide;
}

TEST_CASE("The image that a machine went on in is found, over as many as there are") {
  const Folder folder;
  folder.Add("cp-0.img", Bytes(kMiB));
  folder.Add("old-cp-0.img", Bytes(kMiB));
  folder.Add("notes.txt", "cp-0.img");
  CHECK(folder.NewerThan("cp-0.img").empty());
  folder.Add("cp-0.snap1", Qcow2("/var/lib/libvirt/images/cp-0.img"));
  CHECK(folder.NewerThan("cp-0.img") == "cp-0.snap1");
  CHECK(folder.NewerThan("old-cp-0.img").empty());
  CHECK(folder.NewerThan("cp-0.snap1").empty());
  folder.Add("cp-0.snap2", Qcow2("json:{\"file\":{\"filename\":\"cp-0.snap1\"}}"));
  CHECK(folder.NewerThan("cp-0.img") == "cp-0.snap2");
}

TEST_CASE("Deltas of VMware and Microsoft name what they lie over") {
  const Folder folder;
  folder.Add("cp-0-flat.vmdk", Bytes(kMiB));
  folder.Add("cp-0.vmdk", "# Disk DescriptorFile\nRW 2048 VMFS \"cp-0-flat.vmdk\"\n");
  CHECK(folder.NewerThan("cp-0-flat.vmdk").empty());
  folder.Add("cp-0-000001.vmdk",
             "# Disk DescriptorFile\nparentFileNameHint=\"cp-0.vmdk\"\nRW 2048 VMFSSPARSE "
             "\"cp-0-000001-delta.vmdk\"\n");
  CHECK(folder.NewerThan("cp-0-flat.vmdk") == "cp-0-000001.vmdk");
  CHECK(folder.NewerThan("cp-0.vmdk") == "cp-0-000001.vmdk");

  Bytes vhd(4 * kKiB);
  Put(vhd, 0, "conectix");
  Put(vhd, 512, "cxsparse");
  Put(vhd, 512 + 56, "time");
  Put(vhd, 512 + 64, Utf16("disk.vhd", /*big_endian=*/true));
  folder.Add("disk.vhd", Bytes(kMiB));
  folder.Add("disk_1.avhd", vhd);
  CHECK(folder.NewerThan("disk.vhd") == "disk_1.avhd");

  Bytes vhdx(4 * kMiB);
  Put(vhdx, 0, "vhdxfile");
  Put(vhdx, 2 * kMiB + 70'000, Utf16("relative_path.\\new.vhdxvolume_path", /*big_endian=*/false));
  folder.Add("new.vhdx", Bytes(kMiB));
  folder.Add("new_1.avhdx", vhdx);
  CHECK(folder.NewerThan("new.vhdx") == "new_1.avhdx");
}

TEST_CASE("Machines cloned from a template of Proxmox have folders of their own") {
  const Folder folder;
  folder.Add("9000/base-9000-disk-0.raw", Bytes(kMiB));
  folder.Add("101/vm-101-disk-0.qcow2", Qcow2("../9000/base-9000-disk-0.raw"));
  CHECK(folder.NewerThan("9000/base-9000-disk-0.raw") == "vm-101-disk-0.qcow2");
}

TEST_CASE("An older image is refused, with the way to the newest one") {
  const Folder folder;
  folder.Add("cp-0.img", testing::MakeGpt({{40, 8}}));
  folder.Add("cp-0.snap1", Qcow2("cp-0.img"));
  const auto disk = ExamineDisk(folder.directory.path() / "cp-0.img");
  REQUIRE(disk);
  const Status openable = CheckOpenable(disk->path, disk->inside);
  REQUIRE_FALSE(openable);
  CHECK(openable.error().code == "older-image");
  CHECK_THAT(openable.error().hint, ContainsSubstring("/cp-0.snap1 disk.img"));
}

}  // namespace
}  // namespace rescue::disk
