"""Cases of the disk tier: the keys of other nodes' disks. Whole disks, encrypted as Talos, Ubuntu's and Red Hat's installers
and clevis do it; nobody names a partition."""

import base64
import json
import os
import subprocess

from bench import check, folder, sha256
from etcdlab import lvm
from other_disks import FILL, RESCUE, check_rescue, empty_image, kubeadm_tree
from whole_disks import uuid_of

MIB = 2048                     # sectors
MACHINE, SWAPPED = "4c4c4544-0038-5a10-8057-c4c04f4e3533", "44454C4C-3800-105A-8057-C4C04F4E3533"
STATIC, WORDS = "it's a \"secret\": yes", "correct horse battery staple"
SALT = bytes(range(3, 99, 3))

CONFIG = """version: v1alpha1
machine:
    # passphrase: exampleKey
    systemDiskEncryption:
        ephemeral:
            provider: luks2
            keys:
                - static:
                      passphrase: 'it''s a "secret": yes'
                  slot: 0
                  lockToState: true
"""

# As go-blockdevice calls cryptsetup, but for the cost.
FORMAT = FILL + """
cheap=(--pbkdf argon2id --pbkdf-force-iterations 4 --pbkdf-memory 32 --pbkdf-parallel 1)
format() { cryptsetup luksFormat -q --type luks2 --key-file=- -c "${3:-aes-xts-plain64}" "${cheap[@]}" --key-slot="$2" "$1" ${3:+--key-size=256}; }
opened() { cryptsetup open --key-file=- "$1" opened; }
state() { mkdir -p /run/state && mount "$1" /run/state && cp "$CONFIGS"/* /run/state && umount /run/state; }
"""


def named(bench, name, *partitions):
    """A disk with a GPT. partitions: (name, MiB)."""
    image = empty_image(bench, name, sum(size for _, size in partitions) + 2)
    table, start = "label: gpt\n", 1
    for partition, size in partitions:
        table += 'start=%d, size=%d, name="%s"\n' % (start * MIB, size * MIB, partition)
        start += size
    subprocess.run(["sfdisk", "-q", image], input=table, text=True, check=True)
    return image


def first_mib(image, *starts):
    """What must stay byte-identical even through an apply: a partition table, a LUKS2 header."""
    with open(image, "rb") as file:
        return [(file.seek(start << 20), file.read(1 << 20)) for start in starts]


def write(path, content):
    with open(path, "wb") as file:
        file.write(content)
    return path


def talos_tree(bench):
    """What lies on EPHEMERAL, which Talos mounts at /var."""
    tree = bench.path("talos")
    os.makedirs(os.path.join(tree, "system/overlays"))
    os.makedirs(os.path.join(tree, "lib"))
    folder.copy_folder(os.path.join(bench.tree(), "var/lib/etcd"), os.path.join(tree, "lib/etcd"))
    return tree


def talos(bench):
    """nodeID by the machine's UUID in any spelling and byte order; a static passphrase that lies on STATE; lockToState with STATE
    encrypted, too; what only the machine's TPM opens is said before anything is asked."""
    parts = ("META", 1), ("STATE", 40), ("EPHEMERAL", 120)
    images = {name: named(bench, name + ".img", *parts) for name in ("machine", "static", "locked", "sealed")}
    configs, salt = bench.path("configs"), write(bench.path("salt"), SALT)
    os.mkdir(configs)
    write(os.path.join(configs, "config.yaml"), CONFIG.encode())
    write(os.path.join(configs, "encryption-salt.yaml"), b"diskSalt:\n" + b"".join(b"    - %d\n" % byte for byte in SALT))
    token = {"type": "talos-tpm2", "keyslots": [], "UserData": {"keyslots": [0], "sealed_blob_private": "AA=="}}
    bench.guest(FORMAT + """
small() { mkfs.ext4 -q "$1"; }
var() { mkfs.ext4 -q /dev/mapper/opened && fill /dev/mapper/opened && cryptsetup close opened; }
key() { printf %s "$MACHINE$1"; }
small /dev/ubda2 && key EPHEMERAL | format /dev/ubda3 0 && key EPHEMERAL | opened /dev/ubda3 && var || exit 1
small /dev/ubdb2 && state /dev/ubdb2 || exit 1
static() { printf %s "$STATIC" | cat - "$SALT"; }
static | format /dev/ubdb3 0 && static | opened /dev/ubdb3 && var || exit 1
key STATE | format /dev/ubdc2 0 && key STATE | opened /dev/ubdc2 && small /dev/mapper/opened && state /dev/mapper/opened || exit 1
cryptsetup close opened || exit 1
locked() { key EPHEMERAL | cat - "$SALT"; }
locked | format /dev/ubdc3 1 && locked | opened /dev/ubdc3 && var || exit 1
echo sealed | format /dev/ubdd3 0 && cryptsetup token import --token-id 0 --json-file "$TOKEN" /dev/ubdd3 || exit 1
""", *images.values(), environment=["TREE=" + talos_tree(bench), "MACHINE=" + MACHINE, "STATIC=" + STATIC, "SALT=" + salt,
                                    "CONFIGS=" + configs,
                                    "TOKEN=" + write(bench.path("token"), json.dumps(token).encode())])
    before = {name: sha256(image) for name, image in images.items()}
    typed = {"capitals": "{%s}" % MACHINE.upper(), "digits": MACHINE.replace("-", ""), "swapped": SWAPPED, "wrong": "0" + MACHINE[1:]}
    how = {name: "--passphrase-file " + write(bench.path(name), text.encode() + b"\n") for name, text in typed.items()}
    steps = bench.guest("".join("rescue %s plan --disk /dev/ubda %s --json\n" % entry for entry in how.items()) + """
rescue asked plan --disk /dev/ubda --json
rescue secret plan --disk /dev/ubda --secret %s --json
rescue image plan --disk "$WORK/machine.img" %s --json
rescue static plan --disk /dev/ubdb --json
rescue locked plan --disk /dev/ubdc %s --json
rescue sealed plan --disk /dev/ubdd --json
""" % (MACHINE, how["digits"], how["capitals"]), *images.values())
    for name in ("capitals", "digits", "swapped", "secret", "image", "static", "locked"):
        check(steps[name].expect(0).json()["node"]["layout"] == "talos", "%s: not taken for Talos" % name)
    check(steps["locked"].json()["disk"]["key_slot"] == 1, "its key is in slot 1")
    steps["wrong"].expect(4, "wrong-secret", "machine's UUID")
    steps["asked"].expect(4, "no-secret", "machine's UUID")
    steps["sealed"].expect(4, "talos-tpm", "talosctl")
    check({name: sha256(image) for name, image in images.items()} == before, "looking changed a disk")
    places = {"machine": ("/dev/ubda", how["capitals"]), "static": ("/dev/ubdb", ""), "locked": ("/dev/ubdc", how["digits"])}
    # Consent names the disk by its partition table, as sfdisk shows it. The other nodes' disks stay locked, and may be newer.
    table = subprocess.run(["sfdisk", "--disk-id", images["static"]], check=True, stdout=subprocess.PIPE, text=True).stdout.strip()
    jobs = {"job": {"uuid": table}, "other": {"uuid": MACHINE}}
    for name, consent in jobs.items():
        write(bench.path(name), json.dumps({"version": 1, "disk": {"path": "/dev/ubdb"}, "consent": consent, "accept-loss": True}).encode())
    kept = {name: first_mib(image, 0, *range(42, 58)) for name, image in images.items()}
    steps = bench.guest('rescue other run --job "$WORK/other"\nrescue job run --job "$WORK/job"\nrescue back undo --yes --disk /dev/ubdb\n'
                        + "".join(RESCUE % {"name": name, "disk": disk, "how": way} for name, (disk, way) in places.items()),
                        *images.values())
    steps["other"].expect(7, "consent is for")
    steps["job"].expect(0, "rescued")
    steps["back"].expect(0)
    for name in places:
        check_rescue(steps, name, "ext4", "talos")
    check({name: first_mib(image, 0, *range(42, 58)) for name, image in images.items()} == kept,
          "apply changed a partition table or a LUKS2 header")
    return ", ".join(typed)


def clevis_token(slot, *pins):
    """The part of a JWE that anybody can read; one pin, or several that share the key."""
    def encoded(pin):
        header = {"alg": "dir", "clevis": pin, "enc": "A256GCM"}
        return base64.urlsafe_b64encode(json.dumps(header).encode()).decode().rstrip("=")
    pin = pins[0] if len(pins) == 1 else {"pin": "sss", "sss": {"t": 1, "jwe": [encoded(pin) + "..a.b.c" for pin in pins]}}
    return {"type": "clevis", "keyslots": [slot], "jwe": {"ciphertext": "", "protected": encoded(pin)}}


def installed(bench):
    """Passphrases where installers and people put encryption: above LVM, on a whole disk, under one of a group's two disks; key
    files with and without a line break; clevis and Adiantum."""
    def group(name, disks, segments):
        return lvm.group(name, disks, {"root": segments})
    above, whole, clevis = named(bench, "above.img", ("", 130)), empty_image(bench, "whole.img", 120), empty_image(bench, "clevis.img", 20)
    with open(above, "r+b") as file:
        file.seek(1 << 20)
        file.write(lvm.member(uuid_of("a"), 130 << 20, group("vg0", {"pv0": (uuid_of("a"), 128)}, [lvm.segment(1, 0, 128, ("pv0", 0))])))
    both = {"pv0": (uuid_of("p"), 48), "pv1": (uuid_of("q"), 60)}
    text = group("half", both, [lvm.segment(1, 0, 48, ("pv0", 0)), lvm.segment(2, 48, 60, ("pv1", 0))])
    plain, hidden = empty_image(bench, "plain.img", 50), empty_image(bench, "hidden.img", 80)
    with open(plain, "r+b") as file:
        file.write(lvm.member(uuid_of("p"), 50 << 20, text))
    tang = {"pin": "tang", "tang": {"url": "http://10.0.0.9"}}
    words, line = write(bench.path("words"), WORDS.encode()), write(bench.path("line"), WORDS.encode() + b"\n")
    tokens = bench.path("tokens")
    os.mkdir(tokens)
    write(os.path.join(tokens, "0"), json.dumps(clevis_token("0", tang, {"pin": "tpm2", "tpm2": {}})).encode())
    environment = ["TREE=" + kubeadm_tree(bench), "WORDS=" + words, "LINE=" + line, "TOKENS=" + tokens,
                   "INSIDE=" + write(bench.path("inside"), lvm.member(uuid_of("q"), 64 << 20, text))]
    modules = "modprobe --dirname /run/uml --all adiantum chacha || exit 1\n"
    bench.guest(FORMAT + modules + """
ready() { mkfs.ext4 -q "$1" && fill "$1"; }
echo "0 262144 linear /dev/ubda1 2048" | dmsetup create lv && format /dev/mapper/lv 0 <"$WORDS" || exit 1
opened /dev/mapper/lv <"$WORDS" && ready /dev/mapper/opened && cryptsetup close opened && dmsetup remove lv || exit 1
format /dev/ubdb 0 xchacha12,aes-adiantum-plain64 <"$LINE" && opened /dev/ubdb <"$LINE" && ready /dev/mapper/opened || exit 1
cryptsetup close opened && format /dev/ubdc 0 <"$WORDS" && cryptsetup token import --token-id 0 --json-file "$TOKENS/0" /dev/ubdc || exit 1
format /dev/ubde 0 <"$WORDS" && opened /dev/ubde <"$WORDS" && dd if="$INSIDE" of=/dev/mapper/opened bs=1M status=none || exit 1
printf '%s\\n' "0 98304 linear /dev/ubdd 2048" "98304 122880 linear /dev/mapper/opened 2048" | dmsetup create lv || exit 1
ready /dev/mapper/lv && dmsetup remove lv && cryptsetup close opened || exit 1
""", above, whole, clevis, plain, hidden, environment=environment)
    images = above, whole, clevis, plain, hidden
    before = [sha256(image) for image in images]
    steps = bench.guest(modules + """
rescue above plan --disk /dev/ubda --passphrase-file "$LINE" --json
rescue key-file plan --disk /dev/ubda --key-file "$LINE" --json
rescue whole plan --disk /dev/ubdb --passphrase-file "$WORDS" --json
rescue clevis plan --disk /dev/ubdc --json
rescue half plan --disk /dev/ubde --passphrase-file "$WORDS" --json
rescue wrong plan --disk /dev/ubda --secret "$TOKENS/0" --json
""", *images, environment=environment)
    for name in ("above", "key-file", "whole", "half"):
        steps[name].expect(0)
    steps["clevis"].expect(4, "tang at http://10.0.0.9, tpm2", "clevis luks pass -d /dev/ubdc -s 0 |")
    steps["wrong"].expect(4, "wrong-secret")
    check([sha256(image) for image in images] == before, "looking changed a disk")
    places = {"above": "/dev/ubda", "whole": "/dev/ubdb", "half": "/dev/ubde"}
    steps = bench.guest(modules + "".join(RESCUE % {"name": name, "disk": disk, "how": '--passphrase-file "$WORDS"'}
                                for name, disk in places.items()), *images, environment=environment)
    for name in places:
        check_rescue(steps, name, "ext4")
    return ", ".join(places)


OWN = "another horse"
OWN_KEY = FORMAT + """
printf '%s' >/run/own && printf '%s' | cryptsetup luksChangeKey -q --key-file=- "${cheap[@]}" /dev/ubdb /run/own || exit 1
""" % (OWN, WORDS)


def make_one_by_one(bench):
    """A group over two encrypted disks, and a disk with partitions that are each encrypted, all with one passphrase."""
    both = {"pv0": (uuid_of("v"), 48), "pv1": (uuid_of("w"), 60)}
    text = lvm.group("rhel", both, {"swap": [lvm.segment(1, 0, 4, ("pv0", 0))], "root": [
        lvm.segment(1, 0, 56, ("pv1", 4)), lvm.segment(2, 56, 44, ("pv0", 4))]})
    first, second = named(bench, "first.img", ("", 16), ("", 66)), empty_image(bench, "second.img", 80)
    parts = named(bench, "parts.img", ("", 16), ("", 20), ("", 24), ("", 130))
    write(bench.path("words"), WORDS.encode() + b"\n")
    write(bench.path("lines"), ("%s\n%s\n" % (OWN, WORDS)).encode())
    environment = ["TREE=" + kubeadm_tree(bench), "WORDS=" + WORDS, "OWN=" + OWN,
                   "PV0=" + write(bench.path("pv0"), lvm.member(uuid_of("v"), 50 << 20, text)),
                   "PV1=" + write(bench.path("pv1"), lvm.member(uuid_of("w"), 64 << 20, text))]
    bench.guest(FORMAT + """
locked() { printf %s "$WORDS" | format "$1" 0 && printf %s "$WORDS" | cryptsetup open --key-file=- "$1" "$2"; }
mkfs.ext4 -q /dev/ubda1 && mkfs.ext4 -q /dev/ubdc1 || exit 1
locked /dev/ubda2 one && locked /dev/ubdb two && dd if="$PV0" of=/dev/mapper/one bs=1M status=none || exit 1
dd if="$PV1" of=/dev/mapper/two bs=1M status=none || exit 1
printf '%s\\n' "0 114688 linear /dev/mapper/two 10240" "114688 90112 linear /dev/mapper/one 10240" | dmsetup create lv || exit 1
mkfs.ext4 -q /dev/mapper/lv && fill /dev/mapper/lv && dmsetup remove lv && cryptsetup close one && cryptsetup close two || exit 1
locked /dev/ubdc2 swap && mkswap /dev/mapper/swap >/dev/null && cryptsetup close swap || exit 1
locked /dev/ubdc3 home && mkfs.ext4 -q /dev/mapper/home && cryptsetup close home || exit 1
locked /dev/ubdc4 root && mkfs.ext4 -q /dev/mapper/root && fill /dev/mapper/root && cryptsetup close root || exit 1
""", first, second, parts, environment=environment)
    return first, second, parts


def encrypted_one_by_one(bench):
    """Red Hat's installer encrypts each physical volume, or each partition: one passphrase opens all of a group's disks, or a
    file with a line for each; of /, /home and a swap area the one with etcd is found. A disk that stays closed is named."""
    images = make_one_by_one(bench)
    before = [sha256(image) for image in images]
    steps = bench.guest("""
rescue list disks
rescue group plan --disk /dev/ubdb --passphrase-file "$WORK/words" --json
rescue several plan --disk auto --passphrase-file "$WORK/words" --json
""", *images)
    steps["list"].expect(0, "encrypted: needs a passphrase")
    check(steps["group"].expect(0).json()["disk"]["lies_on"] == ["/dev/ubdb", "/dev/ubda2"], "it lies on both")
    steps["several"].expect(3, "several-state-disks", "--disk /dev/ubdb:rhel/root", "--disk /dev/ubdc4")
    check([sha256(image) for image in images] == before, "looking changed a disk")

    def metadata():
        return [first_mib(image, 0, *range(start, start + 16)) for image, start in zip(images, (17, 0, 61))]
    kept, how = metadata(), '--passphrase-file "$WORK/words"'
    steps = bench.guest(RESCUE % {"name": "group", "disk": "/dev/ubda", "how": how}
                        + "rescue parts apply --yes --disk /dev/ubdc %s --json\n" % how, *images)
    check_rescue(steps, "group", "ext4")
    steps["parts"].expect(0)
    check(metadata() == kept, "apply changed a partition table or a LUKS2 header")
    steps = bench.guest(OWN_KEY + OWN_KEY.replace("/dev/ubdb", "/dev/ubdc3") + """
rescue shut plan --disk /dev/ubda --passphrase-file "$WORK/words" --json
rescue lines plan --disk /dev/ubda --key-file "$WORK/lines" --json
rescue passed plan --disk /dev/ubdc --passphrase-file "$WORK/words" --json
""", *images)
    steps["shut"].expect(4, "wrong-secret", "may be on /dev/ubdb", "one line for each disk")
    check("/dev/ubdc3" in steps["passed"].expect(0).json()["disk"]["warnings"][0], "a disk that stayed closed is not named")
    steps["lines"].expect(0)
    return "a group over two disks, partitions of their own"


CASES = {"passphrases": installed, "encrypted-one-by-one": encrypted_one_by_one}
