"""Runs a program with only what Linux 3.10 and NFS offer, on x86-64: old_linux.py ERRNO PROGRAM...

This file is the list of the system calls and flags that the programs may use on a node. A seccomp
filter kills the process with SIGSYS at any other. Before you add one, check in its manual page that
Linux 3.10 has it, or add it to OPTIONAL and make the program work without it.

ERRNO is the answer to a newer call: ENOSYS from an old kernel, or EPERM from an old seccomp profile.
With `--without CALL` in its place, only that call is missing.
"""

import ctypes
import errno
import os
import sys

# The newest of these are setns, from Linux 3.0, and getrandom, which RHEL 7.4 has added to its 3.10.
ALLOWED = """
    access arch_prctl bind brk capset chdir chmod chown chroot clock_gettime clock_nanosleep clone
    close connect dup dup2 dup3 eventfd2 execve exit exit_group faccessat fadvise64 fchmod fchmodat fchown
    fdatasync fgetxattr flistxattr flock fstat fstatfs fsync ftruncate futex getcwd getdents64 getegid
    geteuid getgid getgroups getpgrp getpid getppid getrandom getsockname getsockopt gettid getuid
    inotify_add_watch inotify_init1 ioctl ioprio_set kill lseek mkdir mkdirat mlock mmap mprotect mremap
    munlock munmap pipe2 poll ppoll prctl pread64 prlimit64 pwrite64 read readlink readlinkat recvfrom
    recvmsg renameat restart_syscall rmdir rt_sigaction rt_sigpending rt_sigprocmask rt_sigreturn
    rt_sigtimedwait sched_getaffinity sched_yield sendto set_robust_list set_tid_address setgid setgroups
    setns setpriority setsockopt setuid signalfd4 socket statfs sync_file_range sysinfo tgkill umask uname
    unlink unlinkat wait4 write writev""".split()

AT_SYMLINK_NOFOLLOW, AT_EMPTY_PATH, O_LARGEFILE = 0x100, 0x1000, 0o100000
# call: (the number of its argument with flags, the flags that are allowed)
ALLOWED_FLAGS = {
    "newfstatat": (3, AT_SYMLINK_NOFOLLOW | AT_EMPTY_PATH),
    "utimensat": (3, AT_SYMLINK_NOFOLLOW),  # It accepts AT_EMPTY_PATH only since Linux 5.8.
    "openat": (2, os.O_ACCMODE | os.O_APPEND | os.O_CLOEXEC | os.O_CREAT | os.O_DIRECTORY | os.O_EXCL
               | O_LARGEFILE | os.O_NOCTTY | os.O_NOFOLLOW | os.O_NONBLOCK | os.O_PATH | os.O_TRUNC),
}
# call: (the number of an argument, its allowed values, the optional ones, which fail with EINVAL)
ALLOWED_VALUES = {
    # F_DUPFD to F_SETFL, F_DUPFD_CLOEXEC, F_SETPIPE_SZ; F_OFD_GETLK and F_OFD_SETLK (3.15)
    "fcntl": (1, (0, 1, 2, 3, 4, 1030, 1031), (36, 37)),
    # MADV_DONTNEED, MADV_HUGEPAGE, MADV_DONTDUMP; MADV_WIPEONFORK (4.14)
    "madvise": (2, (4, 14, 16), (18,)),
}
# The programs, or the C library, try these, and work without them.
OPTIONAL = {
    "sched_getattr": "3.14", "sched_setattr": "3.14", "renameat2": "3.15", "memfd_create": "3.17",
    "copy_file_range": "4.5", "preadv2": "4.6", "rseq": "4.18",
    "clone3": "5.3", "openat2": "5.6", "close_range": "5.9",
}
REFUSED_BY_NFS = {"fremovexattr": errno.EINVAL, "fsetxattr": errno.EOPNOTSUPP}

# from seccomp.h
ALLOW, FAIL_WITH, KILL_PROCESS, MASKED_EQUAL = 0x7FFF0000, 0x00050000, 0x80000000, 7
ALL_BITS = 0xFFFFFFFF


class _Comparison(ctypes.Structure):
    _fields_ = [("argument", ctypes.c_uint), ("operator", ctypes.c_int),
                ("mask", ctypes.c_uint64), ("value", ctypes.c_uint64)]


def _install(default, rules):
    """A rule is (action, call), or (action, call, argument, mask, value of the masked argument)."""
    library = ctypes.CDLL("libseccomp.so.2")
    library.seccomp_init.restype = ctypes.c_void_p
    context = ctypes.c_void_p(library.seccomp_init(ctypes.c_uint32(default)))
    for action, call, *condition in rules:
        comparison = ctypes.byref(_Comparison(condition[0], MASKED_EQUAL, *condition[1:])) if condition else None
        number = library.seccomp_syscall_resolve_name(call.encode())
        if library.seccomp_rule_add_array(context, action, number, bool(condition), comparison):
            sys.exit("cannot add a seccomp rule for " + call)
    if library.seccomp_load(context):
        sys.exit("cannot install the seccomp filter")


def launcher(answer="ENOSYS"):
    """Returns the words in front of a command."""
    return [sys.executable, "-I", os.path.realpath(__file__), answer]


def reject_rename_flags():
    """From now on, every file system renames like NFS for this process and its children."""
    _install(ALLOW, [(FAIL_WITH | errno.EINVAL, "renameat2")])


def run_without(call, *command):
    """Replaces this process with a command whose kernel lacks only this call."""
    _install(ALLOW, [(FAIL_WITH | errno.ENOSYS, call)])
    os.execvp(command[0], command)


def _restrict(answer):
    rules = [(ALLOW, call) for call in ALLOWED]
    rules += [(ALLOW, call, argument, ALL_BITS & ~flags, 0) for call, (argument, flags) in ALLOWED_FLAGS.items()]
    for call, (argument, allowed, optional) in ALLOWED_VALUES.items():
        rules += [(ALLOW, call, argument, ALL_BITS, value) for value in allowed]
        rules += [(FAIL_WITH | errno.EINVAL, call, argument, ALL_BITS, value) for value in optional]
    rules += [(FAIL_WITH | answer, call) for call in OPTIONAL]
    rules += [(FAIL_WITH | error, call) for call, error in REFUSED_BY_NFS.items()]
    _install(KILL_PROCESS, rules)


if __name__ == "__main__":
    if sys.argv[1] == "--without":
        run_without(*sys.argv[2:])
    _restrict(getattr(errno, sys.argv[1]))
    os.execvp(sys.argv[2], sys.argv[2:])
