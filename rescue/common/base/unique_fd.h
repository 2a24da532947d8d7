// A file descriptor that closes itself.
#pragma once

#include <unistd.h>

#include "rescue/common/base/base.h"

namespace rescue {

class UniqueFd {
 public:
  UniqueFd() = default;
  explicit UniqueFd(int fd) : fd_(fd) {}
  UniqueFd(UniqueFd&& other) noexcept : fd_(std::exchange(other.fd_, -1)) {}
  UniqueFd& operator=(UniqueFd&& other) noexcept {
    std::swap(fd_, other.fd_);
    return *this;
  }
  ~UniqueFd() {
    if (fd_ >= 0) (void)::close(fd_);
  }

  int get() const { return fd_; }
  explicit operator bool() const { return fd_ >= 0; }

 private:
  int fd_ = -1;
};

// Fills `into` from where the descriptor stands, or up to its end. Gives the count; -1 with errno.
ssize_t ReadFrom(int fd, std::span<std::byte> into);
// The same from a place in it.
ssize_t ReadFromAt(int fd, std::span<std::byte> into, std::uint64_t offset);
// Writes all of it, or gives false with errno.
bool WriteTo(int fd, ByteView bytes);
bool WriteToAt(int fd, ByteView bytes, std::uint64_t offset);
// A whole file of the running system, for small ones; nothing when there is none. Errors: those of
// FailErrno, also when it has more than `limit` bytes.
Result<std::optional<Bytes>> ReadSmallFile(const std::string& path, std::size_t limit);
// Returns "" for a file that is missing or cannot be read, such as that of a process that has ended.
inline std::string ReadTextOrEmpty(const std::string& path) {
  const auto bytes = ReadSmallFile(path, 16 * kMiB);
  return bytes && *bytes ? std::string(AsText(**bytes)) : std::string();
}

}  // namespace rescue
