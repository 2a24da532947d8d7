#!/usr/bin/env python3
"""Replaces what qemu-img draws at random or reads from the clock, so that the same disk gives the same file: fixed_ids.py FILE.vhd|FILE.vmdk"""
import os
import re
import sys
from typing import BinaryIO

FOOTER = 512  # of a VHD: time at byte 24, checksum at 64, unique ID at 68 (Virtual Hard Disk Image Format Specification, 2006)
DESCRIPTOR_PLACE = 28  # Here a VMDK's header has the descriptor's offset and size, in sectors.


def vhd(file: BinaryIO) -> None:
    file.seek(-FOOTER, os.SEEK_END)
    footer = bytearray(file.read())
    footer[24:28], footer[64:84] = bytes(4), bytes(20)
    footer[68:84] = b"etcd-rescue-disk"
    footer[64:68] = (~sum(footer) & 0xffffffff).to_bytes(4, "big")
    file.seek(-FOOTER, os.SEEK_END)
    file.write(footer)


def vmdk(file: BinaryIO) -> None:
    file.seek(DESCRIPTOR_PLACE)
    start, size = (int.from_bytes(file.read(8), "little") * 512 for _ in range(2))
    file.seek(start)
    # The CID is written without leading zeros. The descriptor's padding makes up for the difference.
    text = re.sub(rb"\nCID=[0-9a-f]+\n", b"\nCID=e7cd5e5c\n", file.read(size), count=1)
    file.seek(start)
    file.write(text[:size])


with open(sys.argv[1], "r+b") as disk:
    {"vhd": vhd, "vmdk": vmdk}[sys.argv[1].rpartition(".")[2]](disk)
