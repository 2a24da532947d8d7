#include "tui/text.h"

#include <catch2/catch_test_macros.hpp>

#include "tui/screens.h"

namespace rescue::tui {
namespace {

// As a shell reads it.
std::string Joined(const std::vector<std::u32string>& rows) {
  std::string text;
  for (const auto& row : rows) text += ToUtf8(row) + "\n";
  for (auto at = text.find("\\\n"); at != std::string::npos; at = text.find("\\\n"))
    text.erase(at, 2);
  text.pop_back();
  return text;
}

TEST_CASE("AFoldedCommandIsOneLineForAShell") {
  const std::string command =
      "kubeadm join 10.0.0.1:6443 --token abcdef.0123456789abcdef --discovery-token-ca-cert-hash "
      "sha256:" +
      std::string(64, 'a') + " --control-plane --certificate-key " + std::string(64, 'b') +
      " --node-name 'a b'";
  for (std::size_t width = 20; width < 300; ++width) {
    const auto rows = FoldCommand(ToCells(command), width);
    for (const auto& row : rows) CHECK(row.size() <= width);
    CHECK(Joined(rows) == command);
  }
  CHECK(FoldCommand(ToCells(command), 300).size() == 1);
}

TEST_CASE("KeysLookLikeSecretsAndNamesAddressesAndPathsDoNot") {
  for (const auto* secret : {"{", "\"key\": ", "kms://cluster-kms?key=AAAA&salt=BBBB", "a\nb",
                             "kV5aBc9QmX2nLp7RtY4wZx8NvB3mK6jH1gFd5sA0+/M=", "Zx8NvB3mK6jH",
                             "618e513a5339405fa065722c785149f8618e513a5339405fa065722c785149f8"}) {
    CHECK(LooksLikeSecret(secret));
  }
  for (const auto* text :
       {"", "cp-1", "ip-10-0-1-23.eu-central-1.compute.internal", "i-0abc12def3456789a",
        "gke-prod-default-pool-1a2b3c4d-x7zq", "https://10.0.0.1:2380, https://[fd00::1]:2380",
        "s3://MyBackups2024/Cluster-Prod/etcd-main", "/home/op/etcd-rescue-report", "1000000000",
        "LABEL=BACKUP:/etcd-main", "d3b07384d113edec49eaa6238ad5ff00",
        "618e513a-5339-405f-a065-722c785149f8", "constellation-mastersecret.json"}) {
    CHECK_FALSE(LooksLikeSecret(text));
  }
}

TEST_CASE("TextFromOtherKeyboardLayoutsIsShownAsTyped") {
  for (const std::string typed : {"n\u00e4", "\u0441\u0437-1", "\u03c8\u03c0-1"}) {
    CHECK(ToUtf8(ToCells(typed)) == typed);
  }
}

}  // namespace
}  // namespace rescue::tui
