#include "rescue/unlock/secret/parse.h"

#include "rescue/common/base/text_encoding.h"

namespace rescue::secret {
namespace {

// Decoders that keep a secret in secret memory. The usual libraries (JSON included) copy what they
// parse into ordinary strings, which nobody wipes.

// Both alphabets of RFC 4648 (sections 4 and 5), padding optional; nothing for anything else.
std::optional<SecretBytes> DecodeBase64(std::string_view text) {
  SecretBytes out = SecretBytes::CopyOf(AsBytes(text));
  std::ranges::replace(out.Reveal(), std::byte{'-'}, std::byte{'+'});
  std::ranges::replace(out.Reveal(), std::byte{'_'}, std::byte{'/'});
  const auto size = rescue::DecodeBase64(AsText(out.Reveal()), out.Reveal());
  if (!size || *size == 0) return std::nullopt;
  out.Shrink(*size);
  return out;
}

// Two digits a byte, upper or lower case.
std::optional<SecretBytes> DecodeHex(std::string_view text) {
  SecretBytes out(text.size() / 2);
  if (out.empty() || !rescue::DecodeHex(text, out.Reveal())) return std::nullopt;
  return out;
}

// The next piece of a text, and what takes its place; nothing drops it.
struct Piece {
  std::size_t length = 1;
  std::optional<std::byte> letter;
};

// Piece by piece, in place.
void Rewrite(SecretBytes& text, Piece (*next)(std::string_view rest)) {
  const auto bytes = text.Reveal();
  std::size_t to = 0;
  for (std::size_t from = 0; from < bytes.size();) {
    const Piece piece = next(AsText(bytes.subspan(from)));
    from += piece.length;
    if (piece.letter) bytes[to++] = *piece.letter;
  }
  text.Shrink(to);
}

// "%3D" -> "="
Piece WithoutPercent(std::string_view rest) {
  std::array<std::byte, 1> letter{std::byte(rest.front())};
  const bool is_escaped = rest.starts_with('%') && rescue::DecodeHex(rest.substr(1, 2), letter);
  return {is_escaped ? 3U : 1U, letter[0]};
}

// Names and base64 need no escapes of JSON, but PHP writes "\/" and .NET "\u002B". Line breaks are
// dropped; others mean nothing here and stay.
Piece WithoutEscape(std::string_view rest) {
  std::array<std::byte, 2> letter{};
  if (rest.starts_with("\\r") || rest.starts_with("\\n")) return {2, {}};
  if (rest.starts_with("\\u00") && rescue::DecodeHex(rest.substr(2, 4), letter))
    return {6, letter[1]};
  const std::size_t skipped = rest.starts_with("\\/") ? 1 : 0;
  return {1 + skipped, std::byte(rest[skipped])};
}

// One JSON object whose names and values are strings, without white space and escapes:
// {"a":"b","c":"d"}. The views point into `text`. What it is not: what stands behind so many quotes.
using Field = std::pair<std::string_view, std::string_view>;
std::expected<std::vector<Field>, std::size_t> ScanFlatJson(std::string_view text) {
  std::vector<std::string_view> parts;  // between quotes: { a : b , c : d }
  for (std::size_t quote = 0; quote != std::string_view::npos;) {
    quote = text.find('"');
    parts.push_back(text.substr(0, quote));
    text.remove_prefix(std::min(parts.back().size() + 1, text.size()));
  }
  std::vector<Field> fields;
  if (parts.front() == "{}" && parts.size() == 1) return fields;
  std::size_t i = 0;
  for (; i + 1 < parts.size(); i += 4) {
    if (parts[i] != (i == 0 ? "{" : ",")) return std::unexpected(i);
    if (i + 2 >= parts.size()) return std::unexpected(i + 1);
    if (parts[i + 2] != ":") return std::unexpected(i + 2);
    if (i + 4 >= parts.size()) return std::unexpected(i + 3);
    fields.emplace_back(parts[i + 1], parts[i + 3]);
  }
  // Who takes the last field away leaves a comma.
  if (parts.back() != "}" && parts.back() != ",}") return std::unexpected(i);
  return fields;
}

// What ScanFlatJson wants behind so many quotes.
std::string_view Wanted(std::size_t quotes) {
  if (quotes == 0) return R"({"key": "...", "salt": "..."})";
  constexpr std::string_view kWanted[] = {R"("," or "}")", "a closing quote",
                                          R"(":" and a quoted string)", "a closing quote"};
  return kWanted[quotes % 4];
}

// "line 3: ", of what stands behind so many quotes; "" in a text of one line.
std::string PlaceOf(std::string_view text, std::size_t quotes) {
  if (!Trimmed(text).contains('\n')) return {};
  std::size_t at = std::min(text.find('{'), text.size());
  for (; quotes > 0; --quotes) at = text.find('"', at) + 1;
  constexpr std::string_view kBlanks = " \t\r\n";
  at = std::min(text.find_first_not_of(kBlanks, at), text.find_last_not_of(kBlanks));
  return fmt::format("line {}: ", LineAt(text, at));
}

// Constellation makes both 32 bytes long (internal/crypto, MasterSecretLengthDefault and
// RNGLengthDefault) and never shorter than 16 (MasterSecretLengthMin).
constexpr std::size_t kMinPart = 16;
constexpr std::size_t kMaxPart = 1024;
constexpr std::string_view kUriScheme = "kms://cluster-kms?";
constexpr std::string_view kForms =
    R"(provide {"key": ..., "salt": ...}, a kms://cluster-kms?key=..&salt=.. URI, or the 32-byte )"
    "disk key in hexadecimal or base64";

std::unexpected<Error> BadSecret(std::string_view what) {
  return Fail(ErrorKind::kCannotUnlock, "bad-secret", fmt::format("invalid secret: {}", what),
              std::string(kForms));
}

// Pasting from a terminal, a mail or a page adds blanks and breaks lines anywhere, and editors put
// a mark in front; none of the forms has any that mean something.
Piece WithoutBlank(std::string_view rest) {
  constexpr std::string_view kBlanks[] = {" ",  "\t",       "\r",           "\n",          "\v",
                                          "\f", "\xC2\xA0", "\xE2\x80\x8B", "\xEF\xBB\xBF"};
  for (const std::string_view blank : kBlanks) {
    if (rest.starts_with(blank)) return {blank.size(), {}};
  }
  return {1, std::byte(rest.front())};
}

// `text`: as it came, to name the line of what is wrong.
Result<Secret> Master(const std::vector<Field>& fields, std::string_view text) {
  std::map<std::string_view, SecretBytes> parts;
  for (std::size_t quotes = 1; const auto& [name, value] : fields) {
    const std::string place = PlaceOf(text, quotes);
    quotes += 4;
    if ((name != "key" && name != "salt") || parts.contains(name)) {
      return BadSecret(place + "only the fields \"key\" and \"salt\" are allowed, once each");
    }
    auto part = DecodeBase64(value);
    if (!part) return BadSecret(fmt::format("{}\"{}\" is not valid base64", place, name));
    if (part->size() < kMinPart || part->size() > kMaxPart) {
      return BadSecret(fmt::format("{}\"{}\" has {}, expected {} to {}", place, name,
                                   Plural(part->size(), "# byte", "# bytes"), kMinPart, kMaxPart));
    }
    parts.emplace(name, *std::move(part));
  }
  for (const char* name : {"key", "salt"}) {
    if (!parts.contains(name)) return BadSecret(fmt::format("the field \"{}\" is missing", name));
  }
  return MasterSecret{std::move(parts.at("key")), std::move(parts.at("salt"))};
}

Result<Secret> ParseUri(SecretBytes& text) {
  // Percent signs come from a URI that was escaped once more on its way ("%3D" for "=").
  Rewrite(text, WithoutPercent);
  std::vector<Field> fields;
  std::string_view rest = AsText(std::as_const(text).Reveal()).substr(kUriScheme.size());
  while (!rest.empty()) {
    const std::string_view field = rest.substr(0, rest.find('&'));
    const std::size_t equals = std::min(field.find('='), field.size());
    fields.emplace_back(field.substr(0, equals), field.substr(std::min(equals + 1, field.size())));
    rest.remove_prefix(std::min(field.size() + 1, rest.size()));
  }
  return Master(fields, {});
}

// Text that may have been saved in UTF-16, or with a mark, without these.
SecretBytes DecodedText(SecretBytes text) {
  const ByteView bytes = std::as_const(text).Reveal();
  if (IsUtf16(bytes)) {
    SecretBytes plain(RoomForUtf8(text.size()));
    plain.Shrink(DecodeUtf16(bytes, plain.Reveal()));
    return plain;
  }
  constexpr std::string_view kMark = "\xEF\xBB\xBF";
  return AsText(bytes).starts_with(kMark) ? SecretBytes::CopyOf(bytes.subspan(kMark.size()))
                                          : std::move(text);
}

}  // namespace

SecretBytes FirstLine(SecretBytes text) {
  text = DecodedText(std::move(text));
  const std::string_view whole = AsText(std::as_const(text).Reveal());
  text.Shrink(std::min(whole.find_first_of("\r\n"), whole.size()));
  return text;
}

Result<Secret> ParseSecret(SecretBytes text) {
  text = DecodedText(std::move(text));
  const SecretBytes whole = text.Copy();
  Rewrite(text, WithoutBlank);
  if (text.empty()) return BadSecret("it is empty");
  // Pages, mails and notes have something around what is copied out of them. Only JSON has braces.
  const std::string_view copied = AsText(std::as_const(text).Reveal());
  const std::size_t start = copied.find('{');
  const std::size_t end = copied.rfind('}');
  if (start != std::string_view::npos && end != std::string_view::npos && start < end) {
    text = SecretBytes::CopyOf(AsBytes(copied.substr(start, end + 1 - start)));
  }
  if (text.Reveal().front() == std::byte{'{'}) {
    Rewrite(text, WithoutEscape);
    const auto fields = ScanFlatJson(AsText(std::as_const(text).Reveal()));
    const std::string_view lines = AsText(whole.Reveal());
    if (fields) return Master(*fields, lines);
    return BadSecret(
        fmt::format("{}expected {}", PlaceOf(lines, fields.error()), Wanted(fields.error())));
  }
  const std::string_view shown = AsText(std::as_const(text).Reveal());
  if (shown.starts_with(kUriScheme)) return ParseUri(text);
  if (shown.find("://") != std::string_view::npos) {
    return BadSecret("only kms://cluster-kms URIs are supported, not external key services");
  }
  // 64 hexadecimal digits are also valid base64 (of 48 bytes), so hexadecimal goes first.
  if (auto key = DecodeHex(shown); key && key->size() == kDiskKeySize) {
    return DiskKey{*std::move(key)};
  }
  if (auto key = DecodeBase64(shown); key && key->size() == kDiskKeySize) {
    return DiskKey{*std::move(key)};
  }
  return BadSecret(fmt::format("the input ({}) is not in a known format",
                               Plural(shown.size(), "# character", "# characters")));
}

Result<Secret> ParseAnySecret(SecretBytes text) {
  auto secret = ParseSecret(text.Copy());
  SecretBytes line = FirstLine(text.Copy());
  if (secret) {
    if (auto* key = std::get_if<DiskKey>(&*secret)) {
      key->text = std::move(line);
      key->file = std::move(text);
    }
    return secret;
  }
  const bool is_blank = line.empty() && Trimmed(AsText(text.Reveal())).empty();
  if (secret.error().code != "bad-secret" || is_blank) return secret;
  // A key file of random bytes may begin with a line break.
  if (line.empty()) return Passphrase{std::move(text), std::move(secret).error()};
  return Passphrase{std::move(line), std::move(secret).error(), std::move(text)};
}

}  // namespace rescue::secret
