#include "rescue/repair/rpc/message.h"

#include <sys/random.h>

#include "rescue/common/base/text_encoding.h"
#include "rescue/unlock/secret/age_armor.h"

namespace rescue::rpc {
namespace {

using nlohmann::json;

constexpr std::size_t kMaxId = 128;
constexpr std::size_t kMaxMethod = 64;

constexpr std::pair<std::string_view, std::string_view> kRemovedMethods[] = {
    {"unlock", "send the secret in base64 with each call of plan or run"},
    {"rehearse", "call plan, which rehearses the rescue"},
    {"apply", "call run"},
    {"seal", "call run, which closes the disk when it ends"}};

std::unexpected<BadCall> Bad(int code, json id, std::string_view word, const std::string& reason) {
  return std::unexpected<BadCall>(
      BadCall{std::move(id),
              {code, Error{ErrorKind::kUsage, word, "invalid request: " + reason,
                           "see rescue/repair/rpc/PROTOCOL.md"}}});
}

// Salted, because a secret may be in it.
Sha256Digest MarkOf(ByteView record) {
  static const auto kSalt = [] {
    Sha256Digest salt{};
    (void)::getrandom(salt.data(), salt.size(), 0);
    return salt;
  }();
  Sha256Hasher hasher;
  hasher.Update(kSalt);
  hasher.Update(record);
  return hasher.Finish();
}

// Only ASCII leaves: a serial line may be narrower than bytes, and RS and LF are never inside.
std::string Send(const json& message) {
  return ToRecord(message.dump(-1, ' ', /*ensure_ascii=*/true, json::error_handler_t::replace));
}

// Just after the text whose opening quote is at `from`; or the end.
std::size_t EndOfText(std::string_view text, std::size_t from) {
  std::size_t at = from + 1;
  while (at < text.size() && text[at] != '"') at += text[at] == '\\' ? 2 : 1;
  return std::min(at + 1, text.size());
}

constexpr std::string_view kBlanks = " \t\r\n";

// A master secret that was sent without base64 must be wiped too. {"from": ...} only says where one is.
bool IsMasterSecret(std::string_view value) {
  if (!value.starts_with('{')) return false;
  value.remove_prefix(std::min(value.find_first_not_of(kBlanks, 1), value.size()));
  return value.starts_with(R"("key")") || value.starts_with(R"("salt")");
}

// age's armor is text already, so it needs no base64. Unlike base64, it has dashes.
bool IsArmor(ByteView value) { return AsText(value).contains('-') && secret::IsEncrypted(value); }

// Decodes the \uXXXX at the start of `text` as big-endian UTF-16, and returns how many there are.
std::size_t DecodeEscapes(std::string_view text, std::span<std::byte> into) {
  std::size_t count = 0;
  while (text.starts_with("\\u") && DecodeHex(text.substr(2, 4), into.subspan(2 * count, 2))) {
    text.remove_prefix(6);
    ++count;
  }
  return count;
}

// A text of JSON without quotes and escapes, from one secret memory to another. It gets no longer.
SecretBytes Unescaped(std::string_view text) {
  constexpr std::string_view kLetters = "bfnrt";
  constexpr std::string_view kMeant = "\b\f\n\r\t";
  SecretBytes plain(text.size());
  SecretBytes units(text.size());
  std::size_t size = 0;
  const auto put = [&](auto byte) { plain.Reveal()[size++] = static_cast<std::byte>(byte); };
  for (std::size_t at = 0; at < text.size(); ++at) {
    if (text[at] == '"') continue;
    if (text[at] != '\\') {
      put(text[at]);
    } else if (const std::size_t count = DecodeEscapes(text.substr(at), units.Reveal());
               count > 0) {
      size += DecodeUtf16(units.Reveal().first(2 * count), std::endian::big,
                          plain.Reveal().subspan(size));
      at += 6 * count - 1;
    } else if (++at < text.size()) {
      const std::size_t letter = kLetters.find(text[at]);
      put(letter == kLetters.npos ? text[at] : kMeant[letter]);
    }
  }
  plain.Shrink(size);
  return plain;
}

}  // namespace

LiftedSecrets LiftSecrets(SecretBytes& message) {
  LiftedSecrets lifted;
  const std::string_view text = AsText(std::as_const(message).Reveal());
  for (std::size_t at = text.find('"'); at < text.size(); at = text.find('"', at)) {
    const std::size_t end = EndOfText(text, at);
    const bool is_secret = text.substr(at, end - at) == "\"secret\"";
    at = end;
    const std::size_t colon = text.find_first_not_of(kBlanks, end);
    if (!is_secret || colon >= text.size() || text[colon] != ':') continue;
    const std::size_t value = std::min(text.find_first_not_of(kBlanks, colon + 1), text.size());
    const bool is_text = text.substr(value).starts_with('"');
    if (!is_text && !IsMasterSecret(text.substr(value))) continue;
    at = is_text ? EndOfText(text, value) : std::min(text.find('}', value), text.size() - 1) + 1;
    const auto place = message.Reveal().subspan(value, at - value);
    if (lifted.count++ == 0) {
      lifted.first = is_text ? Unescaped(AsText(place)) : SecretBytes::CopyOf(place);
    }
    Wipe(place);
    std::ranges::fill(place, std::byte{' '});
    place[0] = std::byte{'0'};
  }
  return lifted;
}

std::expected<Call, BadCall> ReadCall(Record record) {
  if (record.too_long) {
    return Bad(kInvalidRequest, nullptr, "record-too-long",
               fmt::format("the JSON-RPC record is larger than {} bytes", kMaxRecord));
  }
  Call call;
  call.mark = MarkOf(std::as_const(record.text).Reveal());
  LiftedSecrets lifted = LiftSecrets(record.text);
  const auto parsed = ParseJson(AsText(std::as_const(record.text).Reveal()));
  if (!parsed) return Bad(kParseError, nullptr, "bad-json", parsed.error().message);
  const json& message = *parsed;
  if (message.is_array()) {
    return Bad(kInvalidRequest, nullptr, "no-batches",
               "JSON-RPC batches are not supported; send one request per record");
  }
  if (!message.is_object())
    return Bad(kInvalidRequest, nullptr, "bad-call", "expected a JSON object");
  if (const auto id = message.find("id"); id != message.end()) {
    if (id->is_string() ? id->get_ref<const std::string&>().size() > kMaxId
                        : !id->is_number_integer()) {
      return Bad(kInvalidRequest, nullptr, "bad-call",
                 fmt::format("id: must be an integer or a string of at most {} bytes", kMaxId));
    }
    call.id = *id;
  }
  const auto bad = [&](const std::string& reason) {
    return Bad(kInvalidRequest, call.id, "bad-call", reason);
  };
  for (const auto& [field, value] : message.items()) {
    const bool known =
        field == "jsonrpc" || field == "id" || field == "method" || field == "params";
    if (!known) return bad(Printable(field, 60) + ": unknown field");
  }
  if (message.value("jsonrpc", json()) != "2.0") return bad("jsonrpc: must be \"2.0\"");
  const json method = message.value("method", json());
  if (!method.is_string() || method.get_ref<const std::string&>().size() > kMaxMethod) {
    return bad("method: must be a string that names a JSON-RPC method");
  }
  call.method = method;
  for (const auto& [name, instead] : kRemovedMethods) {
    if (name != call.method) continue;
    return std::unexpected(BadCall{
        call.id,
        {kMethodNotFound,
         {ErrorKind::kUsage, "no-such-method",
          fmt::format("cannot call {}, a method of protocol version 1: {}", name, instead),
          "use the rescue-client of this image's release, or see rescue/repair/rpc/PROTOCOL.md"}}});
  }
  call.params = message.value("params", json::object());
  if (!call.params.is_object()) return bad("params: must be an object");
  if (lifted.count == 0) return call;

  const bool in_place =
      call.params.value("secret", json()) == 0 && call.params.erase("secret") == 1;
  const auto secret = lifted.first.Reveal();
  const auto size = IsArmor(secret) ? secret.size() : DecodeBase64(AsText(secret), secret);
  if (lifted.count > 1 || !in_place || !size) {
    return Bad(kInvalidParams, call.id, "bad-secret",
               in_place && lifted.count == 1 ? "params.secret: invalid base64"
                                             : "a secret is only accepted in params.secret");
  }
  lifted.first.Shrink(*size);
  call.secret = std::move(lifted.first);
  return call;
}

std::unexpected<RpcError> Refuse(int code, Error error) {
  return std::unexpected<RpcError>(RpcError{code, std::move(error)});
}

std::string AnswerRecord(const json& id, const Answer& answer) {
  json message = {{"jsonrpc", "2.0"}, {"id", id}};
  if (answer) {
    message["result"] = *answer;
    return Send(message);
  }
  const RpcError& error = answer.error();
  message["error"] = {
      {"code", error.code}, {"message", error.error.message}, {"data", ErrorData(error.error)}};
  if (!error.report.is_null()) message["error"]["data"]["report"] = error.report;
  return Send(message);
}

std::string NotificationRecord(std::string_view method, const json& params) {
  return Send({{"jsonrpc", "2.0"}, {"method", method}, {"params", params}});
}

json ErrorData(const Error& error) {
  return {{"exit", static_cast<int>(error.kind)}, {"code", error.code}, {"hint", error.hint}};
}

}  // namespace rescue::rpc
