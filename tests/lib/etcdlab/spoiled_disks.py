"""State disks as a cloud hands them over: larger than the original, full, or with a corrupt sector.

The faults of sectors expect a disk with integrity protection, and the keys of the wizard's scenes."""

import os
import subprocess

UML = os.path.realpath(os.path.join(os.path.dirname(__file__), "..", "..", "uml"))
GROWTH = 128 << 20

FAULTS = {
    "larger": "a copy on a larger device, which was never opened there",
    "rotated-logs": "full of a rotated log, beside a current one and a copy of etcd's database",
    "current-log": "full of a log that was never rotated",
    "images": "full of container images",
    "database": "a page of the database fails its integrity check",
    "wal": "so does a sector in the applied part of the WAL",
    "wal-end": "so does the sector with the last write of the WAL",
}


def spoil(image, secret, fault):
    """Changes the image in place, and returns it."""
    if fault == "larger":
        os.truncate(image, os.path.getsize(image) + GROWTH)
    else:
        subprocess.run([os.path.join(UML, "run"), "--disk", image, os.path.join(UML, "spoil-state-disk.guest"), f"FAULT={fault}",
                        f"SECRET={secret}", f"TOOLS={UML}"], check=True)
    return image
