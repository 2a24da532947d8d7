// What a Constellation node does with a header when it boots. Ported as conditions, from v2.24.0.
#include "rescue/unlock/disk/header.h"
#include "rescue/unlock/disk/luks2.h"

namespace rescue::disk {
namespace {

constexpr std::string_view kFormats = "the node would treat the disk as new and format it";

// disk-mapper/cmd/main.go asks IsInitialized first, and that looks at token 0 alone, at nothing in
// it but diskIsInitialized (internal/cryptsetup/cryptsetup.go,
// ConstellationStateDiskTokenIsInitialized).
std::string TokenObjection(const Header& header) {
  const auto zero = std::ranges::find(header.tokens, 0, &Token::number);
  if (zero == header.tokens.end()) {
    return fmt::format(
        "LUKS2 token 0 is missing, so {}, unless its release of Constellation is older than 2.10, "
        "which needs no token",
        kFormats);
  }
  if (!zero->initialized.has_value()) {
    return fmt::format(
        "LUKS2 token 0 of type \"{}\" does not record whether the disk is initialised, so {}",
        Printable(zero->type, 60), kFormats);
  }
  if (!*zero->initialized) {
    return fmt::format("LUKS2 token 0 marks the disk as not initialised, so {}", kFormats);
  }
  return {};
}

// The strict decoder of detachHeader: names that its structs do not have are errors, and these are
// among them.
void AddUnknownFields(const Header& header, std::vector<std::string>& objections) {
  std::string field;
  if (!header.foreign_fields.empty()) field = header.foreign_fields.front();
  if (!header.config_flags.empty()) field = "config.flags";
  if (!header.requirements.empty()) field = "config.requirements";
  if (field.empty()) return;
  objections.push_back(fmt::format(
      "the node would fail to boot, because it rejects the unknown LUKS2 field {}", field));
}

// verifyLUKS2Header. Its bounds are wider than ours, so this only matters for what was accepted by
// name or opened with another profile.
void AddRefusedValues(const Header& header, std::vector<std::string>& objections) {
  const auto object = [&](std::string_view what, bool good) {
    if (good) return;
    objections.push_back(fmt::format(
        "the node would fail to boot, because its LUKS2 header check rejects {}", what));
  };
  object("the number of key slots", !header.key_slots.empty());
  object("the number of segments", !header.segments.empty());
  object("the number of digests", !header.digests.empty());
  for (const KeySlot& slot : header.key_slots) {
    object(fmt::format("key slot {}", slot.number),
           slot.type == "luks2" && (slot.key_size == 64 || slot.key_size == 96) &&
               slot.splitter == "luks1" && slot.stripes == 4000 && slot.splitter_hash == "sha256" &&
               slot.area_type == "raw" && slot.area_cipher == "aes-xts-plain64" &&
               slot.area_key_size == 64 && slot.derivation.type == "argon2id" &&
               slot.derivation.memory_kib != 0 && !slot.derivation.salt.empty());
  }
  for (const Segment& segment : header.segments) {
    const std::string_view journal = segment.integrity.empty() ? "" : "none";
    object(fmt::format("segment {}", segment.number),
           segment.type == "crypt" && segment.sector_size == 4096 && segment.iv_tweak == "0" &&
               segment.cipher == "aes-xts-plain64" &&
               (segment.integrity.empty() || segment.integrity == "hmac(sha256)") &&
               segment.journal_encryption == journal && segment.journal_integrity == journal);
  }
  for (const Digest& digest : header.digests) {
    object(fmt::format("digest {}", digest.number),
           digest.type == "pbkdf2" && digest.hash == "sha256" && !digest.salt.empty() &&
               !digest.digest.empty());
  }
}

}  // namespace

bool HasStateToken(const Header& header) {
  return compat::Contains(header.tokens, kStateTokenType, &Token::type);
}

bool IsInitialized(const Header& header) { return TokenObjection(header).empty(); }

std::vector<std::string> NodeObjections(const Header& header) {
  std::vector<std::string> objections;
  if (auto token = TokenObjection(header); !token.empty()) objections.push_back(std::move(token));
  if (!compat::Contains(UsableKeySlots(header), 0, &KeySlot::number)) {
    objections.emplace_back(
        "the node would fail to boot, because it tries only LUKS2 key slot 0, which has no key for "
        "this disk");
  }
  AddUnknownFields(header, objections);
  AddRefusedValues(header, objections);
  return objections;
}

std::uint64_t MemoryFor(const KeySlot& slot) {
  return slot.derivation.memory_kib * kKiB + kUnlockReserve;
}

UnlockCost CostOf(const Header& header) {
  UnlockCost cost;
  for (const KeySlot* slot : UsableKeySlots(header)) {
    ++cost.key_slots;
    cost.memory = std::max(cost.memory, MemoryFor(*slot));
  }
  return cost;
}

}  // namespace rescue::disk
