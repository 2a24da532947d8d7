#include "rescue/live/cluster/member_client.h"

#include <openssl/err.h>
#include <openssl/ssl.h>

#include "rescue/advice/node/certificates.h"
#include "rescue/common/base/linked_files.h"
#include "rescue/common/base/trusted_cas.h"

namespace rescue::live {
namespace {

// Returns the file of one of etcd's TLS flags as a path on this machine, or an empty string.
std::string FileOf(const node::Layout& layout, const std::string& flag) {
  const auto found = layout.tls.find(flag);
  return found == layout.tls.end() || found->second.empty() ? "" : "/" + found->second;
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
  VerifyLikeEtcd(::SSL_CTX_get_cert_store(context));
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

TlsFiles PeerFilesOf(const node::Layout& layout) {
  const bool has_client_certificate = !FileOf(layout, "peer-client-cert-file").empty();
  const std::string prefix = has_client_certificate ? "peer-client-" : "peer-";
  return {.cacert = FileOf(layout, "peer-trusted-ca-file"),
          .cert = FileOf(layout, prefix + "cert-file"),
          .key = FileOf(layout, prefix + "key-file")};
}

TlsFiles ClientFilesOf(const node::Layout& layout) {
  node::ClientFiles files =
      node::ChooseClientFiles(*MachineFiles(), layout, /*is_this_machine=*/true);
  // The certificates of the other members may be right although this one's is not.
  if (files.ca.empty() && !files.has_system_ca) files.ca = node::ClientFiles().ca;
  return {.cacert = FileOf(layout, files.ca),
          .cert = FileOf(layout, files.cert),
          .key = FileOf(layout, files.key)};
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
  http::TlsContext context = http::NewTlsContext();
  if (files.cacert.empty() && !files.insecure_skip_tls_verify) {
    const auto store =
        MakeCertificateStore(ReadSystemCas(CaLocations::FromEnvironment()).certificates);
    if (store) ::SSL_CTX_set1_cert_store(context.get(), store.get());
  }
  RETURN_IF_ERROR(LoadFiles(context.get(), files));
  if (files.insecure_skip_tls_verify) return context;
  ::SSL_CTX_set_verify(context.get(), SSL_VERIFY_PEER, nullptr);
  return context;
}

http::TlsContext LoadTlsForProbe(const TlsFiles& files) {
  http::TlsContext context = http::NewTlsContext();
  (void)LoadFiles(context.get(), files);
  return context;
}

}  // namespace rescue::live
