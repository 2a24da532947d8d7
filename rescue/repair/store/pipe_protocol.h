// What RemoteFiles and the reader process send to each other. A text is a Reply and that many bytes.
// The first text is the Access, and its answer is the listing. Any number of PipeRequests follow.
#pragma once

#include "rescue/common/base/base.h"
#include "rescue/common/base/unique_fd.h"

namespace rescue::store {

struct PipeRequest {
  enum Kind : std::uint8_t { kRead, kWillRead };
  ul32 kind;
  ul32 object;  // by its number in the list
  ul64 offset;
  ul32 size;  // at most kLargestRead
};
inline constexpr std::uint32_t kLargestRead = 1 << 20;
// The answer to a read: as many bytes as this says, or an error's text.
struct Reply {
  ul32 failed;
  ul32 size;
};
inline constexpr std::uint32_t kLargestText = 256 << 20;

// False at the end of the pipe, or when it breaks.
inline bool ReadAll(int fd, std::span<std::byte> into) {
  return ReadFrom(fd, into) == static_cast<ssize_t>(into.size());
}

inline bool WriteText(int fd, bool failed, std::string_view text) {
  const Reply head{failed ? 1U : 0U, static_cast<std::uint32_t>(text.size())};
  return WriteTo(fd, BytesOf(head)) && WriteTo(fd, AsBytes(text));
}

}  // namespace rescue::store
