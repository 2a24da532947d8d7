# shellcheck shell=bash
# The boot loader for machines with a BIOS. Sourced after uki.sh.
#
# It is a GRUB core image with a built-in script. The script opens the unified kernel image on the
# EFI system partition by name, and loads the kernel and the initrd from that file's sections. They
# are therefore stored once, and files can be added to the partition or moved within it.
#
# GRUB reads neither the keyboard nor the serial line, and no configuration from a disk. If the
# kernel cannot be started, it shows the reason and later powers off, without offering a prompt.

readonly bios_grub=/usr/lib/grub/i386-pc
# The first sector after the GPT. The table's usable area begins only at sector 2048.
readonly bios_core_sector=34

# bios_blocks UKI SECTION: prints where a section is in the file, as GRUB's SECTOR+COUNT.
bios_blocks() {
  python3 -c '
import pefile, sys
[section] = [s for s in pefile.PE(sys.argv[1], fast_load=True).sections if s.Name.rstrip(b"\0") == sys.argv[2].encode()]
if section.PointerToRawData % 512 or section.SizeOfRawData % 512:
    sys.exit(f"section {sys.argv[2]} is not aligned to sectors")
print(f"{section.PointerToRawData // 512}+{section.SizeOfRawData // 512}")
' "$1" "$2"
}

# bios_core FORMAT UKI OUT FIND [OPTION]: writes a core image in grub-mkimage's FORMAT. FIND is a GRUB
# command that makes the EFI system partition the root device, and OPTION is a further kernel option.
bios_core() {
  local kernel initrd cmdline
  { kernel=$(bios_blocks "$2" .linux) && initrd=$(bios_blocks "$2" .initrd) && cmdline=$(uki_section "$2" .cmdline); } ||
    die "$2 is not a unified kernel image"
  cat > "$3.cfg" <<SCRIPT
serial --unit=0 --speed=115200
terminfo serial dumb
terminal_output --append serial
echo "Loading etcd-rescue (BIOS)"
$4
loopback uki /EFI/BOOT/BOOTX64.EFI
linux16 (uki)$kernel $cmdline ${5-}
initrd16 (uki)$initrd
boot
echo "Cannot start etcd-rescue. Check the image's SHA-256, or boot it with UEFI."
sleep 3600
halt
SCRIPT
  grub-mkimage --directory "$bios_grub" --format "$1" --prefix / --config "$3.cfg" --output "$3" \
    biosdisk part_gpt fat iso9660 loopback linux16 serial terminal echo sleep halt || die "cannot create the BIOS boot loader"
  rm "$3.cfg"
}

# bios_install UKI DISK: makes a disk from uki_disk boot with a BIOS too.
bios_install() {
  local uki=$1 disk=$2 core=$2.core partition
  partition=$(sfdisk --part-uuid "$disk" 1)
  # shellcheck disable=SC2016  # GRUB expands $root, which is the disk that the BIOS has booted
  bios_core i386-pc "$uki" "$core" 'set root=$root,gpt1' "etcd-rescue.boot-partition=${partition,,}"
  # grub-bios-setup would do this, but needs a block device. The offsets are those of GRUB's
  # include/grub/i386/pc/boot.h.
  python3 -c '
import struct, sys
boot, core = (bytearray(open(path, "rb").read()) for path in sys.argv[1:3])
sector = int(sys.argv[4])
if sector * 512 + len(core) > 1 << 20:
    sys.exit("the core image does not fit before the first partition")
struct.pack_into("<Q", boot, 0x5c, sector)       # where the boot sector finds the core image
boot[0x66:0x68] = b"\x90\x90"                    # enables the check of the drive number, as for any hard disk
struct.pack_into("<Q", core, 0x1f4, sector + 1)  # where its first sector finds the others
with open(sys.argv[3], "r+b") as disk:
    disk.write(boot[:440])
    disk.seek(sector * 512)
    disk.write(core)
' "$bios_grub/boot.img" "$core" "$disk" "$bios_core_sector" || die "cannot install the BIOS boot loader in $disk"
  rm "$core"
}

# bios_cd_image UKI OUT: writes the El Torito boot image for a CD that has the EFI system partition
# in the file esp.img.
bios_cd_image() {
  bios_core i386-pc-eltorito "$1" "$2" $'loopback esp /esp.img\nset root=esp'
}
