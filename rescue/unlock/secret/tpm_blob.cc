#include "rescue/unlock/secret/tpm_blob.h"

namespace rescue::secret {
namespace {

constexpr std::string_view kBlobMagic = "etcdSEAL";
constexpr std::uint16_t kBlobVersion = 1;
constexpr std::uint8_t kFlagPin = 1;
constexpr std::uint8_t kFlagImage = 2;
constexpr std::uint8_t kFlagIdentity = 4;
constexpr std::size_t kMaxArea = 768;
constexpr unsigned kPcrCount = 24;

// FORMAT.md, "The file".
struct Header {
  std::array<char, 8> magic{};
  ub16 version = kBlobVersion;
  ub16 size;  // of the whole file
  std::uint8_t kind = 0;
  std::uint8_t flags = 0;
  ub32 literal;  // bit N: PCR N
};
static_assert(sizeof(Header) == 18);

std::unexpected<Error> BadBlob(std::string_view why) {
  return Fail(ErrorKind::kCannotUnlock, "bad-tpm-blob",
              fmt::format("cannot read the sealed secret: {}", why), kSealAgain);
}

void AppendSized(Bytes& to, ByteView field) {
  const ub16 size = static_cast<std::uint16_t>(field.size());
  Append(to, BytesOf(size));
  Append(to, field);
}

// Reads one field after the other; after the first that is missing, `ok` is false.
struct FieldReader {
  ByteReader reader;
  bool ok = true;

  template <std::size_t N>
  std::array<std::byte, N> Fixed() {
    const auto field = reader.Read<std::array<std::byte, N>>();
    ok = ok && field.has_value();
    return field.value_or(std::array<std::byte, N>{});
  }

  ByteView Sized(std::size_t limit) {
    const auto size = reader.Read<ub16>();
    const auto bytes = size && *size <= limit ? reader.Take(*size) : std::nullopt;
    ok = ok && bytes.has_value();
    return bytes.value_or(ByteView{});
  }
};

bool IsKnown(std::uint8_t kind) {
  return kind >= static_cast<std::uint8_t>(SealedKind::kMasterSecret) &&
         kind <= static_cast<std::uint8_t>(SealedKind::kPassphrase);
}

// Everything between header and checksum.
Result<SealedBlob> ReadFields(const Header& header, ByteView fields) {
  FieldReader reader{ByteReader(fields)};
  SealedBlob blob;
  blob.kind = static_cast<SealedKind>(header.kind);
  blob.pin = (header.flags & kFlagPin) != 0;
  for (unsigned number = 0; number < kPcrCount; ++number) {
    if (((header.literal >> number) & 1) == 0) continue;
    blob.literal[number] = reader.Fixed<sizeof(PcrValue)>();
  }
  if ((header.flags & kFlagImage) != 0) blob.image = reader.Fixed<sizeof(PcrValue)>();
  blob.signer = reader.Fixed<sizeof(PolicyDigest)>();
  blob.storage_key = reader.Fixed<sizeof(TpmName)>();
  if ((header.flags & kFlagIdentity) != 0) blob.identity = reader.Fixed<sizeof(TpmName)>();
  blob.label = AsText(reader.Sized(kMaxLabel));
  blob.public_area = ToBytes(reader.Sized(kMaxArea));
  blob.private_area = ToBytes(reader.Sized(kMaxArea));
  if (!reader.ok) return BadBlob("the sealed data ends in the middle of a field");
  if (reader.reader.left() != 0)
    return BadBlob("the sealed data has extra bytes after its last field");
  if (blob.public_area.empty() || blob.private_area.empty())
    return BadBlob("the sealed object is missing");
  return blob;
}

// One byte of version, one of the length of the first part; the rest is the second part.
constexpr std::byte kPayloadVersion{1};
constexpr std::size_t kHead = 2;

struct Parts {
  ByteView first;
  ByteView second;
};

Parts PartsOf(const Secret& secret) {
  if (const auto* master = std::get_if<MasterSecret>(&secret)) {
    return {master->key.Reveal(), master->salt.Reveal()};
  }
  if (const auto* passphrase = std::get_if<Passphrase>(&secret)) {
    return {passphrase->bytes.Reveal(), {}};
  }
  return {std::get<DiskKey>(secret).bytes.Reveal(), {}};
}

std::unexpected<Error> BadPayload() {
  return Fail(ErrorKind::kCannotUnlock, "bad-tpm-blob",
              "cannot unseal the secret: the TPM returned data that is not an etcd-rescue secret",
              kSealAgain);
}

}  // namespace

std::string_view Name(SealedKind kind) {
  constexpr std::string_view kNames[] = {"", "master secret", "disk key", "passphrase"};
  return kNames[static_cast<std::size_t>(kind)];
}

Bytes EncodeBlob(const SealedBlob& blob) {
  Bytes fields;
  Header header;
  std::copy(kBlobMagic.begin(), kBlobMagic.end(), header.magic.begin());
  header.kind = static_cast<std::uint8_t>(blob.kind);
  header.flags =
      static_cast<std::uint8_t>((blob.pin ? kFlagPin : 0) | (blob.image ? kFlagImage : 0) |
                                (blob.identity ? kFlagIdentity : 0));
  std::uint32_t literal = 0;
  for (const auto& [number, value] : blob.literal) {
    literal |= 1U << number;
    Append(fields, value);
  }
  header.literal = literal;
  if (blob.image) Append(fields, *blob.image);
  Append(fields, blob.signer);
  Append(fields, blob.storage_key);
  if (blob.identity) Append(fields, *blob.identity);
  AppendSized(fields, AsBytes(blob.label));
  AppendSized(fields, blob.public_area);
  AppendSized(fields, blob.private_area);
  header.size = static_cast<std::uint16_t>(sizeof(header) + fields.size() + sizeof(PolicyDigest));
  Bytes file = ToBytes(BytesOf(header));
  Append(file, fields);
  Append(file, Sha256Of({file}));
  return file;
}

Result<SealedBlob> DecodeBlob(ByteView bytes) {
  const auto header = ByteReader(bytes).Read<Header>();
  if (!header || std::string_view(header->magic.data(), header->magic.size()) != kBlobMagic) {
    return BadBlob("the sealed data was not created by etcd-rescue");
  }
  if (header->version != kBlobVersion) {
    return BadBlob(
        fmt::format("the data has format version {}, but this program supports only version {}",
                    header->version.Get(), kBlobVersion));
  }
  if (bytes.size() > kMaxBlob || header->size < sizeof(Header) + sizeof(PolicyDigest) ||
      header->size > bytes.size()) {
    return BadBlob(fmt::format("the data is truncated: found {}, expected {}",
                               Plural(bytes.size(), "# byte", "# bytes"), header->size.Get()));
  }
  // What follows is not part of it: an NV index may be larger than what it holds.
  const ByteView file = bytes.first(header->size);
  const ByteView covered = file.first(file.size() - sizeof(PolicyDigest));
  if (!Equal(Sha256Of({covered}), file.last(sizeof(PolicyDigest)))) {
    return BadBlob("the data is corrupt (checksum mismatch)");
  }
  constexpr std::uint8_t kFlags = kFlagPin | kFlagImage | kFlagIdentity;
  if (!IsKnown(header->kind) || (header->flags & ~kFlags) != 0) {
    return BadBlob("the data format requires a newer version of etcd-rescue");
  }
  if ((header->literal >> kPcrKernelConfig & 1) == 0 || header->literal >> kPcrCount != 0) {
    return BadBlob("the secret is not bound to PCR 12");
  }
  return ReadFields(*header, covered.subspan(sizeof(Header)));
}

SealedKind KindOf(const Secret& secret) { return static_cast<SealedKind>(secret.index() + 1); }

Result<SecretBytes> EncodePayload(const Secret& secret) {
  const Parts parts = PartsOf(secret);
  const std::size_t size = kHead + parts.first.size() + parts.second.size();
  if (size > kMaxPayload || parts.first.size() > 0xff) {
    return Fail(ErrorKind::kUsage, "secret-too-long",
                fmt::format("cannot seal the secret: it has {}, but a TPM can seal at most {}",
                            Plural(size - kHead, "# byte", "# bytes"), kMaxPayload - kHead),
                Offer("seal the disk key instead[ (<--disk-key> LUKS-UUID)]"));
  }
  SecretBytes payload(size);
  const auto bytes = payload.Reveal();
  bytes[0] = kPayloadVersion;
  bytes[1] = static_cast<std::byte>(parts.first.size());
  const auto rest = std::copy(parts.first.begin(), parts.first.end(), bytes.begin() + kHead);
  std::copy(parts.second.begin(), parts.second.end(), rest);
  return payload;
}

Result<Secret> DecodePayload(SealedKind kind, ByteView payload) {
  if (payload.size() <= kHead || payload[0] != kPayloadVersion) return BadPayload();
  const auto length = std::to_integer<std::size_t>(payload[1]);
  const ByteView rest = payload.subspan(kHead);
  if (length == 0 || length > rest.size()) return BadPayload();
  const ByteView first = rest.first(length);
  const ByteView second = rest.subspan(length);
  switch (kind) {
    case SealedKind::kMasterSecret:
      if (second.empty()) return BadPayload();
      return MasterSecret{SecretBytes::CopyOf(first), SecretBytes::CopyOf(second)};
    case SealedKind::kDiskKey:
      if (first.size() != kDiskKeySize || !second.empty()) return BadPayload();
      return DiskKey{SecretBytes::CopyOf(first)};
    case SealedKind::kPassphrase:
      if (!second.empty()) return BadPayload();
      return Passphrase{SecretBytes::CopyOf(first)};
  }
  return BadPayload();
}

}  // namespace rescue::secret
