#!/usr/bin/env python3
"""Prints runc's config.json for a container with the defaults of `docker run --network host`."""

import argparse
import json
import os

CAPABILITIES = ["CAP_" + name for name in (
    "AUDIT_WRITE", "CHOWN", "DAC_OVERRIDE", "FOWNER", "FSETID", "KILL", "MKNOD", "NET_BIND_SERVICE",
    "NET_RAW", "SETFCAP", "SETGID", "SETPCAP", "SETUID", "SYS_CHROOT")]
FILE_SYSTEMS = [
    ("/proc", "proc", "nosuid,noexec,nodev"),
    ("/dev", "tmpfs", "nosuid,mode=755,size=64m"),
    ("/dev/pts", "devpts", "nosuid,noexec,newinstance,ptmxmode=0666,mode=0620,gid=5"),
    ("/dev/shm", "tmpfs", "nosuid,noexec,nodev,mode=1777,size=64m"),
    ("/sys", "sysfs", "nosuid,noexec,nodev,ro"),
]
MASKED = ["/proc/acpi", "/proc/asound", "/proc/kcore", "/proc/keys", "/proc/latency_stats",
          "/proc/sched_debug", "/proc/scsi", "/proc/timer_list", "/sys/firmware"]
READ_ONLY = ["/proc/bus", "/proc/fs", "/proc/irq", "/proc/sys", "/proc/sysrq-trigger"]


def applies(rule):
    """Returns whether a rule of Docker's profile is meant for x86-64 and the default capabilities."""
    includes, excludes = rule.get("includes", {}), rule.get("excludes", {})
    return ("amd64" in includes.get("arches", ["amd64"])
            and "amd64" not in excludes.get("arches", [])
            and set(includes.get("caps", [])).issubset(CAPABILITIES)
            and set(excludes.get("caps", [])).isdisjoint(CAPABILITIES))


def seccomp(profile):
    return {
        "defaultAction": profile["defaultAction"],
        "defaultErrnoRet": profile["defaultErrnoRet"],
        "architectures": ["SCMP_ARCH_X86_64", "SCMP_ARCH_X86", "SCMP_ARCH_X32"],
        "syscalls": [rule for rule in profile["syscalls"] if applies(rule)],
    }


def config(options):
    mounts = [{"destination": path, "type": kind, "source": kind, "options": flags.split(",")}
              for path, kind, flags in FILE_SYSTEMS]
    mounts += [{"destination": target, "type": "bind", "source": source, "options": ["bind"]}
               for source, target in options.volume]
    proxies = [f"{name}={value}" for name, value in os.environ.items()
               if name.lower().endswith("proxy")]
    return {
        "ociVersion": "1.0.2",
        "root": {"path": options.root},
        "hostname": "container",
        "mounts": mounts,
        "process": {
            "args": options.command,
            "cwd": options.workdir,
            "user": {"uid": 0, "gid": 0},
            "env": ["PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", *proxies],
            "capabilities": dict.fromkeys(("bounding", "effective", "permitted"), CAPABILITIES),
        },
        "linux": {
            "namespaces": [{"type": kind} for kind in ("ipc", "mount", "pid", "uts")],
            "resources": {"devices": [{"allow": False, "access": "rwm"}]},
            "maskedPaths": MASKED,
            "readonlyPaths": READ_ONLY,
            "seccomp": seccomp(json.load(options.seccomp)),
        },
    }


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seccomp", type=argparse.FileType(), required=True,
                        help="Docker's default profile")
    parser.add_argument("--volume", nargs=2, action="append", default=[],
                        metavar=("SOURCE", "TARGET"))
    parser.add_argument("--workdir", default="/")
    parser.add_argument("root")
    parser.add_argument("command", nargs=argparse.REMAINDER)
    print(json.dumps(config(parser.parse_args()), indent=1))


if __name__ == "__main__":
    main()
