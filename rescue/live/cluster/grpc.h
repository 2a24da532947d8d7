// gRPC calls on a connection of the http library, one connection for each call. libnghttp2
// provides HTTP/2.
//
// etcd's JSON gateway is not enough. With authentication on, it rejects every client
// certificate that has a common name, and etcd 3.4 has no gateway if it uses --config-file.
#pragma once

#include "rescue/live/network/stream.h"

namespace rescue::live {

// The code of an error that etcd returned. The message ends with etcd's own text.
inline constexpr std::string_view kEtcdError = "etcd-error";

// Waits for the next message of a stream. It fails after the last one.
using NextMessage = std::function<Result<std::string>()>;

struct GrpcRequest {
  std::string_view method;  // "Cluster/MemberList", in the package etcdserverpb
  std::string_view message;
  std::string_view token = {};
  // A larger response fails with "bad-response", before it is received.
  std::optional<std::uint32_t> max_response = {};
  // For a response that is a stream. The call ends when this returns, with an empty message.
  std::function<Status(const NextMessage&)> read_stream = {};
};

// Returns the response message, which may have up to 2 GiB. The timeout starts again after each MiB
// of it. Errors: kEtcdError, and those in network/failure.h.
Result<std::string> CallGrpc(const http::Server& server, const http::TlsContext& tls,
                             const GrpcRequest& request, std::chrono::milliseconds timeout);

// Reads what `stream` yields as the response to an empty request. For tests and fuzzing.
Result<std::string> ReadGrpcResponse(http::Stream& stream, const http::Timer& timer);

}  // namespace rescue::live
