#include "rescue/live/network/stream.h"

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

namespace rescue::http {
namespace {

constexpr std::chrono::milliseconds kBetweenStopChecks{20};

SSL* SslOf(BIO* bio) {
  SSL* ssl = nullptr;
  ::BIO_get_ssl(bio, &ssl);
  return ssl;
}

// Describes the failure of the last OpenSSL call.
std::unexpected<Error> TransportFailure(int error_number) {
  const unsigned long error = ::ERR_peek_last_error();
  const int reason = ERR_GET_LIB(error) == ERR_LIB_SSL ? ERR_GET_REASON(error) : 0;
  const char* const text = reason == 0 ? nullptr : ::ERR_reason_error_string(error);
  ::ERR_clear_error();
  if (reason == SSL_R_WRONG_VERSION_NUMBER) {
    return Fail(ErrorKind::kOther, failure::kNotTls, "the server does not use TLS");
  }
  if (text != nullptr) {
    const bool is_alert = reason >= SSL_AD_REASON_OFFSET && reason < SSL_AD_REASON_OFFSET + 256;
    return Fail(ErrorKind::kOther, is_alert ? failure::kRejected : failure::kBroken,
                fmt::format("TLS: {}", text));
  }
  return Fail(
      ErrorKind::kOther, failure::kBroken,
      error_number == 0 ? "the connection was lost" : std::system_category().message(error_number));
}

}  // namespace

TlsContext NewTlsContext() {
  // The machine's OpenSSL configuration may name modules, which the static binary must not load.
  if (kIsOneFile) (void)::OPENSSL_init_ssl(OPENSSL_INIT_NO_LOAD_CONFIG, nullptr);
  TlsContext context(::SSL_CTX_new(::TLS_client_method()), &::SSL_CTX_free);
  if (!context) throw std::bad_alloc();
  (void)::SSL_CTX_set_min_proto_version(context.get(), TLS1_2_VERSION);
  // An encrypted key must fail to load, not prompt for a passphrase.
  ::SSL_CTX_set_default_passwd_cb(context.get(), [](char*, int, int, void*) { return 0; });
  return context;
}

bool Timer::HasExpired() const {
  return limits_.stop.stop_requested() ||
         (limits_.total && Clock::now() >= start_ + *limits_.total);
}

bool Timer::Wait(std::span<pollfd> events, Clock::duration patience) const {
  auto end = Clock::now() + patience;
  if (limits_.total) end = std::min(end, start_ + *limits_.total);
  while (true) {
    auto left = std::chrono::ceil<std::chrono::milliseconds>(end - Clock::now());
    const bool is_last = left.count() <= 0 || limits_.stop.stop_requested();
    if (limits_.stop.stop_possible()) left = std::min(left, kBetweenStopChecks);
    if (::poll(events.data(), events.size(), is_last ? 0 : static_cast<int>(left.count())) > 0) {
      return true;
    }
    if (is_last) return false;
  }
}

std::string Timer::DescribeTimeout(std::chrono::milliseconds patience) const {
  const std::chrono::duration<double> waited = std::min(patience, limits_.total.value_or(patience));
  return fmt::format("timed out after {:g} s", waited.count());
}

void Stream::FreeBio::operator()(BIO* bio) const { ::BIO_free_all(bio); }

Stream::Stream(UniqueFd socket)
    : socket_(std::move(socket)), bio_(::BIO_new_socket(socket_.get(), BIO_NOCLOSE)) {
  if (!bio_) throw std::bad_alloc();
}

Stream Stream::Replaying(std::string_view bytes) {
  Stream stream;
  stream.bio_.reset(
      ::BIO_new_mem_buf(bytes.empty() ? "" : bytes.data(), static_cast<int>(bytes.size())));
  return stream;
}

Result<std::size_t> Stream::Complete(const std::function<long()>& call, const Timer& timer) {
  while (true) {
    ::ERR_clear_error();
    errno = 0;
    const long count = call();
    if (count > 0) return static_cast<std::size_t>(count);
    const int error = errno;
    if (::BIO_should_retry(bio_.get()) == 0) {
      if (count == 0 && error == 0 && ::ERR_peek_error() == 0) return std::size_t{0};
      // Some servers end a response by closing the connection without a TLS close_notify.
      if (ERR_GET_REASON(::ERR_peek_error()) == SSL_R_UNEXPECTED_EOF_WHILE_READING) {
        ::ERR_clear_error();
        return std::size_t{0};
      }
      return TransportFailure(error);
    }
    const bool writes = ::BIO_should_write(bio_.get()) != 0;
    pollfd event{socket_.get(), static_cast<short>(writes ? POLLOUT : POLLIN), 0};
    if (!timer.Wait({&event, 1}, timer.limits().silence)) {
      return Fail(ErrorKind::kOther, failure::kTimeout,
                  timer.DescribeTimeout(timer.limits().silence));
    }
  }
}

Status Stream::StartTls(const TlsContext& context, const std::string& host, const Timer& timer,
                        std::string_view protocol) {
  BIO* const tls = context ? ::BIO_new_ssl(context.get(), /*client=*/1) : nullptr;
  if (tls == nullptr) return Fail(ErrorKind::kOther, failure::kBroken, "TLS is not configured");
  bio_.reset(::BIO_push(tls, bio_.release()));
  SSL* const ssl = SslOf(tls);
  // A server name is sent only for host names. A proxy in front of the server may route by it.
  if (::X509_VERIFY_PARAM_set1_ip_asc(::SSL_get0_param(ssl), host.c_str()) != 1) {
    (void)::SSL_set1_host(ssl, host.c_str());
    (void)::SSL_set_tlsext_host_name(ssl, host.c_str());
  }
  if (!protocol.empty()) {
    std::vector<unsigned char> list = {static_cast<unsigned char>(protocol.size())};
    list.insert(list.end(), protocol.begin(), protocol.end());
    (void)::SSL_set_alpn_protos(ssl, list.data(), static_cast<unsigned>(list.size()));
  }
  const auto done = Complete([tls] { return ::BIO_do_handshake(tls); }, timer);
  if (done && *done > 0) return {};
  if (const std::string problem = CertificateProblem();
      !problem.empty() && ::SSL_get_verify_mode(ssl) != SSL_VERIFY_NONE) {
    return Fail(ErrorKind::kRefused, failure::kUntrusted,
                "the server's certificate was rejected: " + problem);
  }
  if (!done) return Fail(done.error());
  return Fail(ErrorKind::kOther, failure::kBroken,
              "the server closed the connection during the TLS handshake");
}

std::string Stream::CertificateProblem() const {
  const SSL* const ssl = SslOf(bio_.get());
  const long reason = ssl == nullptr ? X509_V_OK : ::SSL_get_verify_result(ssl);
  if (reason == X509_V_OK) return {};
  const bool is_for_other_host =
      reason == X509_V_ERR_HOSTNAME_MISMATCH || reason == X509_V_ERR_IP_ADDRESS_MISMATCH;
  return is_for_other_host ? "hostname mismatch" : ::X509_verify_cert_error_string(reason);
}

Result<std::size_t> Stream::Read(std::span<char> into, const Timer& timer) {
  return Complete(
      [&] { return ::BIO_read(bio_.get(), into.data(), static_cast<int>(into.size())); }, timer);
}

Status Stream::Write(std::string_view text, const Timer& timer) {
  while (!text.empty()) {
    const auto write = [&] {
      return ::BIO_write(bio_.get(), text.data(), static_cast<int>(text.size()));
    };
    ASSIGN_OR_RETURN(const std::size_t count, Complete(write, timer));
    if (count == 0) return Fail(ErrorKind::kOther, failure::kBroken, "the connection was lost");
    text.remove_prefix(count);
  }
  return {};
}

}  // namespace rescue::http
