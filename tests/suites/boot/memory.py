"""What a machine's memory holds of a state disk's secrets: while the volume is open, at the job's last line, after power-off.
The agent's one-time key is searched for too."""
import base64
import json
import os

import disaster
from cryptography.hazmat.primitives.asymmetric.x25519 import X25519PrivateKey
from etcdlab import age, check

from cases import BOOT_PATIENCE, OFF_PATIENCE, result_of

PAGE = 4096
MOMENTS_AFTER = ("result", "off")
PRIVATE_KEY = "private key"


def volume_key(bench, image, secret_file, uuid):
    """By cryptsetup, from a copy of the header: it must not even look at the disk under test."""
    header, out = bench.path("header.img"), bench.path("volume.key")
    with open(image, "rb") as source, open(header, "wb") as copy:
        copy.write(source.read(16 << 20))
        copy.truncate(os.path.getsize(image))
    with bench.disk_key(secret_file, uuid) as key:
        disaster.run(["cryptsetup", "luksDump", "--batch-mode", "--dump-volume-key", "--volume-key-file", out, "--key-file", key,
                      header])
    with open(out, "rb") as file:
        return file.read()


class Needles:
    """Everything secret about a state disk, in the forms in which it could lie in memory: {name: bytes}."""

    def __init__(self, bench, image, secret_file, uuid):
        with open(secret_file, encoding="utf-8") as file:
            self.document = file.read().encode()
        fields = json.loads(self.document)
        forms = disaster.Secrets(base64.b64decode(fields["key"]), base64.b64decode(fields["salt"]), uuid, secret_file).forms
        self.disk = {name: form for name, form in forms.items() if name.startswith("disk key")}
        self.all = {**forms, "document": self.document}
        # Each cipher's own key: an expanded AES key starts with it, too.
        key = volume_key(bench, image, secret_file, uuid)
        for start in range(0, len(key), 32):
            self.disk[f"volume key, bytes {start} to {start + 31}"] = key[start:start + 32]
        self.all |= self.disk

    def add_private_key(self, running, bench, recipient):
        """The key never leaves the machine, so it is taken from the running one: it fills the start of a page of its own."""
        content, rest = memory_of(running, bench), bytes(PAGE - 32)
        starts = (content[at:at + 32] for at in range(0, len(content), PAGE) if content[at + 32:at + PAGE] == rest)
        public = age.public_key(recipient)
        keys = [key for key in starts if X25519PrivateKey.from_private_bytes(key).public_key().public_bytes_raw() == public]
        check(keys, "the search does not find the private key in the running machine")
        # X25519 changes the first and the last byte of its copies.
        self.all |= {PRIVATE_KEY: keys[0][1:-1], PRIVATE_KEY + ", hex": keys[0].hex().encode(),
                     PRIVATE_KEY + ", base64": base64.b64encode(keys[0]).rstrip(b"="), PRIVATE_KEY + ", as age writes it": b"AGE-SECRET-KEY-1"}

    def within(self, content):
        return [name for name, needle in self.all.items() if needle in content]


def memory_of(running, bench):
    """All pages that are not empty, in order: most are, because the image's kernel clears what is given back."""
    path, empty = bench.path("memory"), bytes(PAGE)
    was_running = running.is_running()
    if was_running:
        running.command("stop")
    try:
        running.save_memory(path)
        with open(path, "rb") as file:
            return b"".join(page for page in iter(lambda: file.read(PAGE), b"") if page != empty)
    finally:
        if os.path.exists(path):
            os.unlink(path)
        if was_running:
            running.command("cont")


def watched(running, bench, needles):
    """Follows a job to the end of its machine (which was started with stay); (its words, {moment: what memory held})."""
    running.wait_for(rb"^unlock +ok", BOOT_PATIENCE)
    found = {"open": needles.within(memory_of(running, bench))}
    words = result_of(running)
    found["result"] = needles.within(memory_of(running, bench))
    check(running.wait_shut_down(OFF_PATIENCE), "the machine did not shut down")
    found["off"] = needles.within(memory_of(running, bench))
    print(json.dumps(found))
    # A search that finds nothing proves something only if it can find: the open volume's key is in memory.
    check([name for name in found["open"] if name.startswith("volume key")],
           f"the search does not even find the key of the open volume: {found['open']}")
    return words, found


def nothing_left(found):
    """The one-time key lives as long as the agent, which may still run at the job's last line."""
    for moment in MOMENTS_AFTER:
        left = [name for name in found[moment] if (moment, name) != ("result", PRIVATE_KEY)]
        check(not left, f"memory still holds, at {moment}: {left}")
