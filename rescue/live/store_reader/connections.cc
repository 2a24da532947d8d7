#include "rescue/live/store_reader/connections.h"

#include <openssl/pem.h>
#include <openssl/ssl.h>

#include <ctime>

namespace rescue::store {
namespace {

// `ca` is PEM. If it is empty, the system's CAs are trusted.
Result<http::TlsContext> MakeTlsContext(const std::string& ca, bool skips_verification) {
  http::TlsContext context = http::NewTlsContext();
  // Fewer system calls for large objects.
  ::SSL_CTX_set_read_ahead(context.get(), 1);
  ::SSL_CTX_set_default_read_buffer_len(context.get(), 64 * kKiB);
  if (skips_verification) return context;
  ::SSL_CTX_set_verify(context.get(), SSL_VERIFY_PEER, nullptr);
  if (ca.empty()) {
    (void)::SSL_CTX_set_default_verify_paths(context.get());  // SSL_CERT_FILE, too
    return context;
  }
  const std::unique_ptr<BIO, decltype(&::BIO_free)> pem(
      ::BIO_new_mem_buf(ca.data(), static_cast<int>(ca.size())), &::BIO_free);
  int count = 0;
  while (X509* const one = ::PEM_read_bio_X509(pem.get(), nullptr, nullptr, nullptr)) {
    count += ::X509_STORE_add_cert(::SSL_CTX_get_cert_store(context.get()), one);
    ::X509_free(one);
  }
  if (count > 0) return context;
  return Fail(ErrorKind::kUsage, "store-certificate",
              "read the object store's CA: no certificate found",
              Offer("[pass a PEM file (-----BEGIN CERTIFICATE-----) with <--store-ca>]"));
}

Error AsStoreError(Error error, const Server& server) {
  namespace failure = http::failure;
  if (error.code == failure::kProxy) return error;
  if (error.code == failure::kUntrusted) {
    return {ErrorKind::kRefused, "store-certificate", std::move(error.message),
            Offer("[specify the CA that signed the certificate with <--store-ca>, and ]check this "
                  "machine's clock ({})",
                  FormatTime(std::time(nullptr)))};
  }
  Prose hint = Offer(
      "check this machine's network connection[, or specify another server with "
      "<--store-endpoint>]");
  if (error.code == failure::kTimeout || error.code == failure::kBroken) {
    hint = "try again later";
  } else if (error.code == failure::kMalformed) {
    hint = Offer("[check that <--store-endpoint> is the address of the object store]");
  } else if (error.code == failure::kNotTls) {
    hint = Offer("[if you trust the network, connect without TLS: <--store-endpoint> http://{}]",
                 server.Authority());
  }
  return {ErrorKind::kOther, "io", std::move(error.message), hint};
}

}  // namespace

Result<Answer> Connections::Send(const Request& request, const Sink& sink) {
  const Server server = Server::Of(request.origin);
  ASSIGN_OR_RETURN(const auto proxy, http::ProxyFor(server));
  if (!options_.tls && (server.tls || (proxy && proxy->server.tls))) {
    ASSIGN_OR_RETURN(options_.tls, MakeTlsContext(ca_, skips_verification_));
    client_ = http::Client(options_);
  }
  auto answer = client_.Send(request, sink);
  has_answered_ = has_answered_ || client_.has_responded();
  if (!answer) return Fail(AsStoreError(std::move(answer).error(), server));
  return answer;
}

}  // namespace rescue::store
