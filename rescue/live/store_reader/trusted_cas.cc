#include "rescue/live/store_reader/trusted_cas.h"

#include <openssl/err.h>
#include <openssl/pem.h>

#include <filesystem>
#include <ranges>

#include "rescue/repair/store/credentials.h"

namespace rescue::store {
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
  ASSIGN_OR_RETURN(const std::string text, ReadText(path));
  std::set<std::string> found = SplitCertificates(text);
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

}  // namespace

CaLocations CaLocations::FromEnvironment() {
  return {Environment("SSL_CERT_FILE"), Environment("SSL_CERT_DIR"), ""};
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

}  // namespace rescue::store
