#include "rescue/unlock/secret/age_armor.h"

#include "rescue/common/base/secret_bytes.h"

namespace rescue::secret {
namespace {

// The lines around the armor, without their spaces.
constexpr std::string_view kBeginMark = "BEGINAGEENCRYPTEDFILE-";
constexpr std::string_view kEndMark = "-ENDAGEENCRYPTEDFILE";
// The third is "age-encryption.org" in base64. No passphrase is expected to contain any of them.
constexpr std::string_view kSignsOfArmor[] = {"--BEGINAGE", "--ENDAGE", "YWdlLWVuY3J5cHRpb24ub3Jn",
                                              "AGEENCRYPTEDFILE--"};

// Drops white space, control characters and all that is not ASCII, which includes byte-order marks
// and the zeros of UTF-16. If that drops too much, the file fails its authentication.
SecretBytes VisibleCharacters(ByteView input) {
  SecretBytes visible(input.size());
  const std::span<std::byte> room = visible.Reveal();
  std::size_t size = 0;
  for (const std::byte byte : input) {
    if (byte > std::byte{' '} && byte < std::byte{0x7f}) room[size++] = byte;
  }
  visible.Shrink(size);
  return visible;
}

// Some consoles turn CRLF into two line breaks. An empty line therefore has more line breaks than
// the line before it.
bool EndsWithEmptyLine(std::string_view text) {
  const auto take_breaks = [&text] {
    const std::size_t end = text.find_last_not_of(" \t\r\n") + 1;
    const auto count = std::ranges::count(text.substr(end), '\n');
    text = text.substr(0, end);
    return count;
  };
  const auto last = take_breaks();
  text = text.substr(0, text.rfind('\n') + 1);
  const auto before = take_breaks();
  return last > (text.empty() ? 2 : before);
}

}  // namespace

bool IsEncrypted(ByteView input) {
  if (AsText(input).starts_with(kAgeVersionLine)) return true;
  const SecretBytes visible = VisibleCharacters(input);
  const std::string_view text = AsText(visible.Reveal());
  return std::ranges::any_of(kSignsOfArmor, [&](auto sign) { return text.contains(sign); });
}

bool AwaitsMoreArmor(std::string_view text) {
  if (!IsEncrypted(AsBytes(text)) || text.size() > kMaxAgeInput) return false;
  const SecretBytes visible = VisibleCharacters(AsBytes(text));
  std::string_view last = AsText(visible.Reveal());
  if (const std::size_t begin = last.rfind(kBeginMark); begin != std::string_view::npos) {
    last.remove_prefix(begin);
  }
  return !last.contains(kEndMark) && !EndsWithEmptyLine(text);
}

Result<Bytes> RemoveArmor(ByteView input) {
  if (input.size() > kMaxAgeInput) return Fail(AgeError(AgeFault::kTooLong));
  if (AsText(input).starts_with(kAgeVersionLine)) return Bytes(input.begin(), input.end());
  const SecretBytes visible = VisibleCharacters(input);
  std::string_view text = AsText(visible.Reveal());
  const std::size_t begin = text.rfind(kBeginMark);
  const std::size_t end = text.find(kEndMark, begin);
  if (end == std::string_view::npos) return Fail(AgeError(AgeFault::kCutOff));
  text = text.substr(0, end + 1).substr(begin + kBeginMark.size());
  text.remove_prefix(std::min(text.find_first_not_of('-'), text.size()));
  text = text.substr(0, text.find_last_not_of('-') + 1);
  // It is copied to ordinary memory only once it is known to be encrypted.
  SecretBytes file(text.size());
  const auto size = DecodeBase64(text, file.Reveal());
  const ByteView bytes = std::as_const(file).Reveal().first(size.value_or(0));
  if (!AsText(bytes).starts_with(kAgeVersionLine)) return Fail(AgeError(AgeFault::kCorrupt));
  return Bytes(bytes.begin(), bytes.end());
}

Error AgeError(AgeFault fault) {
  constexpr const char* kPasteAll =
      "send the whole output of age again, from its BEGIN line to its END line";
  switch (fault) {
    case AgeFault::kTooLong:
      return {ErrorKind::kCannotUnlock, "age-too-long",
              "cannot decrypt the secret: the input is larger than 64 KiB",
              "check that you encrypted the right file"};
    case AgeFault::kCutOff:
      return {ErrorKind::kCannotUnlock, "age-cut-off",
              "cannot decrypt the secret: the encrypted text is cut off", kPasteAll};
    case AgeFault::kCorrupt:
      return {
          ErrorKind::kCannotUnlock, "age-corrupt",
          "cannot decrypt the secret: the encrypted text is corrupt, or a part of it is cut off",
          kPasteAll};
    case AgeFault::kOtherKey:
      break;
  }
  return {ErrorKind::kCannotUnlock, "age-other-key",
          "cannot decrypt the secret: it was encrypted for another key, such as that of an earlier "
          "boot",
          "encrypt it again for the current recipient, because every start makes a new key"};
}

bool IsAgeError(const Error& error) { return error.code.starts_with("age-"); }

}  // namespace rescue::secret
