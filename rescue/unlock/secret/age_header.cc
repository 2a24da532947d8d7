#include "rescue/unlock/secret/age_header.h"

#include <ranges>

#include "rescue/unlock/secret/age_armor.h"

namespace rescue::secret {
namespace {

constexpr std::string_view kStanzaMark = "-> ";
constexpr std::string_view kMacMark = "--- ";
constexpr std::size_t kBodyColumns = 64;

std::unexpected<Error> MalformedHeader() { return Fail(AgeError(AgeFault::kCorrupt)); }

Result<std::string_view> TakeHeaderLine(std::string_view& rest) {
  const std::size_t end = rest.find('\n');
  if (end == std::string_view::npos) return Fail(AgeError(AgeFault::kCutOff));
  const std::string_view line = rest.substr(0, end);
  rest.remove_prefix(end + 1);
  return line;
}

Result<Bytes> ParseUnpadded(std::string_view text) {
  auto bytes = text.contains('=') ? std::nullopt : ParseBase64(text);
  if (!bytes) return MalformedHeader();
  return *std::move(bytes);
}

Result<std::vector<std::string_view>> ParseStanzaArguments(std::string_view line) {
  const auto is_printable = [](char letter) { return letter >= ' ' && letter <= '~'; };
  if (line.empty() || !std::ranges::all_of(line, is_printable)) return MalformedHeader();
  std::vector<std::string_view> arguments;
  for (const auto argument : std::views::split(line, ' ')) {
    if (argument.empty()) return MalformedHeader();
    arguments.emplace_back(argument);
  }
  return arguments;
}

Result<Bytes> TakeStanzaBody(std::string_view& rest) {
  std::string body;
  while (true) {
    ASSIGN_OR_RETURN(const std::string_view line, TakeHeaderLine(rest));
    if (line.size() > kBodyColumns) return MalformedHeader();
    body += line;
    if (line.size() < kBodyColumns) return ParseUnpadded(body);
  }
}

Status TakeStanza(std::string_view& rest, std::vector<X25519Stanza>& stanzas) {
  ASSIGN_OR_RETURN(const std::string_view line, TakeHeaderLine(rest));
  if (!line.starts_with(kStanzaMark)) return MalformedHeader();
  ASSIGN_OR_RETURN(const auto arguments, ParseStanzaArguments(line.substr(kStanzaMark.size())));
  ASSIGN_OR_RETURN(Bytes body, TakeStanzaBody(rest));
  if (arguments.front() != "X25519") return {};
  if (arguments.size() != 2) return MalformedHeader();
  ASSIGN_OR_RETURN(Bytes share, ParseUnpadded(arguments[1]));
  if (share.size() != kCurveKeySize || body.size() != kWrappedKeySize) return MalformedHeader();
  stanzas.push_back({std::move(share), std::move(body)});
  return {};
}

}  // namespace

Result<AgeHeader> ParseAgeHeader(ByteView file) {
  std::string_view rest = AsText(file);
  if (!rest.starts_with(kAgeVersionLine)) return MalformedHeader();
  rest.remove_prefix(kAgeVersionLine.size());
  AgeHeader header;
  do {
    RETURN_IF_ERROR(TakeStanza(rest, header.stanzas));
  } while (!rest.starts_with(kMacMark));
  header.authenticated = file.first(file.size() - rest.size() + kMacMark.size() - 1);
  ASSIGN_OR_RETURN(const std::string_view line, TakeHeaderLine(rest));
  ASSIGN_OR_RETURN(header.mac, ParseUnpadded(line.substr(kMacMark.size())));
  if (header.mac.size() != kHeaderMacSize) return MalformedHeader();
  header.payload = file.last(rest.size());
  return header;
}

}  // namespace rescue::secret
