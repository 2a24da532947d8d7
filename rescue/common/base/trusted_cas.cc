#include "rescue/common/base/trusted_cas.h"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include <filesystem>
#include <ranges>

#include "rescue/common/base/unique_fd.h"

namespace rescue {
namespace {

// The first one that has a certificate is used.
constexpr const char* kCaBundles[] = {
    "/etc/ssl/certs/ca-certificates.crt",  // Debian, Ubuntu, Alpine, Arch, Flatcar, our images
    "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",  // RHEL, Fedora, Amazon Linux
    "/etc/pki/tls/certs/ca-bundle.crt",                   // Bottlerocket, Photon OS, Azure Linux
    "/etc/ssl/ca-bundle.pem",                             // SUSE
    "/var/lib/ca-certificates/ca-bundle.pem",             // SUSE, without the link in /etc
    "/etc/ssl/cert.pem",                                  // OpenSSL's own layout
};
constexpr const char* kCaDirectories[] = {"/etc/ssl/certs", "/etc/pki/tls/certs"};

// Returns whether the file has a certificate.
Result<bool> AddCaFile(const std::string& path, SystemCas& cas) {
  ASSIGN_OR_RETURN(const auto pem, ReadSmallFile(path, 16 * kMiB));
  if (!pem) return Fail(ErrorKind::kUsage, "not-found", fmt::format("read {}: no such file", path));
  std::set<std::string> found = SplitCertificates(AsText(*pem));
  const bool has_any = !found.empty();
  cas.certificates.merge(found);
  return has_any;
}

// Returns whether one of its files has a certificate.
bool AddCaDirectory(const std::string& directory, SystemCas& cas) {
  namespace fs = std::filesystem;
  // Most entries are links, and several lead to the same file.
  std::set<fs::path> files;
  std::error_code error;
  for (fs::directory_iterator entry(directory, error), end; !error && entry != end;
       entry.increment(error)) {
    std::error_code ignored;
    if (entry->is_regular_file(ignored)) files.insert(fs::canonical(entry->path(), ignored));
  }
  bool has_any = false;
  for (const fs::path& file : files) has_any |= AddCaFile(file, cas).value_or(false);
  return has_any;
}

// Without an authority key ID, OpenSSL takes such a certificate for self-signed, and looks for no
// issuer. It goes on with its other checks if this returns 1, but would skip the CA's constraints.
int AcceptNamesakeOfCa(int is_valid, X509_STORE_CTX* check) {
  const int error = ::X509_STORE_CTX_get_error(check);
  if (is_valid == 1 || (error != X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT &&
                        error != X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN)) {
    return is_valid;
  }
  X509* const certificate = ::X509_STORE_CTX_get_current_cert(check);
  STACK_OF(X509)* const namesakes =
      ::X509_STORE_CTX_get1_certs(check, ::X509_get_issuer_name(certificate));
  (void)::ERR_set_mark();
  for (int i = 0; i < sk_X509_num(namesakes); ++i) {
    X509* const ca = sk_X509_value(namesakes, i);
    const long path_length = ::X509_get_pathlen(ca);
    const bool may_sign =
        ::X509_check_ca(ca) != 0 && ::X509_get_ext_by_NID(ca, NID_name_constraints, -1) < 0 &&
        (path_length < 0 || path_length >= ::X509_STORE_CTX_get_error_depth(check)) &&
        ::X509_cmp_timeframe(::X509_STORE_CTX_get0_param(check), ::X509_get0_notBefore(ca),
                             ::X509_get0_notAfter(ca)) == 0;
    if (may_sign && ::X509_verify(certificate, ::X509_get0_pubkey(ca)) == 1) is_valid = 1;
  }
  (void)::ERR_pop_to_mark();
  sk_X509_pop_free(namesakes, ::X509_free);
  if (is_valid == 1) ::X509_STORE_CTX_set_error(check, X509_V_OK);
  return is_valid;
}

}  // namespace

void VerifyLikeEtcd(X509_STORE* store) {
  (void)::X509_STORE_set_flags(store, X509_V_FLAG_PARTIAL_CHAIN);
  ::X509_STORE_set_verify_cb(store, AcceptNamesakeOfCa);
}

CaLocations CaLocations::FromEnvironment() {
  const auto value_of = [](const char* name) {
    const char* const value = ::secure_getenv(name);
    return value == nullptr ? "" : value;
  };
  return {value_of("SSL_CERT_FILE"), value_of("SSL_CERT_DIR"), ""};
}

SystemCas ReadSystemCas(const CaLocations& locations) {
  SystemCas cas;
  if (locations.file.empty()) {
    for (const char* const bundle : kCaBundles) {
      if (AddCaFile(locations.root + bundle, cas).value_or(false)) break;
    }
  } else if (const auto added = AddCaFile(locations.file, cas); !added) {
    cas.problems.push_back("SSL_CERT_FILE: " + added.error().message);
  } else if (!*added) {
    cas.problems.push_back("SSL_CERT_FILE: no PEM certificate in " + Printable(locations.file));
  }
  if (locations.directories.empty()) {
    for (const char* const usual : kCaDirectories) AddCaDirectory(locations.root + usual, cas);
  }
  for (const auto each : std::views::split(locations.directories, ':')) {
    const std::string directory(each.begin(), each.end());
    if (directory.empty() || AddCaDirectory(directory, cas)) continue;
    cas.problems.push_back("SSL_CERT_DIR: no readable PEM certificate in " + Printable(directory));
  }
  return cas;
}

std::set<std::string> SplitCertificates(std::string_view pem) {
  std::set<std::string> certificates;
  for (const char* const label : {"CERTIFICATE", "X509 CERTIFICATE", "TRUSTED CERTIFICATE"}) {
    const std::string first = fmt::format("-----BEGIN {}-----", label);
    const std::string last = fmt::format("-----END {}-----", label);
    for (std::string_view rest = pem; rest.contains(last);) {
      const std::string_view block = rest.substr(0, rest.find(last) + last.size());
      rest.remove_prefix(block.size());
      const std::size_t begin = block.rfind(first);
      if (begin != std::string_view::npos) certificates.emplace(block.substr(begin));
    }
  }
  return certificates;
}

std::shared_ptr<X509_STORE> MakeCertificateStore(const std::set<std::string>& certificates) {
  std::shared_ptr<X509_STORE> store(::X509_STORE_new(), &::X509_STORE_free);
  if (!store) throw std::bad_alloc();
  bool has_any = false;
  // The store keeps the first form of a certificate. The TRUSTED form, which sorts last, goes in
  // first, because it may restrict what the CA is trusted for.
  for (const std::string& text : std::views::reverse(certificates)) {
    const std::unique_ptr<BIO, decltype(&::BIO_free)> pem(
        ::BIO_new_mem_buf(text.data(), static_cast<int>(text.size())), &::BIO_free);
    // The empty passphrase keeps OpenSSL from prompting for one.
    std::string passphrase;
    const std::unique_ptr<X509, decltype(&::X509_free)> certificate(
        ::PEM_read_bio_X509_AUX(pem.get(), nullptr, nullptr, passphrase.data()), &::X509_free);
    has_any |= certificate && ::X509_STORE_add_cert(store.get(), certificate.get()) == 1;
  }
  ::ERR_clear_error();
  return has_any ? store : nullptr;
}

}  // namespace rescue
