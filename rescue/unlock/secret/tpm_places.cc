#include "rescue/unlock/secret/tpm_places.h"

#include <fcntl.h>
#include <sys/stat.h>

#include "rescue/common/base/mount.h"
#include "rescue/common/base/rescue_image.h"
#include "rescue/common/base/signals_wait.h"
#include "rescue/common/base/text_encoding.h"
#include "rescue/common/base/unique_fd.h"
#include "rescue/common/base/whole_file.h"

namespace rescue::secret {
namespace {

constexpr std::string_view kBegin = "-----BEGIN ETCD-RESCUE TPM SECRET-----";
constexpr std::string_view kEnd = "-----END ETCD-RESCUE TPM SECRET-----";
constexpr std::size_t kLine = 64;
// A blob as text is a third longer, with line breaks of two bytes.
constexpr std::size_t kMaxBlobText = 2 * kMaxBlob;

// systemd-stub(7): 4 bytes of attributes, then UTF-16 text.
constexpr const char* kVariable =
    "/sys/firmware/efi/efivars/LoaderDevicePartUUID-4a67b082-0a4c-41cf-b6c7-440b29bb8c4f";
constexpr const char* kSecureBoot =
    "/sys/firmware/efi/efivars/SecureBoot-8be4df61-93ca-11d2-aa0d-00e098032b8c";
// The BIOS loader's replacement for that variable (image/lib/bios.sh).
constexpr const char* kBootPartitionOption = "etcd-rescue.boot-partition";
constexpr std::size_t kAttributes = 4;
constexpr std::size_t kUuidLength = 36;

std::unexpected<Error> FailEsp(std::string_view what, int error) {
  if (error == EROFS || error == EACCES) {
    return Fail(ErrorKind::kRefused, "read-only",
                fmt::format("cannot {} the EFI system partition: the boot disk is read-only", what),
                Offer("attach the boot disk read-write[, or store the sealed secret elsewhere "
                      "(<--to> nv or <--to> console)]"));
  }
  return Fail(ErrorKind::kOther, "esp",
              fmt::format("cannot {} the EFI system partition: {}", what, std::strerror(error)));
}

// The partition, mounted for this process alone: it is unmounted when the descriptor is closed,
// whatever ends the process. Paths in it begin with PathIn.
Result<UniqueFd> MountEsp(const std::string& device, bool writable) {
  if (kIsOneFile) return NeedsFullProgram("mount the EFI system partition");
  auto esp = MountDetached(
      {device, "vfat",
       fmt::format("{},nosuid,nodev,noexec,nosymfollow,umask=0077", writable ? "rw" : "ro")});
  if (!esp) return FailEsp("mount", esp.error());
  return *std::move(esp);
}

std::string PathIn(const UniqueFd& esp, std::string_view name) {
  return fmt::format("/proc/self/fd/{}/{}", esp.get(), name);
}

// Empty when there is none.
Bytes ReadVariable(const char* path) {
  const auto content = ReadSmallFile(path, 256);
  return content && *content ? **content : Bytes();
}

// Returns the text of the stub's variable, or "" if there is none.
std::string PartitionNamedByStub() {
  const Bytes content = ReadVariable(kVariable);
  const auto uuid = Slice(content, kAttributes, 2 * kUuidLength);
  return uuid ? PlainText(AsText(*uuid)) : "";
}

// Every TPM takes and gives so much at a time.
constexpr std::size_t kPiece = 512;

// The library's own number of an index, until the conversation ends.
Result<std::optional<ESYS_TR>> Find(const Tpm& tpm, TPM2_HANDLE index) {
  ASSIGN_OR_RETURN(const auto handles, tpm.Handles(index));
  if (!compat::Contains(handles, index)) return std::nullopt;
  ESYS_TR handle = ESYS_TR_NONE;
  const TSS2_RC code =
      Esys_TR_FromTPMPublic(tpm.esys(), index, ESYS_TR_NONE, ESYS_TR_NONE, ESYS_TR_NONE, &handle);
  if (code != TSS2_RC_SUCCESS) return FailTpm("open the TPM's NV index", code);
  return std::optional(handle);
}

std::unexpected<Error> FailOwner(std::string_view operation, TSS2_RC code) {
  switch (BareCode(code)) {
    case TPM2_RC_BAD_AUTH:
    case TPM2_RC_AUTH_FAIL:
      return Fail(ErrorKind::kCannotUnlock, "tpm-hierarchy-password",
                  fmt::format("cannot {}: the TPM has an owner password", operation),
                  "remove the owner password (`tpm2_changeauth -c owner`), or store the sealed "
                  "secret in a file");
    case TPM2_RC_NV_SPACE:
      return Fail(
          ErrorKind::kRefused, "tpm-nv-full",
          fmt::format("cannot {}: the TPM's NV storage is full", operation),
          "store the sealed secret in a file, or remove an unused NV index (tpm2_nvundefine)");
    default:
      return FailTpm(operation, code);
  }
}

std::string Named(std::string_view operation, TPM2_HANDLE index) {
  return fmt::format("{} the TPM's NV index 0x{:08x}", operation, index);
}

Status Undefine(const Tpm& tpm, ESYS_TR handle, TPM2_HANDLE index) {
  const TSS2_RC code = Esys_NV_UndefineSpace(tpm.esys(), ESYS_TR_RH_OWNER, handle, ESYS_TR_PASSWORD,
                                             ESYS_TR_NONE, ESYS_TR_NONE);
  if (code != TSS2_RC_SUCCESS) return FailOwner(Named("remove", index), code);
  return {};
}

Result<ESYS_TR> Define(const Tpm& tpm, TPM2_HANDLE index, std::size_t size) {
  TPM2B_NV_PUBLIC area{};
  area.nvPublic.nvIndex = index;
  area.nvPublic.nameAlg = TPM2_ALG_SHA256;
  area.nvPublic.attributes =
      TPMA_NV_OWNERWRITE | TPMA_NV_OWNERREAD | TPMA_NV_AUTHREAD | TPMA_NV_NO_DA;
  area.nvPublic.dataSize = static_cast<UINT16>(size);
  const TPM2B_AUTH no_password{};
  ESYS_TR handle = ESYS_TR_NONE;
  const TSS2_RC code =
      Esys_NV_DefineSpace(tpm.esys(), ESYS_TR_RH_OWNER, ESYS_TR_PASSWORD, ESYS_TR_NONE,
                          ESYS_TR_NONE, &no_password, &area, &handle);
  if (code != TSS2_RC_SUCCESS) return FailOwner(Named("create", index), code);
  return handle;
}

}  // namespace

std::string ArmorBlob(ByteView blob) {
  std::string text = std::string(kBegin) + "\n";
  const std::string digits = ToBase64(blob);
  for (std::size_t at = 0; at < digits.size(); at += kLine) text += digits.substr(at, kLine) + "\n";
  return text + std::string(kEnd) + "\n";
}

Bytes UnarmorBlob(ByteView bytes) {
  const std::string_view text = AsText(bytes);
  const std::size_t begin = text.find(kBegin);
  const std::size_t end = text.find(kEnd);
  if (begin == std::string_view::npos || end == std::string_view::npos || end < begin) {
    return ToBytes(bytes);
  }
  std::string digits(text.substr(begin + kBegin.size(), end - begin - kBegin.size()));
  std::erase_if(digits, [](char c) { return std::strchr(" \t\r\n", c) != nullptr; });
  auto blob = ParseBase64(digits);
  return blob ? *std::move(blob) : ToBytes(bytes);
}

Result<FoundBlob> FindBlob(const Tpm& tpm, const std::string& file,
                           const std::string& credentials) {
  std::string looked;
  if (!file.empty() || !credentials.empty()) {
    const std::string path = file.empty() ? credentials + "/" + kBlobCredential : file;
    ASSIGN_OR_RETURN(const auto content, ReadSmallFile(path, kMaxBlobText));
    const std::string place =
        file.empty() ? std::string("the credential ") + kBlobCredential : "the file " + file;
    if (content) return FoundBlob{place, UnarmorBlob(*content)};
    looked = place;
  }
  if (file.empty()) {
    const std::string on_esp = std::string(kBlobOnEsp) + " on the ESP";
    const std::string in_nv = fmt::format("the TPM's NV index 0x{:08x}", kBlobIndex);
    const auto esp = FindEsp();
    if (esp) {
      ASSIGN_OR_RETURN(const auto content, ReadFromEsp(*esp, kBlobOnEsp, kMaxBlobText));
      if (content) return FoundBlob{on_esp, UnarmorBlob(*content)};
    }
    ASSIGN_OR_RETURN(const auto content, ReadFromNv(tpm));
    if (content) return FoundBlob{in_nv, UnarmorBlob(*content)};
    looked += fmt::format("{}{}, {}", looked.empty() ? "" : ", ",
                          esp ? on_esp : "the ESP (not found)", in_nv);
  }
  return Fail(ErrorKind::kCannotUnlock, "no-tpm-blob",
              fmt::format("no sealed secret was found; searched {}", Printable(looked, 300)),
              "seal a secret first (seal-secret), or supply the secret without the TPM");
}

std::optional<std::string> FindEsp() {
  const std::string named = PartitionNamedByStub();
  const auto uuid = ParseUuid(named.empty() ? host::AskedAtBoot(kBootPartitionOption) : named);
  if (!uuid) return std::nullopt;
  std::string device = "/dev/disk/by-partuuid/" + *uuid;
  if (::access(device.c_str(), F_OK) != 0) return std::nullopt;
  return device;
}

bool SecureBootIsOn() {
  const Bytes content = ReadVariable(kSecureBoot);
  return content.size() == kAttributes + 1 && content.back() == std::byte{1};
}

Result<std::optional<Bytes>> ReadFromEsp(const std::string& device, const char* name,
                                         std::size_t limit) {
  ASSIGN_OR_RETURN(const UniqueFd esp, MountEsp(device, /*writable=*/false));
  auto content = ReadSmallFile(PathIn(esp, name), limit);
  if (content) return content;
  return Fail(ErrorKind::kOther, "esp",
              "cannot read the EFI system partition: " + content.error().message);
}

Status WriteToEsp(const std::string& device, ByteView content, bool replace) {
  const SignalsWait until_written;
  ASSIGN_OR_RETURN(const UniqueFd esp, MountEsp(device, /*writable=*/true));
  const std::string path = PathIn(esp, kBlobOnEsp);
  const bool exists = ::access(path.c_str(), F_OK) == 0;
  if (!exists && errno != ENOENT) return FailEsp("write to", errno);
  if (exists && !replace) {
    return Fail(
        ErrorKind::kRefused, "exists",
        fmt::format("cannot write {} on the EFI system partition: the file already exists",
                    kBlobOnEsp),
        Offer("[to overwrite the file, add <--replace> (in a job file: \"replace\": true)]"));
  }
  const std::string folder = ParentPath(path);
  if (::mkdir(folder.c_str(), 0700) != 0 && errno != EEXIST) return FailEsp("write to", errno);
  // A boot in between finds the old file or the new one.
  if (const Status written = WriteWhole(path, content, /*replace=*/true); !written) {
    return Fail(ErrorKind::kOther, "esp",
                "cannot write to the EFI system partition: " + written.error().message);
  }
  const UniqueFd open(::open(folder.c_str(), O_RDONLY | O_CLOEXEC));
  if (!open || ::syncfs(open.get()) != 0) return FailEsp("write to", errno);
  return {};
}

Status StoreInNv(const Tpm& tpm, ByteView blob, bool replace, TPM2_HANDLE index) {
  ASSIGN_OR_RETURN(const auto old, Find(tpm, index));
  if (old && !replace) {
    return Fail(ErrorKind::kRefused, "tpm-nv-exists",
                "cannot " + Named("create", index) + ": it already exists",
                Offer("[overwrite it with <--replace>]"));
  }
  if (old) RETURN_IF_ERROR(Undefine(tpm, *old, index));
  ASSIGN_OR_RETURN(const ESYS_TR handle, Define(tpm, index, blob.size()));
  for (std::size_t offset = 0; offset < blob.size(); offset += kPiece) {
    const ByteView piece = blob.subspan(offset, std::min(kPiece, blob.size() - offset));
    TPM2B_MAX_NV_BUFFER buffer{};
    buffer.size = static_cast<UINT16>(piece.size());
    std::memcpy(buffer.buffer, piece.data(), piece.size());
    const TSS2_RC code =
        Esys_NV_Write(tpm.esys(), ESYS_TR_RH_OWNER, handle, ESYS_TR_PASSWORD, ESYS_TR_NONE,
                      ESYS_TR_NONE, &buffer, static_cast<UINT16>(offset));
    if (code != TSS2_RC_SUCCESS) {
      // Half a blob helps nobody.
      (void)Undefine(tpm, handle, index);
      return FailOwner(Named("write", index), code);
    }
  }
  return {};
}

Result<std::optional<Bytes>> ReadFromNv(const Tpm& tpm, TPM2_HANDLE index) {
  ASSIGN_OR_RETURN(const auto handle, Find(tpm, index));
  if (!handle) return std::nullopt;
  TPM2B_NV_PUBLIC* area_raw = nullptr;
  TSS2_RC code = Esys_NV_ReadPublic(tpm.esys(), *handle, ESYS_TR_NONE, ESYS_TR_NONE, ESYS_TR_NONE,
                                    &area_raw, nullptr);
  if (code != TSS2_RC_SUCCESS) return FailTpm(Named("inspect", index), code);
  const EsysPtr<TPM2B_NV_PUBLIC> area(area_raw);
  const std::size_t size = std::min<std::size_t>(area->nvPublic.dataSize, kMaxBlob);
  Bytes blob;
  while (blob.size() < size) {
    TPM2B_MAX_NV_BUFFER* raw = nullptr;
    code = Esys_NV_Read(tpm.esys(), *handle, *handle, ESYS_TR_PASSWORD, ESYS_TR_NONE, ESYS_TR_NONE,
                        static_cast<UINT16>(std::min(kPiece, size - blob.size())),
                        static_cast<UINT16>(blob.size()), &raw);
    if (code != TSS2_RC_SUCCESS) return FailTpm(Named("read", index), code);
    const EsysPtr<TPM2B_MAX_NV_BUFFER> piece(raw);
    if (piece->size == 0) break;
    Append(blob, std::as_bytes(std::span(piece->buffer, piece->size)));
  }
  return blob;
}

Status RemoveFromNv(const Tpm& tpm, TPM2_HANDLE index) {
  ASSIGN_OR_RETURN(const auto handle, Find(tpm, index));
  if (!handle) {
    return Fail(ErrorKind::kUsage, "not-found",
                "cannot " + Named("remove", index) + ": it does not exist");
  }
  return Undefine(tpm, *handle, index);
}

}  // namespace rescue::secret
