#include "rescue/live/network/channel.h"

#include <charconv>

#include "rescue/common/base/text_encoding.h"

namespace rescue::http {
namespace {

constexpr std::size_t kMaxLine = 16 * kKiB;
constexpr int kMaxHeaders = 200;
constexpr int kMaxInterimResponses = 10;

std::unexpected<Error> Malformed(std::string_view what) {
  return Fail(ErrorKind::kOther, failure::kMalformed,
              fmt::format("the response is not valid HTTP: {}", what));
}

}  // namespace

Result<Response> ParseResponse(std::string_view bytes, std::size_t max_body) {
  Channel channel(Stream::Replaying(bytes), std::nullopt);
  return channel.Exchange("", /*has_body=*/true, {}, Timer({.max_body = max_body}));
}

Result<Response> Channel::Exchange(std::string_view request, bool has_body, const Sink& sink,
                                   const Timer& timer) {
  is_clean_ = false;
  timer_ = timer;
  if (Status sent = stream_.Write(request, timer_); !sent) {
    // With TLS 1.3, the alert that rejects our certificate arrives after the handshake.
    const Status read = sent.error().code == failure::kBroken ? Fill() : Status();
    return Fail(!read && read.error().code == failure::kRejected ? read.error() : sent.error());
  }
  ASSIGN_OR_RETURN(Response response, ReadHead());
  for (int count = 0; response.status / 100 == 1; ++count) {
    if (count == kMaxInterimResponses) return Malformed("too many interim responses");
    ASSIGN_OR_RETURN(response, ReadHead());
  }
  has_responded_ = true;
  is_clean_ = !has_body;
  const std::size_t max_body = timer.limits().max_body;
  if (has_body) RETURN_IF_ERROR(ReadBody(response, sink, max_body));
  if (response.body.size() > max_body) {
    is_clean_ = false;
    return Malformed("the body is larger than " + FormatSize(max_body));
  }
  if (LowerCase(response.Header("connection")) == "close") is_clean_ = false;
  return response;
}

Status Channel::Fill() {
  ASSIGN_OR_RETURN(const std::size_t count, stream_.Read(buffer_, timer_));
  if (count == 0)
    return Fail(ErrorKind::kOther, failure::kBroken, "the connection was closed unexpectedly");
  unread_ = std::string_view(buffer_.data(), count);
  return {};
}

Result<std::string> Channel::ReadLine() {
  std::string line;
  for (;;) {
    if (unread_.empty()) RETURN_IF_ERROR(Fill());
    const std::size_t end = unread_.find('\n');
    line += unread_.substr(0, end);
    if (line.size() > kMaxLine) return Malformed("a line is too long");
    unread_.remove_prefix(std::min(end, unread_.size() - 1) + 1);
    if (end == std::string_view::npos) continue;
    if (line.ends_with('\r')) line.pop_back();
    return line;
  }
}

Result<Response> Channel::ReadHead() {
  ASSIGN_OR_RETURN(const std::string first, ReadLine());
  if (!first.starts_with("HTTP/1.") || first.size() < 12) return Malformed("no status line");
  Response response;
  response.status = static_cast<int>(NumberIn(std::string_view(first).substr(9, 3)));
  for (int count = 0; count < kMaxHeaders; ++count) {
    ASSIGN_OR_RETURN(const std::string line, ReadLine());
    if (line.empty()) return response;
    const std::size_t colon = std::min(line.find(':'), line.size() - 1);
    response.headers[LowerCase(line.substr(0, colon))] =
        Trimmed(std::string_view(line).substr(colon + 1));
  }
  return Malformed("too many headers");
}

Status Channel::ReadBody(Response& response, const Sink& sink, std::size_t max_body) {
  if (response.status == 204 || response.status == 304) {
    is_clean_ = true;
    return {};
  }
  std::uint64_t received = 0;
  bool enough = false;
  const auto take = [&](std::string_view piece) {
    if (sink && response.status / 100 == 2) {
      enough = !sink(response, received, AsBytes(piece));
      received += piece.size();
    } else {
      response.body += piece;
      enough = response.body.size() > max_body;
    }
  };
  // Passes on `size` bytes, or fewer if no more are wanted.
  const auto pass = [&](std::uint64_t size) -> Status {
    while (size > 0 && !enough) {
      if (unread_.empty()) RETURN_IF_ERROR(Fill());
      const std::string_view piece = unread_.substr(0, size);
      unread_.remove_prefix(piece.size());
      size -= piece.size();
      take(piece);
    }
    is_clean_ = size == 0;
    return {};
  };
  if (LowerCase(response.Header("transfer-encoding")).ends_with("chunked")) {
    for (;;) {
      ASSIGN_OR_RETURN(const std::string head, ReadLine());
      std::uint64_t size = 0;
      const auto read = std::from_chars(head.data(), head.data() + head.size(), size, 16);
      if (read.ec != std::errc()) return Malformed("a chunk has no size");
      RETURN_IF_ERROR(pass(size));
      is_clean_ = false;
      if (enough) return {};
      ASSIGN_OR_RETURN(std::string end, ReadLine());
      // Trailers may follow the last chunk.
      for (int count = 0; size == 0 && !end.empty(); ++count) {
        if (count == kMaxHeaders) return Malformed("too many headers");
        ASSIGN_OR_RETURN(end, ReadLine());
      }
      is_clean_ = size == 0;
      if (size == 0) return {};
    }
  }
  if (const std::string length = response.Header("content-length"); !length.empty()) {
    return pass(NumberIn(length));
  }
  // Without a length, the body ends with the connection.
  for (;;) {
    if (!unread_.empty()) take(std::exchange(unread_, {}));
    if (enough) return {};
    ASSIGN_OR_RETURN(const std::size_t count, stream_.Read(buffer_, timer_));
    if (count == 0) return {};
    unread_ = std::string_view(buffer_.data(), count);
  }
}

}  // namespace rescue::http
