#include "rescue/unlock/secret/tpm.h"

#include <fcntl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <tss2/tss2_rc.h>

#include <cstdlib>

#include "rescue/common/base/checksum.h"
#include "rescue/common/base/unique_fd.h"

namespace rescue::secret {
namespace {

TPM2B_PUBLIC StorageTemplate() {
  // The storage root key template of the TCG's provisioning guidance (v1.0, 7.5.1) for P-256.
  TPM2B_PUBLIC key{};
  key.publicArea.type = TPM2_ALG_ECC;
  key.publicArea.nameAlg = TPM2_ALG_SHA256;
  key.publicArea.objectAttributes = TPMA_OBJECT_RESTRICTED | TPMA_OBJECT_DECRYPT |
                                    TPMA_OBJECT_FIXEDTPM | TPMA_OBJECT_FIXEDPARENT |
                                    TPMA_OBJECT_SENSITIVEDATAORIGIN | TPMA_OBJECT_USERWITHAUTH |
                                    TPMA_OBJECT_NODA;
  TPMS_ECC_PARMS& ecc = key.publicArea.parameters.eccDetail;
  ecc.symmetric.algorithm = TPM2_ALG_AES;
  ecc.symmetric.keyBits.aes = 128;
  ecc.symmetric.mode.aes = TPM2_ALG_CFB;
  ecc.scheme.scheme = TPM2_ALG_NULL;
  ecc.curveID = TPM2_ECC_NIST_P256;
  ecc.kdf.scheme = TPM2_ALG_NULL;
  return key;
}

std::unexpected<Error> Absent(const std::string& path, int error) {
  if (error == EBUSY) {
    return Fail(
        ErrorKind::kCannotUnlock, "tpm-busy",
        fmt::format("cannot open the TPM {}: another program is using it", Printable(path)),
        "stop the program that is using the TPM, or use the TPM resource manager, /dev/tpmrm0");
  }
  return Fail(ErrorKind::kCannotUnlock, "tpm-absent",
              fmt::format("cannot open the TPM {}: {}", Printable(path), std::strerror(error)),
              "add a TPM 2.0 to the machine, or supply the secret without the TPM");
}

// Every response starts with it (TPM 2.0 Library, Part 1, 18.4): tag, size of all, response code.
struct ResponseHeader {
  ub16 tag;
  ub32 size;
  ub32 code;
};

}  // namespace

// How bytes reach a TPM: a descriptor that takes one command and gives one response, as the kernel's
// /dev/tpmrm0 and a software TPM's Unix socket do. Shaped as a TCTI, the lowest layer of tpm2-tss.
// Not Debian's TCTI libraries: their device one takes no socket, and their socket one wants a second
// socket beside it, for control.
struct Tpm::Wire {
  TSS2_TCTI_CONTEXT_COMMON_V1 common{};  // first: what the library sees
  UniqueFd fd;

  static TSS2_RC Transmit(TSS2_TCTI_CONTEXT* context, size_t size, const uint8_t* command) {
    const int fd = reinterpret_cast<Wire*>(context)->fd.get();
    // A software TPM that ended must be an error, not a signal.
    ssize_t put = ::send(fd, command, size, MSG_NOSIGNAL);
    if (put < 0 && errno == ENOTSOCK) put = ::write(fd, command, size);
    return put == static_cast<ssize_t>(size) ? TSS2_RC_SUCCESS : TSS2_TCTI_RC_IO_ERROR;
  }

  static TSS2_RC Receive(TSS2_TCTI_CONTEXT* context, size_t* size, uint8_t* response,
                         int32_t /*timeout*/) {
    if (response == nullptr) {  // how large may it be?
      *size = TPM2_MAX_RESPONSE_SIZE;
      return TSS2_RC_SUCCESS;
    }
    const auto into = std::as_writable_bytes(std::span(response, *size));
    // A socket may give it in pieces.
    for (std::size_t have = 0;;) {
      const auto header = ByteReader(into.first(have)).Read<ResponseHeader>();
      if (header && have >= header->size) {
        *size = have;
        return TSS2_RC_SUCCESS;
      }
      const ssize_t got =
          ::read(reinterpret_cast<Wire*>(context)->fd.get(), &response[have], *size - have);
      if (got < 0 && errno == EINTR) continue;
      if (got <= 0) return TSS2_TCTI_RC_IO_ERROR;
      have += static_cast<std::size_t>(got);
    }
  }
};

Result<Tpm> Tpm::Open(const std::string& path, ConnectSocket connect_socket) {
  // The library writes every failed command to standard error unless told not to; errors are ours
  // to show. What somebody set by hand stays.
  (void)::setenv("TSS2_LOG", "all+none", 0);
  Tpm tpm;
  tpm.wire_ = std::make_shared<Wire>();
  UniqueFd& fd = tpm.wire_->fd;
  fd = UniqueFd(::open(path.c_str(), O_RDWR | O_CLOEXEC));
  if (!fd && errno == ENXIO && connect_socket != nullptr) fd = connect_socket(path);
  struct stat status{};
  if (!fd || ::fstat(fd.get(), &status) != 0) return Absent(path, errno);
  if (!S_ISCHR(status.st_mode) && !S_ISSOCK(status.st_mode)) return Absent(path, ENODEV);
  tpm.wire_->common.version = 1;
  tpm.wire_->common.transmit = Wire::Transmit;
  tpm.wire_->common.receive = Wire::Receive;
  ESYS_CONTEXT* context = nullptr;
  const TSS2_RC code =
      Esys_Initialize(&context, reinterpret_cast<TSS2_TCTI_CONTEXT*>(tpm.wire_.get()), nullptr);
  if (code != TSS2_RC_SUCCESS) return FailTpm("connect to the TPM " + Printable(path), code);
  tpm.esys_.reset(context);
  return tpm;
}

Result<PcrValues> Tpm::ReadPcrs(const std::vector<unsigned>& numbers) const {
  PcrValues values;
  for (const unsigned number : numbers) {
    const TPML_PCR_SELECTION wanted = SelectPcrs({number});
    TPML_DIGEST* raw = nullptr;
    const TSS2_RC code = Esys_PCR_Read(esys(), ESYS_TR_NONE, ESYS_TR_NONE, ESYS_TR_NONE, &wanted,
                                       nullptr, nullptr, &raw);
    if (code != TSS2_RC_SUCCESS) return FailTpm("read PCRs", code);
    const EsysPtr<TPML_DIGEST> read(raw);
    if (read->count != 1 || read->digests[0].size != sizeof(PcrValue)) {
      return Fail(ErrorKind::kCannotUnlock, "tpm-no-sha256",
                  fmt::format("cannot read PCR {}: the TPM has no SHA-256 value for it", number),
                  "enable the TPM's SHA-256 PCR bank in the firmware settings");
    }
    std::memcpy(values[number].data(), read->digests[0].buffer, sizeof(PcrValue));
  }
  return values;
}

Result<LockoutState> Tpm::ReadLockout() const {
  TPMI_YES_NO more = 0;
  TPMS_CAPABILITY_DATA* raw = nullptr;
  const TSS2_RC code = Esys_GetCapability(
      esys(), ESYS_TR_NONE, ESYS_TR_NONE, ESYS_TR_NONE, TPM2_CAP_TPM_PROPERTIES, TPM2_PT_PERMANENT,
      TPM2_PT_LOCKOUT_RECOVERY - TPM2_PT_PERMANENT + 1, &more, &raw);
  if (code != TSS2_RC_SUCCESS) return FailTpm("read the TPM's lockout state", code);
  const EsysPtr<TPMS_CAPABILITY_DATA> data(raw);
  LockoutState state;
  const TPML_TAGGED_TPM_PROPERTY& list = data->data.tpmProperties;
  for (std::uint32_t i = 0; i < std::min<std::uint32_t>(list.count, TPM2_MAX_TPM_PROPERTIES); ++i) {
    const auto& property = list.tpmProperty[i];
    if (property.property == TPM2_PT_PERMANENT) {
      state.locked = (property.value & TPMA_PERMANENT_INLOCKOUT) != 0;
    } else if (property.property == TPM2_PT_LOCKOUT_COUNTER) {
      state.failed = property.value;
    } else if (property.property == TPM2_PT_MAX_AUTH_FAIL) {
      state.allowed = property.value;
    } else if (property.property == TPM2_PT_LOCKOUT_INTERVAL) {
      state.seconds_per_try = property.value;
    }
  }
  return state;
}

Status Tpm::Extend(unsigned pcr, std::string_view words) const {
  const Sha256Digest digest = Sha256(AsBytes(words));
  TPML_DIGEST_VALUES values{};
  values.count = 1;
  values.digests[0].hashAlg = TPM2_ALG_SHA256;
  std::memcpy(values.digests[0].digest.sha256, digest.data(), digest.size());
  const TSS2_RC code = Esys_PCR_Extend(esys(), ESYS_TR_PCR0 + pcr, ESYS_TR_PASSWORD, ESYS_TR_NONE,
                                       ESYS_TR_NONE, &values);
  if (code != TSS2_RC_SUCCESS) return FailTpm(fmt::format("extend PCR {}", pcr), code);
  return {};
}

Result<std::vector<TPM2_HANDLE>> Tpm::Handles(TPM2_HANDLE first) const {
  TPMI_YES_NO more = 0;
  TPMS_CAPABILITY_DATA* raw = nullptr;
  const TSS2_RC code =
      Esys_GetCapability(esys(), ESYS_TR_NONE, ESYS_TR_NONE, ESYS_TR_NONE, TPM2_CAP_HANDLES, first,
                         TPM2_MAX_CAP_HANDLES, &more, &raw);
  if (code != TSS2_RC_SUCCESS) return FailTpm("list the TPM's handles", code);
  const EsysPtr<TPMS_CAPABILITY_DATA> data(raw);
  const TPML_HANDLE& list = data->data.handles;
  const auto count = std::min<std::uint32_t>(list.count, TPM2_MAX_CAP_HANDLES);
  return std::vector<TPM2_HANDLE>(list.handle, list.handle + count);
}

Result<TpmHandle> CreateStorageKey(const Tpm& tpm, ESYS_TR hierarchy) {
  const TPM2B_SENSITIVE_CREATE no_secret{};
  const TPM2B_PUBLIC key_template = StorageTemplate();
  const TPM2B_DATA outside{};
  const TPML_PCR_SELECTION no_pcrs{};
  ESYS_TR key = ESYS_TR_NONE;
  const TSS2_RC code = Esys_CreatePrimary(tpm.esys(), hierarchy, ESYS_TR_PASSWORD, ESYS_TR_NONE,
                                          ESYS_TR_NONE, &no_secret, &key_template, &outside,
                                          &no_pcrs, &key, nullptr, nullptr, nullptr, nullptr);
  const TSS2_RC bare = BareCode(code);
  if (bare == TPM2_RC_BAD_AUTH || bare == TPM2_RC_AUTH_FAIL) {
    return Fail(ErrorKind::kCannotUnlock, "tpm-hierarchy-password",
                "cannot create the TPM's storage key: the TPM has an owner password",
                "remove the owner password (`tpm2_changeauth -c owner`), or supply the secret "
                "without the TPM");
  }
  if (code != TSS2_RC_SUCCESS) return FailTpm("create the TPM's storage key", code);
  return TpmHandle(tpm.esys(), key);
}

Result<TpmName> NameOf(const Tpm& tpm, ESYS_TR object) {
  TPM2B_NAME* raw = nullptr;
  const TSS2_RC code = Esys_TR_GetName(tpm.esys(), object, &raw);
  if (code != TSS2_RC_SUCCESS) return FailTpm("get the name of a TPM object", code);
  const EsysPtr<TPM2B_NAME> name(raw);
  TpmName copy{};
  if (name->size != copy.size())
    return FailTpm("get the name of a TPM object", TSS2_ESYS_RC_BAD_SIZE);
  std::memcpy(copy.data(), name->name, copy.size());
  return copy;
}

Result<TpmHandle> StartSession(const Tpm& tpm, ESYS_TR salt_key, TPM2_SE type) {
  TPMT_SYM_DEF cipher{};
  cipher.algorithm = TPM2_ALG_AES;
  cipher.keyBits.aes = 128;
  cipher.mode.aes = TPM2_ALG_CFB;
  ESYS_TR raw = ESYS_TR_NONE;
  TSS2_RC code =
      Esys_StartAuthSession(tpm.esys(), salt_key, ESYS_TR_NONE, ESYS_TR_NONE, ESYS_TR_NONE,
                            ESYS_TR_NONE, nullptr, type, &cipher, TPM2_ALG_SHA256, &raw);
  if (code != TSS2_RC_SUCCESS) return FailTpm("start an encrypted session with the TPM", code);
  TpmHandle session(tpm.esys(), raw);
  constexpr TPMA_SESSION kFlags =
      TPMA_SESSION_CONTINUESESSION | TPMA_SESSION_DECRYPT | TPMA_SESSION_ENCRYPT;
  code = Esys_TRSess_SetAttributes(tpm.esys(), raw, kFlags, 0xff);
  if (code != TSS2_RC_SUCCESS) return FailTpm("start an encrypted session with the TPM", code);
  return session;
}

TPML_PCR_SELECTION SelectPcrs(const std::vector<unsigned>& numbers) {
  TPML_PCR_SELECTION selection{};
  selection.count = 1;
  selection.pcrSelections[0].hash = TPM2_ALG_SHA256;
  selection.pcrSelections[0].sizeofSelect = 3;
  for (const unsigned number : numbers) {
    if (number >= 24) continue;
    auto& byte = selection.pcrSelections[0].pcrSelect[number / 8];
    byte = static_cast<BYTE>(byte | (1U << (number % 8)));
  }
  return selection;
}

TSS2_RC BareCode(TSS2_RC code) {
  const TSS2_RC layer = code & TSS2_RC_LAYER_MASK;
  if (layer != TSS2_TPM_RC_LAYER && layer != TSS2_RESMGR_TPM_RC_LAYER) return 0;
  const TSS2_RC bare = code & 0xfff;
  // Format one carries a number in bits 8 to 11 and what it counts in bit 6 (Part 2, 6.6.2).
  return (bare & TPM2_RC_FMT1) != 0 ? bare & 0xbf : bare;
}

std::unexpected<Error> FailTpm(std::string_view operation, TSS2_RC code) {
  return Fail(ErrorKind::kCannotUnlock, "tpm-error",
              fmt::format("cannot {}: {} (0x{:x})", operation, Tss2_RC_Decode(code), code),
              "supply the secret without the TPM, or try again after a power cycle");
}

}  // namespace rescue::secret
