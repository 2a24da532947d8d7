// HTTP responses, as object stores and etcd members send them.
//
// Promises: a body never exceeds its limit; errors have one of two codes; bytes after a response
// that states its length do not change it.
#include "rescue/live/network/channel.h"
#include "tests/suites/fuzz/fuzz.h"

using namespace rescue;  // NOLINT(google-build-using-namespace): the hooks are global

int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  constexpr std::size_t kMaxBody = 256;
  const std::string_view text = AsText(fuzz::Input(data, size));
  const auto response = http::ParseResponse(text, kMaxBody);
  if (!response) {
    const std::string& code = response.error().code;
    PROMISE(code == http::failure::kMalformed || code == http::failure::kBroken);
    return 0;
  }
  PROMISE(response->status / 100 != 1);
  PROMISE(response->body.size() <= kMaxBody);
  if (response->Header("content-length").empty()) return 0;
  const auto followed = http::ParseResponse(std::string(text) + "HTTP/1.1 500 \r\n\r\n", kMaxBody);
  PROMISE(followed.has_value());
  PROMISE(followed->status == response->status);
  PROMISE(followed->headers == response->headers);
  PROMISE(followed->body == response->body);
  return 0;
}
