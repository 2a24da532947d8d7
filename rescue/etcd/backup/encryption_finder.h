// Whether Kubernetes has encrypted what it keeps in a backup: without the configuration that names
// the keys no API server reads a Secret of it, and a new control plane makes none that fits.
//
// An encrypted value starts with "k8s:enc:PROVIDER:v1:KEY:" (staging/src/k8s.io/apiserver/pkg/
// server/options/encryptionconfig/config.go).
#pragma once

#include "rescue/common/base/base.h"

namespace rescue::backup {

// Looks at a backend's pages as they stream by, in large pieces.
class EncryptionFinder {
 public:
  void Look(ByteView piece);
  // "aescbc", "kms", ...; empty: none seen.
  const std::string& provider() const { return provider_; }

 private:
  std::size_t bytes_ = 0;
  std::string provider_;
};

// What has to be there before an API server is started on it, in one line.
std::string DescribeEncryption(std::string_view provider);

}  // namespace rescue::backup
