"""Runs a program with the system calls of an older Linux on x86-64: old_linux.py VERSION PROGRAM...

A seccomp filter gives the errors that such a kernel would give.
"""

import ctypes
import errno
import os
import sys

LAST_CALL = {"4.18": 334, "5.7": 438}
END_OF_CALLS = 512
UTIMENSAT, AT_EMPTY_PATH = 280, 0x1000  # The call accepts this flag since Linux 5.8.
ALLOW, FAIL_WITH, MASKED_EQUAL = 0x7FFF0000, 0x00050000, 7  # from seccomp.h


class _Comparison(ctypes.Structure):
    _fields_ = [("argument", ctypes.c_uint), ("operator", ctypes.c_int),
                ("mask", ctypes.c_uint64), ("value", ctypes.c_uint64)]


def launcher(version):
    """Returns the words in front of a command."""
    return [sys.executable, "-I", os.path.realpath(__file__), version]


def _restrict(version):
    library = ctypes.CDLL("libseccomp.so.2")
    library.seccomp_init.restype = ctypes.c_void_p
    rules = ctypes.c_void_p(library.seccomp_init(ALLOW))
    has_flag = _Comparison(3, MASKED_EQUAL, AT_EMPTY_PATH, AT_EMPTY_PATH)
    errors = [library.seccomp_rule_add_array(rules, FAIL_WITH | errno.EINVAL, UTIMENSAT, 1, ctypes.byref(has_flag))]
    errors += [library.seccomp_rule_add_array(rules, FAIL_WITH | errno.ENOSYS, number, 0, None)
               for number in range(LAST_CALL[version] + 1, END_OF_CALLS)]
    if any(errors) or library.seccomp_load(rules):
        sys.exit("cannot install the seccomp filter")


if __name__ == "__main__":
    _restrict(sys.argv[1])
    os.execvp(sys.argv[2], sys.argv[2:])
