// Whether the certificates that etcd proves itself with count today. Where they have ended, members
// that are all alive cannot reach each other, which looks as if the others were lost.
#pragma once

#include "rescue/advice/node/layout.h"

namespace rescue::node {

// A larger certificate or key is not checked.
inline constexpr std::uint64_t kMaxPemSize = kMiB;

struct CertificateFaults {
  // One sentence for each peer certificate or peer CA that has expired or is not valid yet: "the
  // peer certificate /etc/... ended on 2026-06-01". These cut the members off from each other.
  std::vector<std::string> refused;
  // The same for the files that only clients depend on.
  std::vector<std::string> client_faults;
  std::set<std::string> early;        // those of the sentences above that say "not valid yet"
  std::string ca;                     // the path of a CA that has ended
  std::vector<std::string> warnings;  // what could not be read
  std::int64_t until = 0;             // when the first of the others ends; 0: there is none

  bool operator==(const CertificateFaults&) const = default;
};

// `view` is what the layout's paths are of; `now` counts seconds since 1970.
CertificateFaults CheckCertificates(const FileView& view, const Layout& layout, std::int64_t now);

// A certificate that is not valid for an address at which etcd presents it.
struct AddressFault {
  bool is_for_peers = false;  // otherwise only clients are affected
  std::string problem;        // "the peer certificate PATH is not valid for 10.0.0.9"
  Steps cure;
};

// Checks the peer certificate against `peer_urls`, and the server certificate against the advertised
// client URLs. A single member works despite such a fault, but no other member can join it.
std::vector<AddressFault> CheckCertificateAddresses(const FileView& view, const Layout& layout,
                                                    const std::vector<std::string>& peer_urls);
// Returns the problem, its consequence and its cure as one warning.
std::string Describe(const AddressFault& fault);

// Chooses the files for this program's requests, and for the etcdctl commands that it prints.
ClientFiles ChooseClientFiles(const FileView& view, const Layout& layout, bool is_this_machine);

// Returns the steps that remove these faults on this node.
Steps RenewStep(const Node& host, const CertificateFaults& faults);

}  // namespace rescue::node
