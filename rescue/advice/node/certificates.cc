#include "rescue/advice/node/certificates.h"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509.h>
#include <openssl/x509v3.h>

#include <cctype>
#include <ctime>

#include "rescue/advice/node/node_commands.h"
#include "rescue/common/base/step_list.h"
#include "rescue/common/base/trusted_cas.h"

namespace rescue::node {
namespace {

// Those that other members look at first.
constexpr std::pair<const char*, std::string_view> kFiles[] = {
    {"peer-cert-file", "peer certificate"},
    {"peer-client-cert-file", "peer client certificate"},
    {"peer-trusted-ca-file", "peer CA certificate"},
    {"cert-file", "server certificate"},
    {"trusted-ca-file", "client CA certificate"}};

struct Period {
  std::int64_t from = 0;
  std::int64_t until = 0;
};

std::int64_t SecondsOf(const ASN1_TIME* time) {
  std::tm parts{};
  return ::ASN1_TIME_to_tm(time, &parts) == 1 ? ::timegm(&parts) : 0;
}

using Certificate = std::unique_ptr<X509, decltype(&::X509_free)>;

std::vector<Certificate> ParseCertificates(ByteView pem) {
  // This machine's settings may name modules, which the program of one file must not load.
  (void)::OPENSSL_init_crypto(OPENSSL_INIT_NO_LOAD_CONFIG, nullptr);
  std::vector<Certificate> certificates;
  const std::unique_ptr<BIO, decltype(&::BIO_free)> text(
      ::BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size())), &::BIO_free);
  while (X509* const one = ::PEM_read_bio_X509(text.get(), nullptr, nullptr, nullptr)) {
    certificates.emplace_back(one, &::X509_free);
  }
  return certificates;
}

// Of each certificate in a PEM file.
std::vector<Period> PeriodsOf(ByteView pem) {
  std::vector<Period> periods;
  for (const Certificate& one : ParseCertificates(pem)) {
    periods.push_back(
        {SecondsOf(::X509_get0_notBefore(one.get())), SecondsOf(::X509_get0_notAfter(one.get()))});
  }
  return periods;
}

// Like Go's TLS client, this uses only the subject alternative names.
bool IsValidFor(X509* certificate, const std::string& host) {
  const int as_address = ::X509_check_ip_asc(certificate, host.c_str(), 0);
  if (as_address >= 0) return as_address == 1;
  return ::X509_check_host(certificate, host.data(), host.size(),
                           X509_CHECK_FLAG_NEVER_CHECK_SUBJECT, nullptr) == 1;
}

// Expiry is a fault of its own, and no reason to choose another file.
bool IsIssuedFor(int purpose, ByteView pem, const std::set<std::string>& cas) {
  const std::vector<Certificate> chain = ParseCertificates(pem);
  const auto store = MakeCertificateStore(cas);
  const std::unique_ptr<X509_STORE_CTX, decltype(&::X509_STORE_CTX_free)> check(
      ::X509_STORE_CTX_new(), &::X509_STORE_CTX_free);
  if (chain.empty() || !store || !check) return false;
  VerifyLikeEtcd(store.get());
  (void)::X509_STORE_set_flags(store.get(), X509_V_FLAG_NO_CHECK_TIME);
  STACK_OF(X509)* const intermediates = sk_X509_new_null();
  for (const Certificate& one : chain) (void)sk_X509_push(intermediates, one.get());
  const bool is_valid =
      ::X509_STORE_CTX_init(check.get(), store.get(), chain.front().get(), intermediates) == 1 &&
      ::X509_STORE_CTX_set_purpose(check.get(), purpose) == 1 &&
      ::X509_verify_cert(check.get()) == 1;
  sk_X509_free(intermediates);
  ::ERR_clear_error();
  return is_valid;
}

}  // namespace

ClientFiles ChooseClientFiles(const FileView& view, const Layout& layout, bool is_this_machine) {
  const auto read = [&](const std::string& flag) {
    if (!layout.tls.contains(flag)) return Bytes();
    return ReadWhole(view, layout.tls.at(flag), kMaxPemSize).value_or(Bytes());
  };
  const auto cas_in = [&](const char* flag) { return SplitCertificates(AsText(read(flag))); };
  ClientFiles files;
  const Bytes server = read("cert-file");
  const std::set<std::string> client_cas = cas_in("trusted-ca-file");
  if (server.empty() || (client_cas.empty() && layout.tls.contains(files.ca))) return files;

  if (!IsIssuedFor(X509_PURPOSE_ANY, server, client_cas)) {
    const bool has_peer_ca = IsIssuedFor(X509_PURPOSE_ANY, server, cas_in("peer-trusted-ca-file"));
    files.ca = has_peer_ca ? "peer-trusted-ca-file" : "";
    files.has_system_ca = !has_peer_ca && is_this_machine &&
                          IsIssuedFor(X509_PURPOSE_ANY, server,
                                      ReadSystemCas(CaLocations::FromEnvironment()).certificates);
  }
  if (client_cas.empty()) return files;
  // A server certificate may be restricted to server authentication. The peer certificate never
  // is, and often has the same CA.
  for (const std::string prefix : {"client-", "", "peer-client-", "peer-"}) {
    files.cert = prefix + "cert-file";
    files.key = prefix + "key-file";
    if (IsIssuedFor(X509_PURPOSE_SSL_CLIENT, read(files.cert), client_cas)) return files;
  }
  files.cert = files.key = "";
  return files;
}

CertificateFaults CheckCertificates(const FileView& view, const Layout& layout, std::int64_t now) {
  CertificateFaults faults;
  std::set<std::string> seen;  // one file is often both CAs
  for (const auto& [flag, what] : kFiles) {
    const auto file = layout.tls.find(flag);
    // "": on another volume.
    if (file == layout.tls.end() || file->second.empty()) continue;
    if (!seen.insert(file->second).second) continue;
    const std::string shown = layout.etcd ? layout.etcd->tls.at(flag) : "/" + file->second;
    const bool is_ca = std::string_view(flag).ends_with("ca-file");
    const auto pem = ReadWhole(view, file->second, kMaxPemSize);
    auto periods = pem ? PeriodsOf(*pem) : std::vector<Period>();
    if (periods.empty()) {
      const std::string why = pem                       ? "contains no certificate"
                              : IsNotFound(pem.error()) ? "does not exist"
                              : pem.error().code == "too-large"
                                  ? "is larger than the limit of " + FormatSize(kMaxPemSize)
                                  : "cannot be read";
      faults.warnings.push_back(fmt::format("the {} {} {}", what, shown, why));
      continue;
    }
    // Behind a member's own stand those that signed it; of several CAs one is enough.
    if (!is_ca) periods.resize(1);
    const auto counts = [&](const Period& one) { return one.from <= now && now < one.until; };
    const Period& last = *std::ranges::max_element(periods, {}, &Period::until);
    if (std::ranges::any_of(periods, counts)) {
      faults.until = faults.until == 0 ? last.until : std::min(faults.until, last.until);
      continue;
    }
    const bool has_ended = last.until <= now;
    if (is_ca && has_ended && faults.ca.empty()) faults.ca = shown;
    constexpr const char* kMinute = "%F %H:%M UTC";
    std::string text =
        has_ended
            ? fmt::format("the {} {} expired on {}", what, shown, FormatTime(last.until, "%F"))
            : fmt::format("the {} {} is not valid until {}, and this machine's clock shows {}",
                          what, shown, FormatTime(last.from, kMinute), FormatTime(now, kMinute));
    if (!has_ended) faults.early.insert(text);
    const bool is_for_peers = std::string_view(flag).starts_with("peer-");
    (is_for_peers ? faults.refused : faults.client_faults).push_back(std::move(text));
  }
  return faults;
}

std::vector<AddressFault> CheckCertificateAddresses(const FileView& view, const Layout& layout,
                                                    const std::vector<std::string>& peer_urls) {
  // K3s, RKE2 and k0s issue certificates for the current address when they start.
  if (!layout.etcd || !layout.host.kind->home.usual.empty()) return {};
  struct Use {
    const char* flag;
    std::string_view role;
    const std::vector<std::string>& urls;
    bool is_for_peers;
  };
  const Use uses[] = {{"peer-cert-file", "peer", peer_urls, true},
                      {"cert-file", "server", layout.etcd->advertise_client_urls, false}};
  std::vector<AddressFault> faults;
  for (const Use& use : uses) {
    const auto file = layout.tls.find(use.flag);
    if (file == layout.tls.end() || file->second.empty()) continue;
    const auto pem = ReadWhole(view, file->second, kMaxPemSize);
    const auto chain = pem ? ParseCertificates(*pem) : std::vector<Certificate>();
    if (chain.empty()) continue;
    std::set<std::string> missing;
    for (const std::string& url : use.urls) {
      const std::string host = url.starts_with("https://") ? Url::Of(url).host : "";
      if (!host.empty() && !IsValidFor(chain.front().get(), host)) missing.insert(Printable(host));
    }
    if (missing.empty()) continue;
    const std::string path = layout.etcd->tls.at(use.flag);
    Step cure = {.sentence = fmt::format("issue {} again from the cluster's CA, and include {}",
                                         path, fmt::join(missing, ", "))};
    // `kubeadm certs renew` would copy the old addresses, and `init phase certs` keeps files that exist.
    if (layout.host.kind->procedures.has_kubeadm_certificates && path.ends_with(".crt")) {
      const std::string stem = ShellWord(path.substr(0, path.rfind('.')));
      cure = {.command = fmt::format("mv {0}.crt {0}.crt.old && mv {0}.key {0}.key.old && kubeadm "
                                     "init phase certs etcd-{1}",
                                     stem, use.role)};
    }
    faults.push_back({use.is_for_peers,
                      fmt::format("the {} certificate {} is not valid for {}", use.role, path,
                                  fmt::join(missing, ", ")),
                      {std::move(cure)}});
  }
  return faults;
}

std::string Describe(const AddressFault& fault) {
  const Step& step = fault.cure.front();
  std::string cure =
      step.command.empty() ? step.sentence.text() : fmt::format("run `{}`", step.command);
  cure.front() = static_cast<char>(std::toupper(static_cast<unsigned char>(cure.front())));
  return fmt::format("{}, so {} will reject it. {}", fault.problem,
                     fault.is_for_peers ? "joining members" : "clients", cure);
}

Steps RenewStep(const Node& host, const CertificateFaults& faults) {
  const NodeKind& kind = *host.kind;
  Steps renew = StepsFor(host, kind.procedures.renew);
  if (renew.empty()) {
    renew = {
        {.sentence = "renew the certificates on every member, with the tool that issued them"}};
  }
  if (!faults.early.empty()) {
    renew.insert(renew.begin(),
                 {{.sentence = "if this machine's clock is wrong, set it",
                   .command = "date -u -s 'YYYY-MM-DD HH:MM'",
                   .is_one_line = true},
                  Heading("if the clock is right, wait until that time, or issue them again")});
    return renew;
  }
  if (faults.ca.empty()) return renew;
  // A distribution keeps its CA in its own database, too.
  if (!kind.home.usual.empty()) {
    return {{.sentence = fmt::format("renew the CA first, as the documentation of {} describes",
                                     kind.name)}};
  }
  // With the same key, the certificates that it has signed stay valid.
  const std::string path = ShellWord(faults.ca);
  const std::string key = ShellWord(faults.ca.substr(0, faults.ca.rfind('.')) + ".key");
  Steps steps = {{.command = fmt::format(
                      "openssl x509 -in {0} -signkey {1} -days 3650 -out {0}.new && mv {0}.new {0}",
                      path, key)},
                 Heading(fmt::format("copy {} to every member, then", path))};
  Append(steps, std::move(renew));
  NodeCommand restart = RestartCommand(host);
  Append(steps, std::move(restart.lookups));
  steps.push_back(
      {.sentence = "then restart etcd on every member, because it reads its CA only at startup",
       .command = restart.shell,
       .action = Action::kRestart,
       .is_one_line = !restart.empty()});
  return steps;
}

}  // namespace rescue::node
