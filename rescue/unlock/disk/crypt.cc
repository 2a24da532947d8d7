#include "rescue/unlock/disk/crypt.h"

#include <libcryptsetup.h>
#include <linux/keyctl.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <fstream>
#include <nlohmann/json.hpp>

#include "rescue/common/base/rescue_image.h"
#include "rescue/unlock/disk/device_mapper.h"
#include "rescue/unlock/disk/luks2.h"
#include "rescue/unlock/disk/token_failure.h"

namespace rescue::disk {
namespace {

using Json = nlohmann::json;

thread_local std::string cryptsetup_complaint;

void RememberComplaint(int level, const char* text, void* /*unused*/) {
  if (level != CRYPT_LOG_ERROR) return;
  cryptsetup_complaint = text;
  while (cryptsetup_complaint.ends_with('\n')) cryptsetup_complaint.pop_back();
}

std::string Complaint(int code) {
  return cryptsetup_complaint.empty() ? std::strerror(-code) : cryptsetup_complaint;
}

// `size` bytes long; after the content come zeros.
Result<UniqueFd> MemoryFile(ByteView content, std::uint64_t size) {
  UniqueFd fd(::memfd_create("luks2-header", MFD_CLOEXEC));
  if (!fd) return FailErrno("create", "an in-memory copy of the LUKS2 header", errno);
  if (!WriteTo(fd.get(), content) || ::ftruncate(fd.get(), static_cast<off_t>(size)) != 0) {
    return FailErrno("write", "an in-memory copy of the LUKS2 header", errno);
  }
  return fd;
}

// libcryptsetup has its own JSON parser (json-c). What it reads must be what was checked.
Status CompareUnderstanding(crypt_device* device, const Header& header) {
  const char* text = nullptr;
  if (crypt_dump_json(device, &text, 0) == 0 && text != nullptr &&
      Json::parse(text, nullptr, false) == Json::parse(header.json, nullptr, false) &&
      header.uuid == crypt_get_uuid(device)) {
    return {};
  }
  return RefuseDisk(
      "header-json",
      "cannot trust the LUKS2 header: libcryptsetup and etcd-rescue parse it differently");
}

std::unexpected<Error> WrongSecret(const Header& header, int tried) {
  // A node writes the token with its first passphrase, a random one, and says "initialised" only
  // after it has replaced that by the derived one (Constellation: disk-mapper/internal/setup,
  // bootstrapper/internal/diskencryption).
  if (HasStateToken(header) && !IsInitialized(header)) {
    return Fail(ErrorKind::kCannotUnlock, "disk-not-initialised",
                fmt::format("cannot unlock disk {}: its LUKS2 token marks it as never initialised, "
                            "and the secret opens none of its key slots ({} tried)",
                            header.uuid, tried),
                "use another survivor: this node never joined the cluster, so its disk still has "
                "the random passphrase from its first boot");
  }
  return Fail(
      ErrorKind::kCannotUnlock, "wrong-secret",
      fmt::format("cannot unlock disk {}: the secret opens none of its key slots ({} tried)",
                  header.uuid, tried),
      "check that the secret belongs to the same cluster as this disk");
}

std::unexpected<Error> NotEnoughMemory(const Header& header, const KeySlot& slot,
                                       std::uint64_t available) {
  const std::uint64_t needed = MemoryFor(slot);
  return Fail(
      ErrorKind::kCannotUnlock, "not-enough-memory",
      fmt::format(
          "cannot unlock disk {}: key slot {} needs {} MiB of memory, but only {} MiB is available",
          header.uuid, slot.number, needed / kMiB, available / kMiB),
      fmt::format("restart this machine with at least {} MiB more memory",
                  (needed - std::min(needed, available)) / kMiB + 1));
}

// libcryptsetup asks the kernel for a cipher that OpenSSL does not have, through an AF_ALG socket.
// It returns ENOTSUP if it gets no socket, and ENOENT if the kernel lacks the cipher.
bool IsCipherUnavailable(int code) { return code == -ENOTSUP || code == -ENOENT; }

std::unexpected<Error> CipherUnavailable(const Header& header, const KeySlot& slot) {
  return Fail(
      ErrorKind::kCannotUnlock, "kernel-feature-missing",
      fmt::format("cannot unlock disk {}: key slot {} uses the cipher {}, which is not available "
                  "{}, so the secret could not be tried",
                  header.uuid, slot.number, slot.area_cipher,
                  host::IsAppliance() ? "in the rescue image" : "from this kernel"),
      "attach the disk to a Linux machine whose kernel has this cipher (for Adiantum, the modules "
      "adiantum, nhpoly1305 and algif_skcipher), and use the etcd-rescue package there");
}

// What kept a key slot from being tried.
struct Trouble {
  const KeySlot* too_large = nullptr;
  const KeySlot* without_cipher = nullptr;
  std::string failure;
};

// Nothing: none of the key slots takes it.
std::optional<Unlocked> TryKey(const CheckedHeader& checked, std::span<const KeySlot* const> slots,
                               const secret::DiskKey& key, std::uint64_t available, int& tried,
                               Trouble& trouble) {
  const auto passphrase = key.bytes.Reveal();
  tried = 0;
  for (const KeySlot* slot : slots) {
    if (MemoryFor(*slot) > available) {
      trouble.too_large = slot;
      continue;
    }
    ++tried;
    cryptsetup_complaint.clear();
    SecretBytes volume_key(slot->key_size);
    std::size_t size = volume_key.size();
    const int code = crypt_volume_key_get(
        checked.get(), slot->number, reinterpret_cast<char*>(volume_key.Reveal().data()), &size,
        reinterpret_cast<const char*>(passphrase.data()), passphrase.size());
    if (code >= 0) {
      volume_key.Shrink(size);
      return Unlocked{std::make_shared<SecretBytes>(std::move(volume_key)), slot->number, tried, -1,
                      key.own_data_only};
    }
    if (code == -ENOMEM) {
      trouble.too_large = slot;
    } else if (IsCipherUnavailable(code)) {
      trouble.without_cipher = slot;
    } else if (code != -EPERM) {
      // The others may still be good.
      trouble.failure = fmt::format("key slot {}: {}", slot->number, Complaint(code));
    }
  }
  return std::nullopt;
}

std::optional<secret::LockoutState> LockoutOfThisMachine() {
  // With this variable, systemd's plugin may use another TPM.
  if (std::getenv("SYSTEMD_TPM2_DEVICE") != nullptr) return std::nullopt;
  const auto tpm = secret::Tpm::Open(secret::kTpmDevice);
  if (!tpm) return std::nullopt;
  const auto state = tpm->ReadLockout();
  return state ? std::optional(*state) : std::nullopt;
}

// The Adiantum key slot that a token opens, or null. OpenSSL has all other allowed ciphers.
const KeySlot* AdiantumSlotOf(const Header& header, const Token& token) {
  for (const KeySlot& slot : header.key_slots) {
    const bool is_adiantum = slot.area_cipher.ends_with("-adiantum-plain64");
    if (is_adiantum && compat::Contains(token.key_slots, slot.number)) return &slot;
  }
  return nullptr;
}

Result<Unlocked> TryToken(const CheckedHeader& checked, const Header& header, const Token& token,
                          std::uint64_t key_size, const SecretBytes* pin) {
  const char* type = nullptr;
  const auto status = crypt_token_status(checked.get(), token.number, &type);
  if (status != CRYPT_TOKEN_EXTERNAL) {
    return Fail(ErrorKind::kCannotUnlock, "token-plugin-missing",
                fmt::format("cannot unlock the disk with LUKS2 token {} of type {}: libcryptsetup "
                            "has no plugin for that type",
                            token.number, kTpm2Token),
                "install systemd's plugin (package systemd on Debian 12, systemd-cryptsetup on "
                "Debian 13), or use a passphrase or a recovery key");
  }
  const char* pin_text =
      pin == nullptr ? nullptr : reinterpret_cast<const char*>(pin->Reveal().data());
  const auto lockout_before = pin == nullptr ? std::nullopt : LockoutOfThisMachine();
  crypt_keyslot_context* raw = nullptr;
  const int made =
      crypt_keyslot_context_init_by_token(checked.get(), token.number, kTpm2Token, pin_text,
                                          pin == nullptr ? 0 : pin->size(), nullptr, &raw);
  const std::unique_ptr<crypt_keyslot_context, void (*)(crypt_keyslot_context*)> context(
      raw, crypt_keyslot_context_free);
  SecretBytes volume_key(key_size);
  std::size_t size = volume_key.size();
  const int code =
      made < 0 ? made
               : crypt_volume_key_get_by_keyslot_context(
                     checked.get(), CRYPT_ANY_SLOT,
                     reinterpret_cast<char*>(volume_key.Reveal().data()), &size, context.get());
  if (code >= 0) {
    volume_key.Shrink(size);
    return Unlocked{std::make_shared<SecretBytes>(std::move(volume_key)), code, 1, token.number};
  }
  const KeySlot* const adiantum = AdiantumSlotOf(header, token);
  if (adiantum != nullptr && IsCipherUnavailable(code)) return CipherUnavailable(header, *adiantum);
  return Fail(ExplainTokenFailure({token.number, -code, Complaint(code), pin != nullptr,
                                   lockout_before, LockoutOfThisMachine()}));
}

long KeyControl(int operation, unsigned long a, unsigned long b, unsigned long c) {
  return ::syscall(SYS_keyctl, operation, a, b, c, 0UL);
}

// "cryptsetup:<uuid>-d0" and the like, as /proc/keys shows them: number first, description last.
std::vector<long> KernelKeysOf(const std::string& luks_uuid) {
  std::vector<long> keys;
  std::ifstream file("/proc/keys");
  for (std::string line; std::getline(file, line);) {
    if (line.find("cryptsetup:" + luks_uuid) == std::string::npos) continue;
    keys.push_back(std::strtol(line.c_str(), nullptr, 16));
  }
  return keys;
}

}  // namespace

void CheckedHeader::Free::operator()(crypt_device* device) const { crypt_free(device); }

Result<CheckedHeader> CheckedHeader::Load(const Header& header, const std::string& data_device) {
  // Set for all devices of the process: by default messages go to standard output.
  crypt_set_log_callback(nullptr, RememberComplaint, nullptr);
  cryptsetup_complaint.clear();
  ASSIGN_OR_RETURN(UniqueFd file, MemoryFile(CheckedArea(header), HeaderAreaSize(header)));
  const std::string name = fmt::format("/proc/self/fd/{}", file.get());
  crypt_device* device = nullptr;
  const int made = data_device.empty()
                       ? crypt_init(&device, name.c_str())
                       : crypt_init_data_device(&device, name.c_str(), data_device.c_str());
  if (made < 0) {
    return RefuseDisk("activation-failed", fmt::format("cannot open disk {} with libcryptsetup: {}",
                                                       header.uuid, Complaint(made)));
  }
  CheckedHeader checked(std::move(file), device);
  // A private file in memory needs no lock against other programs, and there may be no
  // /run/cryptsetup.
  (void)crypt_metadata_locking(device, 0);
  const int loaded = crypt_load(device, CRYPT_LUKS2, nullptr);
  if (loaded < 0) {
    return RefuseDisk(
        "activation-failed",
        fmt::format("cannot load the LUKS2 header of disk {}: {}", header.uuid, Complaint(loaded)));
  }
  RETURN_IF_ERROR(CompareUnderstanding(device, header));
  return checked;
}

Status CheckedHeader::Activate(const std::string& name, const SecretBytes& volume_key) {
  cryptsetup_complaint.clear();
  const auto key = volume_key.Reveal();
  // PRIVATE: no udev rules, no links, no probing by others. No flag that touches the integrity
  // journal.
  const int code = crypt_activate_by_volume_key(device_.get(), name.c_str(),
                                                reinterpret_cast<const char*>(key.data()),
                                                key.size(), CRYPT_ACTIVATE_PRIVATE);
  if (code >= 0) return {};
  return RefuseDisk(
      "activation-failed",
      fmt::format("cannot create the decrypted device {}: {}; the kernel may lack dm-crypt, "
                  "dm-integrity or the cipher {}-{}",
                  name, Complaint(code), crypt_get_cipher(device_.get()),
                  crypt_get_cipher_mode(device_.get())));
}

Status CheckedHeader::Deactivate(const std::string& name) {
  cryptsetup_complaint.clear();
  const int code = crypt_deactivate_by_name(device_.get(), name.c_str(), 0);
  if (code >= 0 || code == -ENODEV) return {};
  return Fail(ErrorKind::kOther, "not-sealed",
              fmt::format("cannot close {}: {}", name, Complaint(code)),
              fmt::format("find the process that uses the device (`fuser -v {}`) and stop it, then "
                          "run `cryptsetup close {}`",
                          MappingPath(name), name));
}

Result<std::uint64_t> AvailableMemory() {
  std::ifstream file("/proc/meminfo");
  for (std::string word; file >> word;) {
    std::uint64_t kib = 0;
    if (word == "MemAvailable:" && file >> kib) return kib * kKiB;
  }
  return Fail(ErrorKind::kOther, "io",
              "cannot determine the available memory: /proc/meminfo has no MemAvailable line");
}

Result<Unlocked> UnlockKey(const Header& header, std::span<const secret::DiskKey> keys,
                           std::optional<std::uint64_t> available) {
  if (!available) {
    ASSIGN_OR_RETURN(available, AvailableMemory());
  }
  ASSIGN_OR_RETURN(const CheckedHeader checked, CheckedHeader::Load(header, {}));
  const auto slots = UsableKeySlots(header);
  Trouble trouble;
  int tried = 0;
  for (const secret::DiskKey& key : keys) {
    if (auto unlocked = TryKey(checked, slots, key, *available, tried, trouble)) {
      return *std::move(unlocked);
    }
  }
  if (trouble.too_large != nullptr) return NotEnoughMemory(header, *trouble.too_large, *available);
  if (trouble.without_cipher != nullptr) return CipherUnavailable(header, *trouble.without_cipher);
  if (trouble.failure.empty()) return WrongSecret(header, tried);
  return Fail(
      ErrorKind::kCannotUnlock, "unlock-failed",
      fmt::format("cannot unlock disk {}: {} ({} tried)", header.uuid, trouble.failure, tried),
      "try the secret on another Linux machine with `cryptsetup open --test-passphrase`; if that "
      "fails too, restore a backup of the LUKS2 header on a copy of the disk");
}

Result<Unlocked> UnlockWithToken(const Header& header, const SecretBytes* pin) {
  ASSIGN_OR_RETURN(const CheckedHeader checked, CheckedHeader::Load(header, {}));
  const auto slots = UsableKeySlots(header);
  std::optional<Error> failure;
  // Every token is tried: libcryptsetup's own iteration stops at the first failure.
  for (const Token& token : header.tokens) {
    if (token.type != kTpm2Token || slots.empty()) continue;
    cryptsetup_complaint.clear();
    auto unlocked = TryToken(checked, header, token, slots.front()->key_size, pin);
    if (unlocked) return unlocked;
    // A failure with a known cause, such as a wrong PIN, is the more useful one.
    if (!failure || unlocked.error().code != "token-failed") failure = std::move(unlocked).error();
  }
  if (failure) return Fail(*std::move(failure));
  return Fail(
      ErrorKind::kCannotUnlock, "no-token",
      fmt::format("cannot unlock disk {}: it has no LUKS2 token of type {}", header.uuid,
                  kTpm2Token),
      Offer("[pass the passphrase with <--passphrase-file>, or the key file with <--key-file>]"));
}

Status DropKernelKeys(const std::string& luks_uuid) {
  for (const long key : KernelKeysOf(luks_uuid)) {
    // Unlinked here, it is gone unless somebody else has linked it.
    (void)KeyControl(KEYCTL_UNLINK, static_cast<unsigned long>(key),
                     static_cast<unsigned long>(static_cast<long>(KEY_SPEC_THREAD_KEYRING)), 0);
    if (KeyControl(KEYCTL_DESCRIBE, static_cast<unsigned long>(key), 0, 0) < 0) continue;
    (void)KeyControl(KEYCTL_INVALIDATE, static_cast<unsigned long>(key), 0, 0);
  }
  // A worker of the kernel's collects the dropped keys, and wipes them, some time after the last link
  // is gone. It tells nobody, so its list has to be asked again.
  constexpr auto kPatience = std::chrono::seconds(20);
  std::vector<long> left;
  const auto are_gone = [&] { return (left = KernelKeysOf(luks_uuid)).empty(); };
  if (Await(std::chrono::steady_clock::now() + kPatience, are_gone)) return {};
  return Fail(
      ErrorKind::kOther, "not-sealed",
      fmt::format("cannot remove the volume key from the kernel keyring (key {:x})", left.front()),
      "close the disk in the other program that opened it, or power off the machine to erase the "
      "key");
}

}  // namespace rescue::disk
