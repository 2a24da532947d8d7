#include "rescue/unlock/disk/key_holders.h"

#include "rescue/common/base/json.h"
#include "rescue/unlock/disk/luks2.h"
#include "rescue/unlock/secret/node_keys.h"

namespace rescue::disk {
namespace {

using nlohmann::json;

struct KeyHolder {
  std::string_view token;  // its type
  std::string_view code;
  std::string_view what;
  std::string_view next;  // as markup (prose.h); DEVICE and SLOT are filled in
};

constexpr std::string_view kOnTalos =
    "boot the node, and on a machine with talosctl, run: talosctl -n NODE debug "
    "etcd-rescue-*.oci.tar --args /etcd-rescue,apply,/host/var/lib/etcd,--yes";
constexpr std::string_view kWithToken =
    "plug in the key or card, and run `cryptsetup open --token-only DEVICE etcd`[; then use "
    "<--disk> "
    "/dev/mapper/etcd]";

constexpr KeyHolder kHolders[] = {
    {"talos-tpm2", "talos-tpm", "only Talos can unlock this disk, with the node's TPM", kOnTalos},
    {"sideroKMS", "talos-kms", "only Talos can unlock this disk, with a key from its KMS",
     kOnTalos},
    {"clevis", "clevis", "this disk must be unlocked with clevis",
     "on a machine where clevis can unlock the disk, run: clevis luks pass -d DEVICE -s SLOT | "
     "etcd-rescue plan --disk DEVICE --passphrase-file -"},
    {"systemd-fido2", "hardware-token", "this disk must be unlocked with a FIDO2 key", kWithToken},
    {"systemd-pkcs11", "hardware-token", "this disk must be unlocked with a smart card",
     kWithToken},
    {kTpm2Token, "", "", ""}};

struct Holding {
  const KeyHolder* holder = nullptr;
  const Token* token = nullptr;
};

// Talos' tokens name no key slot: theirs has the same number.
Holding HolderOf(const Header& header, const KeySlot& slot) {
  for (const Token& token : header.tokens) {
    const auto* const holder = std::ranges::find(kHolders, token.type, &KeyHolder::token);
    const bool is_its = token.key_slots.empty() ? token.number == slot.number
                                                : compat::Contains(token.key_slots, slot.number);
    if (holder != std::end(kHolders) && is_its) return {holder, &token};
  }
  return {};
}

// "tang at http://10.0.0.9", "tpm2"; of an sss those that it shares the key among. A token holds a
// JWE (RFC 7516), whose header is base64url and says which pin can decrypt it.
std::string PinsOf(std::string jwe, int depth = 0) {
  constexpr int kMostLayers = 3;
  jwe = jwe.substr(0, jwe.find('.'));
  std::ranges::replace(jwe, '-', '+');
  std::ranges::replace(jwe, '_', '/');
  const auto bytes = ParseBase64(jwe);
  const json header =
      bytes && depth < kMostLayers ? ParseJson(AsText(*bytes)).value_or(json()) : json();
  std::string pin = Printable(TextAt(header, "/clevis/pin"), 20);
  if (pin == "tang") return "tang at " + Printable(TextAt(header, "/clevis/tang/url"), 80);
  const json::json_pointer shares("/clevis/sss/jwe");
  if (pin != "sss" || !header.contains(shares) || !header[shares].is_array()) return pin;
  std::vector<std::string> pins;
  for (const json& share : header[shares]) {
    if (pins.size() < 8) pins.push_back(PinsOf(TextAt(share, ""), depth + 1));
  }
  return fmt::format("{}", fmt::join(pins, ", "));
}

// By whom the disk is opened, when it is no person.
struct Opener {
  const KeyHolder* holder = nullptr;
  int slot = 0;
  std::string what;
};

std::optional<Opener> OpenerOf(const Header& header) {
  const auto slots = UsableKeySlots(header);
  const auto needs_other = [&](const KeySlot* slot) {
    const KeyHolder* const holder = HolderOf(header, *slot).holder;
    return holder != nullptr && !holder->code.empty();
  };
  if (slots.empty() || !std::ranges::all_of(slots, needs_other)) return std::nullopt;
  const Holding first = HolderOf(header, *slots.front());
  std::string what(first.holder->what);
  if (first.token->type == "clevis") {
    what += fmt::format(
        " ({})", PinsOf(TextAt(ParseJson(header.json).value_or(json()),
                               fmt::format("/tokens/{}/jwe/protected", first.token->number))));
  }
  return Opener{first.holder, slots.front()->number, std::move(what)};
}

}  // namespace

Status CheckKeysAreKnown(const FoundDisk& disk, const Header& header) {
  const auto opener = OpenerOf(header);
  if (!opener) return {};
  Prose next = FromMarkup(opener->holder->next);
  FillIn(next, "SLOT", std::to_string(opener->slot));
  // What lies on others has no device that another program could be given.
  if (disk.below.empty()) FillIn(next, "DEVICE", ShellWord(disk.path));
  return Fail(ErrorKind::kCannotUnlock, opener->holder->code,
              fmt::format("cannot unlock {}: {}", disk.path, opener->what), next);
}

std::string WhatOpens(const FoundDisk& disk) {
  const Header& header = *disk.inside.header;
  if (const auto opener = OpenerOf(header)) return "encrypted: " + opener->what;
  if (OpensOnlyWithTpm(header)) return "encrypted: the disk must be unlocked with the node's TPM";
  return secret::IsTalosVolume(disk.partition)
             ? "encrypted: unlocking needs the machine's UUID or a passphrase"
             : "encrypted: needs a passphrase";
}

bool HasTpmToken(const Header& header) {
  return compat::Contains(header.tokens, kTpm2Token, &Token::type);
}

bool OpensOnlyWithTpm(const Header& header) {
  const auto slots = UsableKeySlots(header);
  return !slots.empty() && std::ranges::all_of(slots, [&](const KeySlot* slot) {
    const Holding holding = HolderOf(header, *slot);
    return holding.holder != nullptr && holding.holder->token == kTpm2Token;
  });
}

}  // namespace rescue::disk
