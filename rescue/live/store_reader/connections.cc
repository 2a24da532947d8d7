#include "rescue/live/store_reader/connections.h"

#include <openssl/ssl.h>

#include <ctime>

#include "rescue/live/network/network.h"

namespace rescue::store {
namespace {

Error AsStoreError(Error error, const Server& server, const StoreTls& tls) {
  namespace failure = http::failure;
  if (error.code == failure::kProxy) return error;
  if (error.code == failure::kUntrusted) {
    return {ErrorKind::kRefused, "store-certificate", error.message + tls.DescribeProblems(),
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

StoreTls::StoreTls(const Access& access, SystemCas system)
    : has_own_ca_(!access.ca.empty()),
      skips_verification_(access.Field("insecureSkipVerify") == "true"),
      cas_(has_own_ca_ ? SystemCas{SplitCertificates(access.ca), {}} : std::move(system)) {}

const Result<http::TlsContext>& StoreTls::Context() {
  std::call_once(made_, [this] { context_ = MakeContext(); });
  return context_;
}

std::string StoreTls::DescribeProblems() const {
  return cas_.problems.empty() ? "" : fmt::format(" ({})", fmt::join(cas_.problems, "; "));
}

Result<http::TlsContext> StoreTls::MakeContext() const {
  http::TlsContext context = http::NewTlsContext();
  // Fewer system calls for large objects.
  ::SSL_CTX_set_read_ahead(context.get(), 1);
  ::SSL_CTX_set_default_read_buffer_len(context.get(), 64 * kKiB);
  if (skips_verification_) return context;
  ::SSL_CTX_set_verify(context.get(), SSL_VERIFY_PEER, nullptr);
  if (const auto store = MakeCertificateStore(cas_.certificates)) {
    ::SSL_CTX_set1_cert_store(context.get(), store.get());
    return context;
  }
  if (has_own_ca_) {
    return Fail(ErrorKind::kUsage, "store-certificate",
                "read the object store's CA: no certificate found",
                Offer("[pass a PEM file (-----BEGIN CERTIFICATE-----) with <--store-ca>]"));
  }
  return Fail(ErrorKind::kRefused, "store-certificate",
              "verify the object store's certificate: no CA certificates were found on this "
              "machine" +
                  DescribeProblems(),
              Offer("add the package ca-certificates, or set SSL_CERT_FILE to a PEM file with the "
                    "CAs[; or specify the store's CA with <--store-ca>]"));
}

Result<Answer> Connections::Send(const Request& request, const Sink& sink) {
  const Server server = Server::Of(request.origin);
  ASSIGN_OR_RETURN(const auto proxy, http::ProxyFor(server));
  if (!options_.tls && (server.tls || (proxy && proxy->server.tls))) {
    ASSIGN_OR_RETURN(options_.tls, tls_.Context());
    client_ = http::Client(options_);
  }
  auto answer = client_.Send(request, sink);
  has_answered_ = has_answered_ || client_.has_responded();
  if (answer) return answer;
  host::CurrentNameService()->ForgetLookups();  // A retry must ask the name servers again.
  return Fail(AsStoreError(std::move(answer).error(), server, tls_));
}

}  // namespace rescue::store
