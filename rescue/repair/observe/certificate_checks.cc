#include "rescue/repair/observe/certificate_checks.h"

#include <ctime>

namespace rescue::observe {

node::CertificateFaults FindCertificateFaults(const datadir::Target& target) {
  if (!target.node) return {};
  return node::CheckCertificates(*target.OpenNodeFiles(), target.node->layout, std::time(nullptr));
}

std::vector<std::string> CertificateAddressWarnings(const datadir::Target& target,
                                                    const std::vector<std::string>& peer_urls) {
  if (!target.node) return {};
  std::vector<std::string> warnings;
  for (const node::AddressFault& fault :
       node::CheckCertificateAddresses(*target.OpenNodeFiles(), target.node->layout, peer_urls)) {
    warnings.push_back(Describe(fault));
  }
  return warnings;
}

std::vector<std::string> CertificateWarnings(const datadir::Target& target) {
  auto faults = FindCertificateFaults(target);
  for (std::string& text : faults.refused)
    text += ", so other members may be running although they appear to be lost";
  for (const std::string& text : faults.client_faults) {
    faults.refused.push_back(text +
                             (faults.early.contains(text)
                                  ? ", so clients cannot connect yet"
                                  : ": clients cannot connect until the certificate is renewed"));
  }
  // A file that a disk lacks may be on another disk. One warning is enough for a whole directory.
  if (!target.is_copy() && !faults.warnings.empty()) {
    faults.refused.push_back(std::move(faults.warnings.front()));
  }
  return std::move(faults.refused);
}

std::vector<causes::CertificateProblem> ListCertificateProblems(
    const datadir::Target& target, const FileView& view, const node::CertificateFaults& faults,
    const std::vector<std::string>& peer_urls, const LiveCertificateProblems& live) {
  using Problem = causes::CertificateProblem;
  std::vector<Problem> problems;
  if (target.manifest() == nullptr) return problems;
  for (const bool is_for_peers : {true, false}) {
    for (const std::string& text : is_for_peers ? faults.refused : faults.client_faults) {
      problems.push_back({.kind = Problem::Kind::kExpired,
                          .is_for_peers = is_for_peers,
                          .text = text,
                          .is_early = faults.early.contains(text)});
    }
  }
  std::ranges::copy(live.in_files, std::back_inserter(problems));
  // The remaining problems would only be consequences of that one.
  if (compat::Contains(problems, true, &Problem::is_for_peers)) return problems;
  std::ranges::copy(live.not_reloaded, std::back_inserter(problems));
  for (const auto& fault : node::CheckCertificateAddresses(view, target.node->layout, peer_urls)) {
    problems.push_back({Problem::Kind::kUntrusted, fault.is_for_peers, fault.problem, fault.cure});
  }
  std::ranges::copy(live.in_handshakes, std::back_inserter(problems));
  return problems;
}

}  // namespace rescue::observe
