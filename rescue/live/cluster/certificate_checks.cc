#include "rescue/live/cluster/certificate_checks.h"

#include <ctime>

#include "rescue/advice/node/machine.h"
#include "rescue/live/cluster/local_etcd.h"
#include "rescue/live/cluster/peer_probe.h"

namespace rescue::live {
namespace {

std::unique_ptr<FileView> NodeFilesOf(const datadir::Target& target) {
  return target.volume != nullptr ? node::VolumeFiles(*target.volume) : node::MachineFiles();
}

}  // namespace

node::CertificateFaults FindCertificateFaults(const datadir::Target& target) {
  if (!target.node) return {};
  return node::CheckCertificates(*NodeFilesOf(target), target.node->layout, std::time(nullptr));
}

std::vector<std::string> CertificateAddressWarnings(const datadir::Target& target,
                                                    const std::vector<std::string>& peer_urls) {
  if (!target.node) return {};
  std::vector<std::string> warnings;
  for (const node::AddressFault& fault :
       node::CheckCertificateAddresses(*NodeFilesOf(target), target.node->layout, peer_urls)) {
    warnings.push_back(Describe(fault));
  }
  return warnings;
}

std::vector<std::string> CertificateWarnings(const datadir::Target& target) {
  auto faults = FindCertificateFaults(target);
  for (std::string& text : faults.refused)
    text += ", so other members may be running although they appear to be lost";
  for (const std::string& text : faults.client_faults) {
    faults.refused.push_back(text + ": clients cannot connect until the certificate is renewed");
  }
  // A file that a disk lacks may be on another disk. One warning is enough for a whole directory.
  if (!IsCopy(target) && !faults.warnings.empty()) {
    faults.refused.push_back(std::move(faults.warnings.front()));
  }
  return std::move(faults.refused);
}

std::string CaChangedSinceStart(const datadir::Target& target) {
  if (!target.node || IsCopy(target)) return {};
  const auto ca = target.node->layout.tls.find("peer-trusted-ca-file");
  LocalEtcd local(target);
  if (local.Look() != LocalEtcd::State::kRunning) return {};
  const auto age = host::AgeOf(local.process().id());
  if (ca == target.node->layout.tls.end() || ca->second.empty() || !age) return {};
  const auto status = node::MachineFiles()->Stat(ca->second);
  const auto started = std::chrono::system_clock::now().time_since_epoch() - *age;
  const bool is_newer = status && std::chrono::nanoseconds(status->modified) > started;
  return is_newer ? Printable("/" + ca->second, 200) : "";
}

}  // namespace rescue::live
