// An open connection, with or without TLS, that is read and written within time limits.
#pragma once

#include <openssl/types.h>
#include <poll.h>

#include <stop_token>

#include "rescue/common/base/unique_fd.h"
#include "rescue/live/network/failure.h"
#include "rescue/live/network/message.h"

namespace rescue::http {

using TlsContext = std::shared_ptr<SSL_CTX>;

// Returns a client context for TLS 1.2 and later that has no certificates and verifies nothing yet.
TlsContext NewTlsContext();

// The limits of one request. The defaults suit a large download.
struct Limits {
  std::chrono::milliseconds connect = std::chrono::seconds(15);
  std::chrono::milliseconds silence = std::chrono::seconds(60);
  // From the first connection attempt to the last byte of the response.
  std::optional<std::chrono::milliseconds> total = {};
  std::size_t max_body = 64 * kMiB;  // unless a sink takes it
  std::stop_token stop = {};         // ends the request like a timeout
};

// Applies the limits to a request that starts now.
class Timer {
 public:
  using Clock = std::chrono::steady_clock;

  Timer() = default;
  explicit Timer(Limits limits) : limits_(std::move(limits)) {}

  const Limits& limits() const { return limits_; }
  bool HasExpired() const;
  // Gives back time that was not spent waiting for the server.
  void Extend(Clock::duration time) const { start_ += time; }
  // Waits up to `patience` for one of the events. It polls once even if the time is over, so an
  // event is not missed because this process got no CPU time.
  bool Wait(std::span<pollfd> events, Clock::duration patience) const;
  // Returns "no answer within 2.5 s", for a wait that had this patience.
  std::string DescribeTimeout(std::chrono::milliseconds patience) const;

 private:
  Limits limits_;
  mutable Clock::time_point start_ = Clock::now();
};

class Stream {
 public:
  // `socket` is connected and non-blocking.
  explicit Stream(UniqueFd socket);
  // Returns a stream that yields `bytes`, which must outlive it.
  static Stream Replaying(std::string_view bytes);

  // Continues with TLS on top of what the stream is now. The server's certificate is checked
  // against `host`; the context decides whether an invalid one is an error. `protocol` is
  // offered with ALPN, unless it is empty.
  Status StartTls(const TlsContext& context, const std::string& host, const Timer& timer,
                  std::string_view protocol = {});
  // Returns why the server's certificate is invalid, or an empty string.
  std::string CertificateProblem() const;

  // Reads at least one byte, or none at the end of the stream.
  Result<std::size_t> Read(std::span<char> into, const Timer& timer);
  Status Write(std::string_view text, const Timer& timer);

 private:
  struct FreeBio {
    void operator()(BIO* bio) const;
  };

  Stream() = default;
  // Repeats an OpenSSL call until it returns a positive number, or 0 at the end of the stream.
  Result<std::size_t> Complete(const std::function<long()>& call, const Timer& timer);

  UniqueFd socket_;
  std::unique_ptr<BIO, FreeBio> bio_;
};

}  // namespace rescue::http
