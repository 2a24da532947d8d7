// The CA certificates with which etcd's members and object stores are verified. A static binary
// cannot rely on OpenSSL's default paths, which are those of the distribution that built it.
#pragma once

#include <openssl/types.h>

#include "rescue/common/base/base.h"

namespace rescue {

// Where a machine keeps its CA certificates.
struct CaLocations {
  std::string file;         // SSL_CERT_FILE; empty: the bundle of a known distribution
  std::string directories;  // SSL_CERT_DIR, separated by colons; empty: the usual ones
  std::string root;         // precedes the usual paths

  static CaLocations FromEnvironment();
};

struct SystemCas {
  std::set<std::string> certificates;  // PEM blocks
  std::vector<std::string> problems;   // why a location that was specified has no certificates
};

// Reads the bundle and every file in the directories, as Go programs such as etcdbrctl do. It does
// not decode the certificates, so it can run before the reader drops its privileges.
SystemCas ReadSystemCas(const CaLocations& locations);

// Returns the certificates in a PEM text, and ignores everything else.
std::set<std::string> SplitCertificates(std::string_view pem);

// Returns a store with those certificates that can be decoded, or nullptr if there are none.
std::shared_ptr<X509_STORE> MakeCertificateStore(const std::set<std::string>& certificates);

// Makes the store accept what etcd accepts: every certificate in it is trusted, also an
// intermediate one, and a certificate may have the same subject as the CA that has signed it.
void VerifyLikeEtcd(X509_STORE* store);

}  // namespace rescue
