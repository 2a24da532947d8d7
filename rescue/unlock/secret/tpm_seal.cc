#include "rescue/unlock/secret/tpm_seal.h"

#include <tss2/tss2_mu.h>

#include <new>

namespace rescue::secret {
namespace {

constexpr std::size_t kMaxPin = 256;
// PCRs may be extended while we work; then everything is done again.
constexpr int kPcrRaces = 3;

// A library's struct, in secret memory.
template <typename T>
class InSecretMemory {
 public:
  InSecretMemory() : memory_(sizeof(T)), value_(new(memory_.Reveal().data()) T{}) {}
  T* get() { return value_; }
  T* operator->() { return value_; }

 private:
  SecretBytes memory_;
  T* value_;
};

// The password that a PIN stands for: its SHA-256, because a TPM takes at most 32 bytes, without
// zeros at the end, because a TPM drops those.
void SetPassword(ByteView pin, TPM2B_AUTH& password) {
  PolicyDigest digest = Sha256Of({pin});
  std::size_t size = digest.size();
  while (size > 0 && digest[size - 1] == std::byte{0}) --size;
  password.size = static_cast<UINT16>(size);
  std::memcpy(password.buffer, digest.data(), size);
  Wipe(digest);
}

TPM2B_DIGEST ToTpm(const PolicyDigest& digest) {
  TPM2B_DIGEST copy{};
  copy.size = static_cast<UINT16>(digest.size());
  std::memcpy(copy.buffer, digest.data(), digest.size());
  return copy;
}

TPM2B_PUBLIC SealTemplate(const PolicyDigest& policy, bool pin) {
  TPM2B_PUBLIC object{};
  object.publicArea.type = TPM2_ALG_KEYEDHASH;
  object.publicArea.nameAlg = TPM2_ALG_SHA256;
  // No USERWITHAUTH: the policy is the only way. Guessing protection is for PINs; without one it
  // would only let strangers lock the secret.
  object.publicArea.objectAttributes =
      TPMA_OBJECT_FIXEDTPM | TPMA_OBJECT_FIXEDPARENT | (pin ? 0 : TPMA_OBJECT_NODA);
  object.publicArea.authPolicy = ToTpm(policy);
  object.publicArea.parameters.keyedHashDetail.scheme.scheme = TPM2_ALG_NULL;
  return object;
}

template <typename T, typename MarshalFunction>
Result<Bytes> Marshalled(MarshalFunction marshal, const T& value) {
  Bytes wire(sizeof(T));
  std::size_t size = 0;
  const TSS2_RC code = marshal(&value, reinterpret_cast<uint8_t*>(wire.data()), wire.size(), &size);
  if (code != TSS2_RC_SUCCESS) return FailTpm("encode the sealed object", code);
  wire.resize(size);
  return wire;
}

template <typename T, typename UnmarshalFunction>
bool Unmarshalled(UnmarshalFunction unmarshal, const Bytes& wire, T& value) {
  // Both types start with the size of the rest, which the library does not look at.
  ByteReader reader(wire);
  const auto size = reader.Read<ub16>();
  if (!size || *size != reader.left()) return false;
  std::size_t used = 0;
  const TSS2_RC code =
      unmarshal(reinterpret_cast<const uint8_t*>(wire.data()), wire.size(), &used, &value);
  return code == TSS2_RC_SUCCESS && used == wire.size();
}

// Who this TPM is: a key that derives from the endorsement seed, which clearing does not change.
// Nothing when the endorsement hierarchy is closed to us; it only serves a message.
std::optional<TpmName> IdentityOf(const Tpm& tpm) {
  const auto key = CreateStorageKey(tpm, ESYS_TR_RH_ENDORSEMENT);
  if (!key) return std::nullopt;
  const auto name = NameOf(tpm, key->get());
  return name ? std::optional(*name) : std::nullopt;
}

std::vector<unsigned> NumbersOf(const PcrValues& values) {
  std::vector<unsigned> numbers;
  for (const auto& [number, value] : values) numbers.push_back(number);
  return numbers;
}

// ---- diagnosis: everything that can be seen before the TPM is asked to unseal ----

std::unexpected<Error> Refused(std::string_view code, const std::string& message,
                               const Prose& hint) {
  return Fail(ErrorKind::kCannotUnlock, code, "cannot unseal the secret: " + message, hint);
}

Status CheckTpm(const Tpm& tpm, ESYS_TR storage_key, const SealedBlob& blob) {
  ASSIGN_OR_RETURN(const TpmName name, NameOf(tpm, storage_key));
  if (name == blob.storage_key) return {};
  const auto identity = blob.identity ? IdentityOf(tpm) : std::nullopt;
  if (identity && identity == blob.identity) {
    return Refused("tpm-cleared", "this TPM was cleared after the secret was sealed to it",
                   "supply the secret yourself, then seal it again; the old sealed secret is lost");
  }
  if (identity) {
    return Refused(
        "tpm-other", "the secret was sealed to the TPM of another machine",
        "use the secret on the machine where it was sealed, or seal it again on this machine");
  }
  return Refused("tpm-other",
                 "the secret was sealed to another TPM, or this TPM was cleared after sealing",
                 "supply the secret yourself, then seal it to this TPM");
}

std::string_view Meaning(unsigned pcr) {
  switch (pcr) {
    case kPcrSecureBoot:
      return "Secure Boot state and keys";
    case kPcrKernelConfig:
      return "boot inputs from outside the rescue image: the kernel command line from SMBIOS, and "
             "credentials and add-ons on the ESP";
    default:
      return "measured at boot";
  }
}

Status CheckLiteralPcrs(const PcrValues& now, const PcrValues& sealed) {
  std::string code;
  std::string words;
  for (const auto& [number, value] : sealed) {
    const PcrValue& is = now.at(number);
    if (is == value) continue;
    if (code.empty()) code = fmt::format("tpm-pcr-{}", number);
    words +=
        fmt::format("{}PCR {} ({}) is {}, but the secret was sealed for {}",
                    words.empty() ? "" : "; ", number, Meaning(number), ToHex(is), ToHex(value));
  }
  if (code.empty()) return {};
  return Refused(code, words,
                 "boot the rescue image with the settings that were used when the secret was "
                 "sealed, without extra kernel arguments, credentials or add-ons");
}

Status CheckImageKey(const ImageKey& key, const SealedBlob& blob) {
  if (key.fingerprint == blob.signer) return {};
  return Refused(
      "tpm-other-image",
      fmt::format("the running image is signed with key {}, but the secret was sealed for key {}",
                  ToHex(key.fingerprint), ToHex(blob.signer)),
      "boot a rescue image that is signed with the key that the secret was sealed for");
}

// The signature that allows PCR 11 as it is now.
Result<PcrSignature> FindSignature(const std::vector<PcrSignature>& signatures,
                                   const SealedBlob& blob, const PcrValue& now) {
  const PolicyDigest wanted = PcrPolicy({{kPcrImage, now}});
  std::size_t of_signer = 0;
  for (const PcrSignature& one : signatures) {
    if (one.signer != blob.signer) continue;
    if (one.policy == wanted) return one;
    ++of_signer;
  }
  return Refused(
      "tpm-pcr-11",
      fmt::format(
          "PCR 11 (the image and its boot phase) is {}, which matches none of the image's {}{}",
          ToHex(now), Plural(of_signer, "# signature", "# signatures"),
          blob.image ? "; it was " + ToHex(*blob.image) + " when the secret was sealed"
                     : std::string()),
      "reboot the unmodified image: the secret can be unsealed only once per boot, and another "
      "program may have extended PCR 11");
}

std::string ForgetText(const LockoutState& state) {
  return fmt::format("wait before you try again: the TPM allows one more attempt every {} s",
                     state.seconds_per_try);
}

std::unexpected<Error> Locked(const LockoutState& state) {
  return Refused("tpm-lockout",
                 fmt::format("the TPM is locked after {}",
                             Plural(state.failed, "# wrong PIN", "# wrong PINs")),
                 ForgetText(state));
}

Status CheckLockout(const LockoutState& state, bool spend_last_try) {
  if (state.locked || state.tries_left() == 0) return Locked(state);
  if (state.tries_left() > 1 || spend_last_try) return {};
  return Refused(
      "tpm-last-try",
      fmt::format("one more wrong PIN will lock the TPM ({} of {} used)", state.failed,
                  Plural(state.allowed, "# attempt", "# attempts")),
      ForgetText(state) + Offer("[; or use the last attempt now with <--spend-last-try>]"));
}

// ---- the TPM's part ----

// PolicyAuthorize: the state of PCR 11 in `session` is one that the image's key has signed.
Status AuthorizeImage(const Tpm& tpm, ESYS_TR session, const ImageKey& key,
                      const PcrSignature& signature) {
  const TPM2B_PUBLIC area = PublicArea(key);
  ESYS_TR loaded = ESYS_TR_NONE;
  TSS2_RC code = Esys_LoadExternal(tpm.esys(), ESYS_TR_NONE, ESYS_TR_NONE, ESYS_TR_NONE, nullptr,
                                   &area, ESYS_TR_RH_OWNER, &loaded);
  if (code != TSS2_RC_SUCCESS) return FailTpm("load the image's key", code);
  const TpmHandle handle(tpm.esys(), loaded);
  TPMT_SIGNATURE wire{};
  wire.sigAlg = TPM2_ALG_RSASSA;
  wire.signature.rsassa.hash = TPM2_ALG_SHA256;
  wire.signature.rsassa.sig.size = static_cast<UINT16>(signature.signature.size());
  std::memcpy(wire.signature.rsassa.sig.buffer, signature.signature.data(),
              signature.signature.size());
  const TPM2B_DIGEST signed_digest = ToTpm(Sha256Of({signature.policy}));
  TPMT_TK_VERIFIED* ticket_raw = nullptr;
  code = Esys_VerifySignature(tpm.esys(), loaded, ESYS_TR_NONE, ESYS_TR_NONE, ESYS_TR_NONE,
                              &signed_digest, &wire, &ticket_raw);
  if (code != TSS2_RC_SUCCESS) {
    return Refused("tpm-signature", "the image's signature for PCR 11 is invalid",
                   "boot an unmodified image");
  }
  const EsysPtr<TPMT_TK_VERIFIED> ticket(ticket_raw);
  ASSIGN_OR_RETURN(const TpmName name, NameOf(key));
  TPM2B_NAME signer{};
  signer.size = static_cast<UINT16>(name.size());
  std::memcpy(signer.name, name.data(), name.size());
  const TPM2B_DIGEST approved = ToTpm(signature.policy);
  const TPM2B_NONCE no_reference{};
  code = Esys_PolicyAuthorize(tpm.esys(), session, ESYS_TR_NONE, ESYS_TR_NONE, ESYS_TR_NONE,
                              &approved, &no_reference, &signer, ticket.get());
  if (code != TSS2_RC_SUCCESS)
    return FailTpm("apply the image's signature to the TPM policy", code);
  return {};
}

Status UsePcrs(const Tpm& tpm, ESYS_TR session, const std::vector<unsigned>& numbers) {
  const TPM2B_DIGEST as_they_are{};
  const TPML_PCR_SELECTION selection = SelectPcrs(numbers);
  const TSS2_RC code = Esys_PolicyPCR(tpm.esys(), session, ESYS_TR_NONE, ESYS_TR_NONE, ESYS_TR_NONE,
                                      &as_they_are, &selection);
  if (code != TSS2_RC_SUCCESS) return FailTpm("apply the PCRs to the TPM policy", code);
  return {};
}

// TSS2_RC_SUCCESS, or the TPM's answer to the last step.
Result<TSS2_RC> UnsealOnce(const Tpm& tpm, ESYS_TR storage_key, ESYS_TR object,
                           const SealedBlob& blob, const ImageKey& key,
                           const PcrSignature& signature, EsysPtr<TPM2B_SENSITIVE_DATA>& data) {
  ASSIGN_OR_RETURN(const TpmHandle session, StartSession(tpm, storage_key, TPM2_SE_POLICY));
  RETURN_IF_ERROR(UsePcrs(tpm, session.get(), {kPcrImage}));
  RETURN_IF_ERROR(AuthorizeImage(tpm, session.get(), key, signature));
  RETURN_IF_ERROR(UsePcrs(tpm, session.get(), NumbersOf(blob.literal)));
  if (blob.pin) {
    const TSS2_RC code =
        Esys_PolicyAuthValue(tpm.esys(), session.get(), ESYS_TR_NONE, ESYS_TR_NONE, ESYS_TR_NONE);
    if (code != TSS2_RC_SUCCESS) return FailTpm("apply the PIN to the TPM policy", code);
  }
  TPM2B_SENSITIVE_DATA* raw = nullptr;
  const TSS2_RC code =
      Esys_Unseal(tpm.esys(), object, session.get(), ESYS_TR_NONE, ESYS_TR_NONE, &raw);
  data.reset(raw);
  return code;
}

std::unexpected<Error> WrongPin(const Tpm& tpm) {
  ASSIGN_OR_RETURN(const LockoutState state, tpm.ReadLockout());
  return Refused("tpm-wrong-pin",
                 fmt::format("the PIN is wrong; {} of {} {} left before the TPM locks",
                             state.tries_left(), Plural(state.allowed, "# attempt", "# attempts"),
                             Plural(state.tries_left(), "is", "are")),
                 state.tries_left() == 0 ? ForgetText(state) : "check the PIN, and try again");
}

// What a refusal of TPM2_Unseal means after all that was checked before.
std::unexpected<Error> ExplainUnseal(const Tpm& tpm, TSS2_RC code) {
  switch (BareCode(code)) {
    case TPM2_RC_AUTH_FAIL:
    case TPM2_RC_BAD_AUTH:
      return WrongPin(tpm);
    case TPM2_RC_LOCKOUT: {
      ASSIGN_OR_RETURN(const LockoutState state, tpm.ReadLockout());
      return Locked(state);
    }
    case TPM2_RC_POLICY_FAIL:
    case TPM2_RC_POLICY:
      return Refused("bad-tpm-blob",
                     "the sealed data has been modified and no longer matches its TPM policy",
                     kSealAgain);
    default:
      return FailTpm("unseal the secret", code);
  }
}

Result<TpmHandle> LoadObject(const Tpm& tpm, ESYS_TR storage_key, const SealedBlob& blob) {
  TPM2B_PUBLIC public_area{};
  TPM2B_PRIVATE private_area{};
  const auto changed = [] {
    return Refused("bad-tpm-blob", "the sealed data has been modified since the TPM created it",
                   kSealAgain);
  };
  if (!Unmarshalled(Tss2_MU_TPM2B_PUBLIC_Unmarshal, blob.public_area, public_area) ||
      !Unmarshalled(Tss2_MU_TPM2B_PRIVATE_Unmarshal, blob.private_area, private_area)) {
    return changed();
  }
  ESYS_TR object = ESYS_TR_NONE;
  const TSS2_RC code = Esys_Load(tpm.esys(), storage_key, ESYS_TR_PASSWORD, ESYS_TR_NONE,
                                 ESYS_TR_NONE, &private_area, &public_area, &object);
  // What the TPM's memory or transport cannot do is no tampering.
  if (code != TSS2_RC_SUCCESS && (BareCode(code) & TPM2_RC_FMT1) != 0) return changed();
  if (code != TSS2_RC_SUCCESS) return FailTpm("load the sealed object", code);
  return TpmHandle(tpm.esys(), object);
}

Status SetPin(const Tpm& tpm, ESYS_TR object, const UnsealOptions& options) {
  if (!options.pin) {
    return Refused(
        "tpm-pin-needed", "the secret was sealed with a PIN, and none was given",
        Offer(
            "[run this command in a terminal to type the PIN, or pass the PIN with <--pin> FILE]"));
  }
  ASSIGN_OR_RETURN(const LockoutState state, tpm.ReadLockout());
  RETURN_IF_ERROR(CheckLockout(state, options.spend_last_try));
  ASSIGN_OR_RETURN(const SecretBytes pin, options.pin(state));
  InSecretMemory<TPM2B_AUTH> password;
  SetPassword(pin.Reveal(), *password.get());
  const TSS2_RC code = Esys_TR_SetAuth(tpm.esys(), object, password.get());
  if (code != TSS2_RC_SUCCESS) return FailTpm("set the PIN", code);
  return {};
}

Result<Secret> UnsealBlob(const Tpm& tpm, ESYS_TR storage_key, const SealedBlob& blob,
                          const ImageKey& key, const UnsealOptions& options) {
  RETURN_IF_ERROR(CheckTpm(tpm, storage_key, blob));
  RETURN_IF_ERROR(CheckImageKey(key, blob));
  std::vector<unsigned> numbers = NumbersOf(blob.literal);
  numbers.push_back(kPcrImage);
  ASSIGN_OR_RETURN(const PcrValues now, tpm.ReadPcrs(numbers));
  ASSIGN_OR_RETURN(const PcrSignature signature,
                   FindSignature(options.signatures, blob, now.at(kPcrImage)));
  RETURN_IF_ERROR(CheckLiteralPcrs(now, blob.literal));
  ASSIGN_OR_RETURN(const TpmHandle object, LoadObject(tpm, storage_key, blob));
  if (blob.pin) RETURN_IF_ERROR(SetPin(tpm, object.get(), options));
  EsysPtr<TPM2B_SENSITIVE_DATA> data;
  TSS2_RC code = TPM2_RC_PCR_CHANGED;
  for (int race = 0; race < kPcrRaces && BareCode(code) == TPM2_RC_PCR_CHANGED; ++race) {
    ASSIGN_OR_RETURN(code, UnsealOnce(tpm, storage_key, object.get(), blob, key, signature, data));
  }
  if (code != TSS2_RC_SUCCESS) return ExplainUnseal(tpm, code);
  const auto bytes = std::as_writable_bytes(std::span(data->buffer, data->size));
  auto secret = DecodePayload(blob.kind, bytes);
  Wipe(bytes);
  if (!secret || blob.pin) return secret;
  if (auto* master = std::get_if<MasterSecret>(&*secret)) master->own_data_only = true;
  if (auto* disk_key = std::get_if<DiskKey>(&*secret)) disk_key->own_data_only = true;
  return secret;
}

// ---- sealing ----

Result<PcrValues> LiteralValues(const Tpm& tpm, const SealOptions& options) {
  if (options.here) {
    std::vector<unsigned> numbers = {kPcrKernelConfig};
    if (options.secure_boot) numbers.push_back(kPcrSecureBoot);
    return tpm.ReadPcrs(numbers);
  }
  if (options.secure_boot) {
    return Fail(
        ErrorKind::kUsage, "no-pcr-value",
        "cannot seal the secret: this system cannot predict the value that PCR 7 has when "
        "the rescue image boots",
        "boot the rescue image before you seal the secret, or do not bind the secret to PCR 7");
  }
  return PcrValues{{kPcrKernelConfig, PcrValue{}}};
}

Status CheckOptions(const SealOptions& options) {
  if (options.pin.size() > kMaxPin) {
    return Fail(ErrorKind::kUsage, "bad-pin",
                fmt::format("cannot seal the secret: the PIN is longer than {} bytes", kMaxPin));
  }
  if (options.label.size() > kMaxLabel) {
    return Fail(
        ErrorKind::kUsage, "bad-label",
        fmt::format("cannot seal the secret: the label is longer than {} bytes", kMaxLabel));
  }
  return {};
}

// TPM2_Create of the sealed object, through an encrypted session.
Status CreateObject(const Tpm& tpm, ESYS_TR storage_key, const SecretBytes& payload,
                    const SealOptions& options, SealedBlob& blob) {
  InSecretMemory<TPM2B_SENSITIVE_CREATE> sensitive;
  if (blob.pin) SetPassword(options.pin.Reveal(), sensitive->sensitive.userAuth);
  sensitive->sensitive.data.size = static_cast<UINT16>(payload.size());
  std::memcpy(sensitive->sensitive.data.buffer, payload.Reveal().data(), payload.size());
  ASSIGN_OR_RETURN(const TpmName signer, NameOf(options.key));
  const TPM2B_PUBLIC object = SealTemplate(SealPolicy(signer, blob.literal, blob.pin), blob.pin);
  ASSIGN_OR_RETURN(const TpmHandle session, StartSession(tpm, storage_key, TPM2_SE_HMAC));
  const TPM2B_DATA outside{};
  const TPML_PCR_SELECTION no_pcrs{};
  TPM2B_PRIVATE* private_raw = nullptr;
  TPM2B_PUBLIC* public_raw = nullptr;
  const TSS2_RC code = Esys_Create(tpm.esys(), storage_key, session.get(), ESYS_TR_NONE,
                                   ESYS_TR_NONE, sensitive.get(), &object, &outside, &no_pcrs,
                                   &private_raw, &public_raw, nullptr, nullptr, nullptr);
  if (code != TSS2_RC_SUCCESS) return FailTpm("seal the secret", code);
  const EsysPtr<TPM2B_PRIVATE> private_area(private_raw);
  const EsysPtr<TPM2B_PUBLIC> public_area(public_raw);
  ASSIGN_OR_RETURN(blob.private_area, Marshalled(Tss2_MU_TPM2B_PRIVATE_Marshal, *private_area));
  ASSIGN_OR_RETURN(blob.public_area, Marshalled(Tss2_MU_TPM2B_PUBLIC_Marshal, *public_area));
  return {};
}

// The error would otherwise come at the next boot, when the secret is needed.
Status TryNow(const Tpm& tpm, ESYS_TR storage_key, const SealedBlob& blob,
              const SealOptions& options) {
  UnsealOptions unseal;
  unseal.signatures = options.signatures;
  unseal.pin = [&](const LockoutState&) -> Result<SecretBytes> { return options.pin.Copy(); };
  // The PIN is right: no try is spent.
  unseal.spend_last_try = true;
  auto secret = UnsealBlob(tpm, storage_key, blob, options.key, unseal);
  if (!secret)
    return Fail(std::move(secret.error().Within("the test of the newly sealed secret failed")));
  return {};
}

// The storage key, which must be the one that was named, if any was.
Result<TpmHandle> ExpectedStorageKey(const Tpm& tpm, const std::string& expected) {
  ASSIGN_OR_RETURN(TpmHandle key, CreateStorageKey(tpm, ESYS_TR_RH_OWNER));
  if (expected.empty()) return key;
  ASSIGN_OR_RETURN(const TpmName name, NameOf(tpm, key.get()));
  if (ToHex(name) == expected) return key;
  return Fail(
      ErrorKind::kCannotUnlock, "tpm-other",
      fmt::format("the TPM's storage key is {}, expected {}", ToHex(name), Printable(expected, 80)),
      "check that this is the right TPM: it may have been replaced, cleared or impersonated");
}

}  // namespace

Result<Bytes> SealSecret(const Tpm& tpm, const Secret& secret, const SealOptions& options) {
  RETURN_IF_ERROR(CheckOptions(options));
  ASSIGN_OR_RETURN(const SecretBytes payload, EncodePayload(secret));
  SealedBlob blob;
  blob.kind = KindOf(secret);
  blob.pin = !options.pin.empty();
  blob.label = options.label;
  blob.signer = options.key.fingerprint;
  ASSIGN_OR_RETURN(blob.literal, LiteralValues(tpm, options));
  if (options.here) {
    ASSIGN_OR_RETURN(const PcrValues image, tpm.ReadPcrs({kPcrImage}));
    blob.image = image.at(kPcrImage);
  }
  blob.identity = IdentityOf(tpm);
  ASSIGN_OR_RETURN(const TpmHandle storage_key, ExpectedStorageKey(tpm, options.storage_key));
  ASSIGN_OR_RETURN(blob.storage_key, NameOf(tpm, storage_key.get()));
  RETURN_IF_ERROR(CreateObject(tpm, storage_key.get(), payload, options, blob));
  if (options.here) RETURN_IF_ERROR(TryNow(tpm, storage_key.get(), blob, options));
  return EncodeBlob(blob);
}

Result<Secret> UnsealSecret(const Tpm& tpm, ByteView bytes, const UnsealOptions& options) {
  ASSIGN_OR_RETURN(const SealedBlob blob, DecodeBlob(bytes));
  ASSIGN_OR_RETURN(const TpmHandle storage_key, ExpectedStorageKey(tpm, options.storage_key));
  return UnsealBlob(tpm, storage_key.get(), blob, options.key, options);
}

Status CheckSealed(const Tpm& tpm, ByteView bytes, const std::string& expected) {
  ASSIGN_OR_RETURN(const SealedBlob blob, DecodeBlob(bytes));
  ASSIGN_OR_RETURN(const TpmHandle storage_key, ExpectedStorageKey(tpm, expected));
  RETURN_IF_ERROR(CheckTpm(tpm, storage_key.get(), blob));
  ASSIGN_OR_RETURN(const TpmHandle object, LoadObject(tpm, storage_key.get(), blob));
  return {};
}

}  // namespace rescue::secret
