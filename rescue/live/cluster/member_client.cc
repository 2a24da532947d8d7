#include "rescue/live/cluster/member_client.h"

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include "rescue/common/base/command.h"

namespace rescue::live {
namespace {

// Returns the file of one of etcd's TLS flags as a path on this machine, or an empty string.
std::string FileOf(const node::Layout& layout, const std::string& flag) {
  const auto found = layout.tls.find(flag);
  return found == layout.tls.end() || found->second.empty() ? "" : "/" + found->second;
}

// `prefix` is the part of etcd's flags before "cert-file" and "key-file".
TlsFiles FilesWithPrefix(const node::Layout& layout, const std::string& prefix, std::string ca) {
  return {.cacert = std::move(ca),
          .cert = FileOf(layout, prefix + "cert-file"),
          .key = FileOf(layout, prefix + "key-file")};
}

// Loads as many of the files as possible, and returns the first problem.
Status LoadFiles(SSL_CTX* context, const TlsFiles& files) {
  Status status;
  const auto check = [&](int result, std::string_view what, const std::string& path) {
    if (result == 1) return;
    const unsigned long error = ::ERR_peek_error();
    const char* const text = ::ERR_reason_error_string(error);
    const std::string reason = ERR_SYSTEM_ERROR(error)
                                   ? std::system_category().message(ERR_GET_REASON(error))
                                   : std::string(text == nullptr ? "invalid PEM" : text);
    ::ERR_clear_error();
    if (!status) return;
    status = Fail(ErrorKind::kUsage, "bad-certificate",
                  fmt::format("cannot load the {} {}: {}", what, Printable(path, 200), reason),
                  "specify PEM files that etcdctl accepts for --cacert, --cert and --key");
  };
  ::ERR_clear_error();
  if (!files.cacert.empty()) {
    check(::SSL_CTX_load_verify_file(context, files.cacert.c_str()), "CA", files.cacert);
  }
  if (files.cert.empty()) return status;
  check(::SSL_CTX_use_certificate_chain_file(context, files.cert.c_str()), "certificate",
        files.cert);
  check(::SSL_CTX_use_PrivateKey_file(context, files.key.c_str(), SSL_FILETYPE_PEM), "key",
        files.key);
  check(::SSL_CTX_check_private_key(context), "key", files.key);
  return status;
}

// Returns whether a server that trusts `files.cacert` accepts the certificate from a client.
bool IsValidClientCertificate(const TlsFiles& files) {
  const http::TlsContext context = http::NewTlsContext();
  if (files.cert.empty() || !LoadFiles(context.get(), files)) return false;
  STACK_OF(X509)* chain = nullptr;
  (void)::SSL_CTX_get0_chain_certs(context.get(), static_cast<void*>(&chain));
  const std::unique_ptr<X509_STORE_CTX, decltype(&::X509_STORE_CTX_free)> check(
      ::X509_STORE_CTX_new(), &::X509_STORE_CTX_free);
  if (!check || ::X509_STORE_CTX_init(check.get(), ::SSL_CTX_get_cert_store(context.get()),
                                      ::SSL_CTX_get0_certificate(context.get()), chain) != 1) {
    return false;
  }
  ::X509_STORE_CTX_set_flags(check.get(), X509_V_FLAG_PARTIAL_CHAIN);
  return ::X509_STORE_CTX_set_purpose(check.get(), X509_PURPOSE_SSL_CLIENT) == 1 &&
         ::X509_verify_cert(check.get()) == 1;
}

http::TlsContext NewMemberContext() {
  http::TlsContext context = http::NewTlsContext();
  // Like Go, trust every certificate in the CA file, also an intermediate one.
  (void)::X509_VERIFY_PARAM_set_flags(::SSL_CTX_get0_param(context.get()),
                                      X509_V_FLAG_PARTIAL_CHAIN);
  return context;
}

TlsFiles PeerFilesOf(const node::Layout& layout) {
  const bool has_client_certificate = !FileOf(layout, "peer-client-cert-file").empty();
  return FilesWithPrefix(layout, has_client_certificate ? "peer-client-" : "peer-",
                         FileOf(layout, "peer-trusted-ca-file"));
}

TlsFiles ClientFilesOf(const node::Layout& layout) {
  const std::string ca = FileOf(layout, "trusted-ca-file");
  // A server certificate may be restricted to server authentication. The peer certificate never
  // is, and often has the same CA.
  for (const char* const prefix : {"client-", "", "peer-client-", "peer-"}) {
    TlsFiles files = FilesWithPrefix(layout, prefix, ca);
    if (IsValidClientCertificate(files)) return files;
  }
  return FilesWithPrefix(layout, "", ca);
}

TlsFiles Completed(TlsFiles files, const TlsFiles& fallback) {
  if (files.cacert.empty()) files.cacert = fallback.cacert;
  if (files.cert.empty()) {
    files.cert = fallback.cert;
    files.key = fallback.key;
  }
  return files;
}

}  // namespace

TlsFiles PeerTlsFiles(const datadir::Target& target) {
  return Completed(target.node ? PeerFilesOf(target.node->layout) : TlsFiles(), target.access.tls);
}

TlsFiles ClientTlsFiles(const datadir::Target& target) {
  return Completed(target.access.tls,
                   target.node ? ClientFilesOf(target.node->layout) : TlsFiles());
}

Result<http::TlsContext> LoadTls(const TlsFiles& files) {
  http::TlsContext context = NewMemberContext();
  RETURN_IF_ERROR(LoadFiles(context.get(), files));
  if (files.insecure_skip_tls_verify) return context;
  ::SSL_CTX_set_verify(context.get(), SSL_VERIFY_PEER, nullptr);
  if (files.cacert.empty()) (void)::SSL_CTX_set_default_verify_paths(context.get());
  return context;
}

http::TlsContext LoadTlsForProbe(const TlsFiles& files) {
  http::TlsContext context = NewMemberContext();
  (void)LoadFiles(context.get(), files);
  return context;
}

}  // namespace rescue::live
