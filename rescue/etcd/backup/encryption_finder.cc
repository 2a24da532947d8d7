#include "rescue/etcd/backup/encryption_finder.h"

namespace rescue::backup {
namespace {

constexpr std::string_view kEncrypted = "k8s:enc:";
// A pass over all takes a tenth of the copy's time. Where there are many pages there are many
// Secrets: the first 32 MiB are searched, and then one MiB in sixteen.
constexpr std::size_t kAlways = 32;
constexpr std::size_t kOneOf = 16;

// Whether the text is a whole value: its field's tag and length stand before it, not other text.
bool StartsValue(std::string_view before) {
  constexpr char kValueTag = 0x2a;
  constexpr std::size_t kLongestLength = 4;
  // All bytes of a length but the last one have the highest bit.
  for (std::size_t length = 1; length <= kLongestLength && length < before.size(); ++length) {
    if (before[before.size() - length - 1] == kValueTag) return true;
    if ((before[before.size() - length - 1] & 0x80) == 0) return false;
  }
  return false;
}

}  // namespace

void EncryptionFinder::Look(ByteView piece) {
  const std::size_t number = std::exchange(bytes_, bytes_ + piece.size()) / kMiB;
  if (!provider_.empty() || (number >= kAlways && number % kOneOf != 0)) return;
  const std::string_view text = AsText(piece);
  for (std::size_t at = 0; at < text.size(); at += kEncrypted.size()) {
    const void* const found =
        ::memmem(text.data() + at, text.size() - at, kEncrypted.data(), kEncrypted.size());
    if (found == nullptr) return;
    at = static_cast<std::size_t>(static_cast<const char*>(found) - text.data());
    const std::string_view rest = text.substr(at + kEncrypted.size(), 20);
    const std::size_t end = rest.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789");
    const bool is_whole = end != std::string_view::npos && end > 0 && rest.substr(end, 2) == ":v";
    if (!is_whole || !StartsValue(text.substr(0, at))) continue;
    provider_ = rest.substr(0, end);
    return;
  }
}

std::string DescribeEncryption(std::string_view provider) {
  return fmt::format(
      "Secrets in this backup are encrypted at rest ({}): on a new machine, restore the old "
      "--encryption-provider-config file{} before you run kubeadm init or start an API server",
      provider, provider == "kms" ? " and its KMS plugin" : "");
}

}  // namespace rescue::backup
