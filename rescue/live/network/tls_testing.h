// For tests: a TLS server with a self-signed certificate, at the other end of a socket pair.
#pragma once

#include <fcntl.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>
#include <sys/socket.h>

#include <catch2/catch_test_macros.hpp>
#include <csignal>
#include <thread>

#include "rescue/live/network/stream.h"

namespace rescue::http::testing {

class TlsServer {
 public:
  // `names` is like "DNS:etcd.test,IP:10.0.0.5". A negative lifetime gives an expired certificate.
  explicit TlsServer(const char* names, long lifetime_seconds = kDay) {
    X509* const certificate = certificate_.get();
    REQUIRE(::X509_set_version(certificate, X509_VERSION_3) == 1);
    X509_NAME* const subject = ::X509_get_subject_name(certificate);
    const std::array<unsigned char, 4> name = {'t', 'e', 's', 't'};
    REQUIRE(::X509_NAME_add_entry_by_txt(subject, "O", MBSTRING_ASC, name.data(), 4, -1, 0) == 1);
    REQUIRE(::X509_set_issuer_name(certificate, subject) == 1);
    ::X509_gmtime_adj(::X509_getm_notBefore(certificate), -kDay);
    ::X509_gmtime_adj(::X509_getm_notAfter(certificate), lifetime_seconds);
    REQUIRE(::X509_set_pubkey(certificate, key_.get()) == 1);
    const std::shared_ptr<X509_EXTENSION> extension(
        ::X509V3_EXT_conf_nid(nullptr, nullptr, NID_subject_alt_name, names),
        ::X509_EXTENSION_free);
    REQUIRE(::X509_add_ext(certificate, extension.get(), -1) == 1);
    REQUIRE(::X509_sign(certificate, key_.get(), ::EVP_sha256()) > 0);
  }

  // Adds an extension, and lets `issuer` sign the certificate. All of them have the same subject.
  void Reissue(const TlsServer& issuer, int extension_id, const char* value) {
    const std::shared_ptr<X509_EXTENSION> extension(
        ::X509V3_EXT_conf_nid(nullptr, nullptr, extension_id, value), ::X509_EXTENSION_free);
    REQUIRE(::X509_add_ext(certificate_.get(), extension.get(), -1) == 1);
    REQUIRE(::X509_sign(certificate_.get(), issuer.key_.get(), ::EVP_sha256()) > 0);
  }

  // Returns the PEM text that a client has to trust.
  std::string Ca() const {
    const std::shared_ptr<BIO> text(::BIO_new(::BIO_s_mem()), ::BIO_free);
    REQUIRE(::PEM_write_bio_X509(text.get(), certificate_.get()) == 1);
    char* begin = nullptr;
    const long size = ::BIO_get_mem_data(text.get(), &begin);
    return {begin, static_cast<std::size_t>(size)};
  }

  // Returns "accepted", or the error code of a client that expects `host`.
  std::string Handshake(const TlsContext& client, const std::string& host) const {
    (void)std::signal(SIGPIPE, SIG_IGN);
    std::array<int, 2> ends{};
    REQUIRE(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) == 0);
    UniqueFd client_end(ends[0]);
    const UniqueFd server_end(ends[1]);
    REQUIRE(::fcntl(client_end.get(), F_SETFL, O_NONBLOCK) == 0);
    const TlsContext context(::SSL_CTX_new(::TLS_server_method()), ::SSL_CTX_free);
    REQUIRE(::SSL_CTX_use_certificate(context.get(), certificate_.get()) == 1);
    REQUIRE(::SSL_CTX_use_PrivateKey(context.get(), key_.get()) == 1);
    const std::shared_ptr<SSL> session(::SSL_new(context.get()), ::SSL_free);
    REQUIRE(::SSL_set_fd(session.get(), server_end.get()) == 1);
    const std::jthread server([&] { (void)::SSL_accept(session.get()); });
    const Status done = Stream(std::move(client_end)).StartTls(client, host, Timer());
    return done ? "accepted" : done.error().code;
  }

 private:
  static constexpr long kDay = 86'400;

  std::shared_ptr<EVP_PKEY> key_{::EVP_EC_gen("P-256"), ::EVP_PKEY_free};
  std::shared_ptr<X509> certificate_{::X509_new(), ::X509_free};
};

// The rules for every client that verifies. `trusting` returns its context for a CA in PEM.
inline void CheckVerifiesServers(const std::function<TlsContext(const std::string& ca)>& trusting) {
  const char* const names = "DNS:etcd.test,IP:10.0.0.5";
  const std::string rejected(failure::kUntrusted);
  const TlsServer server(names);
  const TlsContext client = trusting(server.Ca());
  CHECK(server.Handshake(client, "etcd.test") == "accepted");
  CHECK(server.Handshake(client, "10.0.0.5") == "accepted");
  CHECK(server.Handshake(client, "other.test") == rejected);
  CHECK(server.Handshake(client, "10.0.0.6") == rejected);

  const TlsServer of_another_ca(names);
  CHECK(of_another_ca.Handshake(client, "etcd.test") == rejected);
  const TlsServer expired(names, -60);
  CHECK(expired.Handshake(trusting(expired.Ca()), "etcd.test") == rejected);
}

}  // namespace rescue::http::testing
