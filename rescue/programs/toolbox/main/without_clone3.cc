// glibc starts threads and processes with clone3, and falls back to clone only after ENOSYS. Older
// seccomp profiles answer EPERM instead. The static binary is linked so that it always uses clone.
#include <cerrno>

extern "C" int RefuseClone3() __asm__("__wrap___clone3");

int RefuseClone3() {
  errno = ENOSYS;
  return -1;
}
