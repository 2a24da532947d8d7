// The response to a gRPC call, as an etcd member sends it. libnghttp2 parses the frames; the
// callbacks, the message framing and the status are ours.
//
// Promises: a message is no longer than the input; errors have one of three codes; bytes after a
// complete response do not change it.
#include "rescue/live/cluster/grpc.h"
#include "tests/suites/fuzz/fuzz.h"

using namespace rescue;  // NOLINT(google-build-using-namespace): the hooks are global

namespace {

Result<std::string> ReadResponse(std::string_view bytes) {
  http::Stream stream = http::Stream::Replaying(bytes);
  return live::ReadGrpcResponse(stream, {});
}

}  // namespace

int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view text = AsText(fuzz::Input(data, size));
  const auto response = ReadResponse(text);
  if (!response) {
    const std::string& code = response.error().code;
    PROMISE(code == http::failure::kMalformed || code == http::failure::kBroken ||
            code == live::kEtcdError);
    return 0;
  }
  PROMISE(response->size() < size);
  PROMISE(ReadResponse(std::string(text) + std::string(text)) == *response);
  return 0;
}
