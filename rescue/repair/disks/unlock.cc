#include "rescue/repair/disks/unlock.h"

#include <fcntl.h>

#include "rescue/unlock/disk/key_holders.h"
#include "rescue/unlock/disk/tree.h"
#include "rescue/unlock/secret/node_keys.h"
#include "rescue/unlock/secret/supply.h"

namespace rescue::session {
namespace {

using disk::FoundDisk;
using disk::Header;
using disk::Unlocked;
using secret::TalosState;

constexpr const char* kMachineUuid = "/sys/class/dmi/id/product_uuid";
constexpr std::string_view kState = "STATE";
// config.yaml holds the cluster's certificates, and manifests.
constexpr std::size_t kLargestConfig = kMiB;

Result<Unlocked> WithToken(const DiskRequest& request, const Header& header) {
  if (!request.secret) return disk::UnlockWithToken(header, nullptr);
  ASSIGN_OR_RETURN(const auto secret, request.secret());
  const auto* pin = std::get_if<secret::Passphrase>(&secret);
  return disk::UnlockWithToken(header, pin == nullptr ? nullptr : &pin->bytes);
}

Result<Unlocked> OfConstellation(const DiskRequest& request, const Header& header) {
  ASSIGN_OR_RETURN(const auto secret, request.secret());
  const auto* typed = std::get_if<secret::Passphrase>(&secret);
  if (typed != nullptr && typed->instead) return Fail(*typed->instead);
  ASSIGN_OR_RETURN(const auto key, secret::KeyFor(secret, header.uuid));
  return disk::UnlockKey(header, {&key, 1});
}

// ---- Talos ----

// The partition STATE of the same disk.
std::optional<FoundDisk> StateBeside(const FoundDisk& volume) {
  if (!secret::IsTalosVolume(volume.partition) || volume.partition == kState) return std::nullopt;
  auto disks =
      volume.below.empty() ? disk::FindDisks() : disk::FindVolumesOn({volume.below.front()});
  if (!disks) return std::nullopt;
  const std::string& table = volume.uuids.back();
  const auto found = std::ranges::find_if(*disks, [&](const FoundDisk& one) {
    return one.partition == kState && disk::HasUuid(one, table);
  });
  return found == disks->end() ? std::nullopt : std::optional(std::move(*found));
}

// Empty when it is not there.
SecretBytes ReadFile(const RealFileSystem& files, const std::string& name) {
  const auto fd = files.OpenDescriptor(name, O_RDONLY);
  auto text =
      fd ? secret::ReadSecretFd(fd->get(), name, kLargestConfig) : std::unexpected(fd.error());
  return text ? *std::move(text) : SecretBytes();
}

Result<TalosState> ReadState(disk::Volume& volume) {
  TalosState read = secret::ReadTalosState(ReadFile(volume.files(), "config.yaml"),
                                           ReadFile(volume.files(), "encryption-salt.yaml"));
  const auto closed = std::move(volume).Close();
  if (!closed) return Fail(closed.error());
  return read;
}

// Its UUID; the node's own, when the rescue image was started there.
secret::Secret ThisMachine() {
  auto uuid = secret::ReadSecretFile(kMachineUuid);
  return secret::Passphrase{uuid ? *std::move(uuid) : SecretBytes()};
}

// A disk that is not Constellation's.
class OtherNode {
 public:
  OtherNode(const FoundDisk& found, const Header& header) : found_(found), header_(header) {
    if (const auto state = StateBeside(found)) state_ = *state;
    if (!state_ || state_->inside.kind == disk::ContentKind::kLuks2) return;
    auto volume = disk::OpenVolume(*state_, {}, disk::Access::kView);
    if (!volume) return;
    if (auto read = ReadState(**volume)) talos_ = *std::move(read);
    state_.reset();
  }

  // With what lies on the disk itself, and what the machine has that this runs on.
  Result<Unlocked> WithoutSecret() {
    if (secret::IsTalosVolume(found_.partition)) {
      const auto known = secret::WithSalt(std::move(talos_.passphrases), talos_);
      if (auto unlocked = disk::UnlockKey(header_, known)) return unlocked;
      if (talos_.asks_machine) {
        if (auto unlocked = With(ThisMachine(), /*most=*/1)) return unlocked;
      }
    }
    return disk::UnlockWithToken(header_, nullptr);
  }

  // `most`: how many readings of the secret are tried.
  Result<Unlocked> With(const secret::Secret& secret, std::size_t most = SIZE_MAX) {
    const auto keys = [&](const Header& header, std::string_view partition) {
      auto found = secret::KeysFor(secret, header.uuid, partition);
      if (found && found->size() > most) found->resize(most);
      return found;
    };
    ASSIGN_OR_RETURN(auto own, keys(header_, found_.partition));
    auto unlocked = disk::UnlockKey(header_, secret::WithSalt(std::move(own), talos_));
    if (unlocked || !state_) return unlocked;
    // STATE is encrypted, too: the same kind of key opens it, and there lies what this one lacks.
    const auto look = [&]() -> Result<TalosState> {
      constexpr disk::Profile kProfile = disk::Profile::kLuks2;
      ASSIGN_OR_RETURN(const Header header, disk::ReadHeader(*state_));
      const auto checked = disk::CheckHeader(header, state_->size, {kProfile, {}});
      if (!checked) return Fail(checked.error());
      ASSIGN_OR_RETURN(const auto tried, keys(header, kState));
      ASSIGN_OR_RETURN(const Unlocked key, disk::UnlockKey(header, tried));
      ASSIGN_OR_RETURN(const auto volume,
                       disk::OpenVolume(*state_, {{&header, key.volume_key.get()}},
                                        disk::Access::kView, kProfile));
      return ReadState(*volume);
    };
    auto read = look();
    if (!read) return unlocked;
    ASSIGN_OR_RETURN(own, keys(header_, found_.partition));
    std::ranges::move(read->passphrases, std::back_inserter(own));
    return disk::UnlockKey(header_, secret::WithSalt(std::move(own), *read));
  }

 private:
  const FoundDisk& found_;
  const Header& header_;
  std::optional<FoundDisk> state_;  // Talos' partition, while its content is not known
  TalosState talos_;
};

std::string WhatToGive(const FoundDisk& found) {
  return secret::IsTalosVolume(found.partition)
             ? "provide the machine's UUID (see the hypervisor or `dmidecode -s system-uuid`), or "
               "the passphrase from its configuration"
             : "provide the disk's passphrase";
}

Result<Unlocked> OfOtherNode(const DiskRequest& request, const FoundDisk& found,
                             const Header& header) {
  OtherNode node(found, header);
  const auto with_secret = [&]() -> Result<Unlocked> {
    auto secret = request.secret();
    auto unlocked = secret ? node.With(*secret) : std::unexpected(std::move(secret).error());
    if (unlocked) return unlocked;
    const bool wrong = unlocked.error().code == "wrong-secret";
    if (wrong) RETURN_IF_ERROR(disk::CheckKeysAreKnown(found, header));
    if (Error& error = unlocked.error(); wrong || error.code == "no-secret") {
      error.steps = {{.sentence = WhatToGive(found)}};
      error.hint = WhatToGive(found) + Offer("[: <--passphrase-file> FILE ('-' prompts for it)]");
    }
    return unlocked;
  };
  Result<Unlocked> unlocked = Fail(ErrorKind::kCannotUnlock, "no-secret", "");
  if (request.secret_was_named) unlocked = with_secret();
  if (unlocked || unlocked.error().code != "no-secret") return unlocked;
  auto known = node.WithoutSecret();
  if (known) return known;
  RETURN_IF_ERROR(disk::CheckKeysAreKnown(found, header));
  if (disk::OpensOnlyWithTpm(header)) return known;
  return request.secret_was_named ? std::move(unlocked) : with_secret();
}

}  // namespace

Result<Unlocked> FindVolumeKey(const DiskRequest& request, const FoundDisk& found,
                               const Header& header) {
  if (request.use_token) return WithToken(request, header);
  if (disk::HasStateToken(header)) return OfConstellation(request, header);
  return OfOtherNode(request, found, header);
}

}  // namespace rescue::session
