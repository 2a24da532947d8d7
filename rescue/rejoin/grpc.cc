#include "rescue/rejoin/grpc.h"

#include <openssl/ssl.h>

#include "rescue/http/connect.h"
#include "rescue/rejoin/hpack.h"

namespace rescue::rejoin {
namespace {

// RFC 9113, sections 3.4, 4.1 and 6.
constexpr std::string_view kPreface = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";
enum class FrameType : std::uint8_t {
  kData = 0,
  kHeaders = 1,
  kReset = 3,
  kSettings = 4,
  kPing = 6,
  kWindowUpdate = 8,
  kContinuation = 9,
};
constexpr std::uint8_t kEndStream = 0x01;
constexpr std::uint8_t kAck = 0x01;
constexpr std::uint8_t kEndHeaders = 0x04;
constexpr std::uint8_t kPaddedOrPriority = 0x28;  // etcd uses neither
constexpr std::uint16_t kHeaderTableSize = 1;
constexpr std::uint16_t kInitialWindowSize = 4;
constexpr std::size_t kMaxFrame = 16 * kKiB;
// A value is at most as large as etcd's --max-request-bytes, which should not exceed 10 MiB.
constexpr std::uint32_t kMaxResponse = 16 * kMiB;
constexpr std::size_t kMessagePrefix = 5;  // a flag for compression, and the length
constexpr std::chrono::seconds kToConnect{2};

struct FrameHeader {
  ub32 length_and_type;
  std::uint8_t flags;
  ub32 stream;
};

struct Frame {
  FrameType type = FrameType::kData;
  std::uint8_t flags = 0;
  std::string payload;
};

template <typename T>
std::string TextOf(const T& value) {
  return std::string(AsText(BytesOf(value)));
}

std::string EncodeFrameHeader(FrameType type, std::uint8_t flags, std::uint32_t stream,
                              std::size_t size) {
  const auto first = static_cast<std::uint32_t>(size << 8U | std::to_underlying(type));
  return TextOf(FrameHeader{first, flags, stream});
}

std::string EncodeFrame(FrameType type, std::uint8_t flags, std::uint32_t stream,
                        const std::string& payload) {
  return EncodeFrameHeader(type, flags, stream, payload.size()) + payload;
}

Status SendRequest(http::Stream& stream, const http::Server& server, const GrpcRequest& request,
                   const http::Timer& timer) {
  std::string headers;
  AppendHeader(headers, ":method", "POST");
  AppendHeader(headers, ":scheme", server.tls ? "https" : "http");
  AppendHeader(headers, ":path", fmt::format("/etcdserverpb.{}", request.method));
  AppendHeader(headers, ":authority", server.Authority());
  AppendHeader(headers, "content-type", "application/grpc");
  AppendHeader(headers, "te", "trailers");
  if (!request.token.empty()) AppendHeader(headers, "token", request.token);
  const std::string settings = TextOf(ub16(kHeaderTableSize)) + TextOf(ub32(0)) +
                               TextOf(ub16(kInitialWindowSize)) + TextOf(ub32(kMaxResponse));
  const auto size = static_cast<std::uint32_t>(request.message.size());
  RETURN_IF_ERROR(stream.Write(
      std::string(kPreface) + EncodeFrame(FrameType::kSettings, 0, 0, settings) +
          EncodeFrame(FrameType::kWindowUpdate, 0, 0, TextOf(ub32(kMaxResponse))) +
          EncodeFrame(FrameType::kHeaders, kEndHeaders, 1, headers) +
          EncodeFrame(FrameType::kData, size == 0 ? kEndStream : 0, 1, '\0' + TextOf(ub32(size))),
      timer));
  // The message is not copied, because it may contain a password.
  for (std::string_view rest = request.message; !rest.empty();) {
    const std::string_view piece = rest.substr(0, kMaxFrame);
    rest.remove_prefix(piece.size());
    RETURN_IF_ERROR(stream.Write(
        EncodeFrameHeader(FrameType::kData, rest.empty() ? kEndStream : 0, 1, piece.size()),
        timer));
    RETURN_IF_ERROR(stream.Write(piece, timer));
  }
  return {};
}

std::unexpected<Error> NotGrpc() {
  return Fail(ErrorKind::kOther, http::failure::kMalformed, "the response is not gRPC");
}

Result<std::string> ReadText(http::Stream& stream, std::size_t size, const http::Timer& timer) {
  std::string text(size, '\0');
  for (std::span rest(text); !rest.empty();) {
    ASSIGN_OR_RETURN(const std::size_t count, stream.Read(rest, timer));
    if (count == 0) {
      return Fail(ErrorKind::kOther, http::failure::kBroken, "the server closed the connection");
    }
    rest = rest.subspan(count);
  }
  return text;
}

Result<Frame> ReadFrame(http::Stream& stream, const http::Timer& timer) {
  ASSIGN_OR_RETURN(const std::string head, ReadText(stream, sizeof(FrameHeader), timer));
  const auto header = ByteReader(AsBytes(head)).Read<FrameHeader>();
  if (!header || header->length_and_type >> 8U > kMaxFrame) return NotGrpc();
  Frame frame;
  frame.type = static_cast<FrameType>(header->length_and_type & 0xffU);
  frame.flags = header->flags;
  ASSIGN_OR_RETURN(frame.payload, ReadText(stream, header->length_and_type >> 8U, timer));
  return frame;
}

Result<std::string> ResultOf(std::string_view headers, const std::string& data) {
  const auto fields = DecodeHeaders(headers);
  if (!fields || !fields->contains("grpc-status")) return NotGrpc();
  if (fields->at("grpc-status") != "0") {
    return Fail(ErrorKind::kOther, kEtcdError,
                Printable(http::Decode(http::ValueIn(*fields, "grpc-message")), 200));
  }
  if (data.size() < kMessagePrefix || data.front() != '\0') return NotGrpc();
  return data.substr(kMessagePrefix);
}

}  // namespace

Result<std::string> ReadGrpcResponse(http::Stream& stream, const http::Timer& timer) {
  std::string headers;  // and trailers
  std::string data;
  bool is_last = false;
  for (std::size_t total = 0; total <= kMaxResponse;) {
    ASSIGN_OR_RETURN(const Frame frame, ReadFrame(stream, timer));
    total += sizeof(FrameHeader) + frame.payload.size();
    switch (frame.type) {
      case FrameType::kSettings:
      case FrameType::kPing:
        if ((frame.flags & kAck) != 0) break;
        // A failed write shows at the next read, unless the response has arrived already.
        (void)stream.Write(
            EncodeFrame(frame.type, kAck, 0, frame.type == FrameType::kPing ? frame.payload : ""),
            timer);
        break;
      case FrameType::kReset:
        return Fail(ErrorKind::kOther, http::failure::kBroken, "the server cancelled the request");
      case FrameType::kData:
        if ((frame.flags & (kPaddedOrPriority | kEndStream)) != 0) return NotGrpc();
        data += frame.payload;
        break;
      case FrameType::kHeaders:
      case FrameType::kContinuation:
        if ((frame.flags & kPaddedOrPriority) != 0) return NotGrpc();
        headers += frame.payload;
        is_last = is_last || (frame.flags & kEndStream) != 0;
        if (is_last && (frame.flags & kEndHeaders) != 0) return ResultOf(headers, data);
        break;
      default:
        break;
    }
  }
  return NotGrpc();
}

void OfferHttp2(const http::TlsContext& tls) {
  constexpr std::array<unsigned char, 3> kProtocols = {2, 'h', '2'};
  (void)::SSL_CTX_set_alpn_protos(tls.get(), kProtocols.data(), kProtocols.size());
}

Result<std::string> CallGrpc(const http::Server& server, const http::TlsContext& tls,
                             const GrpcRequest& request, std::chrono::milliseconds timeout) {
  const http::Timer timer({.connect = kToConnect, .silence = timeout, .total = timeout});
  ASSIGN_OR_RETURN(http::Stream stream, http::Connect(server, std::nullopt, tls, timer));
  const Status sent = SendRequest(stream, server, request, timer);
  // With TLS 1.3, the alert about a rejected client certificate is read after the write has failed.
  auto response = ReadGrpcResponse(stream, timer);
  if (!sent && !response && response.error().code == http::failure::kBroken) {
    response = Fail(sent.error());
  }
  if (!response) response.error().Within(server.Authority());
  return response;
}

}  // namespace rescue::rejoin
