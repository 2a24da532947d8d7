#include "rescue/live/store_reader/provider.h"

#include "rescue/common/base/file.h"
#include "rescue/repair/store/credentials.h"

namespace rescue::store {

Endpoint::Endpoint(std::string text) {
  if (!text.contains("://")) text.insert(0, "https://");
  const std::size_t slash = std::min(text.find('/', text.find("://") + 3), text.size());
  path = text.substr(slash);
  while (path.ends_with('/')) path.pop_back();
  text.resize(slash);
  origin = std::move(text);
}

Result<Element> XmlOf(const Answer& answer) {
  if (auto root = ParseXml(answer.body)) return *std::move(root);
  return Fail(ErrorKind::kOther, "io", "read the object store's response: invalid XML",
              Offer("[check that <--store-endpoint> is the address of the object store]"));
}

bool IsExcluded(const Element& parent) {
  return std::ranges::any_of(parent["TagSet"].children, [](const Element& tag) {
    return tag["Key"].text == kExcluded && tag["Value"].text == "true";
  });
}

std::string Quoted(const std::string& tag) {
  return tag.empty() || tag.starts_with('"') ? tag : fmt::format("\"{}\"", tag);
}

bool HasUniqueName(std::string_view key) {
  const std::string name = LastName(key);
  return name.starts_with("Full-") || name.starts_with("Incr-");
}

std::string CodeIn(const Answer& answer) {
  if (const auto root = ParseXml(answer.body)) return Printable((*root)["Code"].text, 60);
  const auto document = ParseJson(answer.body);
  // {"error": "invalid_grant"} of a token service, {"error": {"status": "PERMISSION_DENIED"}} of
  // Google.
  if (!document) return {};
  const bool is_nested = ValueAt(*document, "/error").is_object();
  return Printable(TextAt(*document, is_nested ? "/error/status" : "/error"), 60);
}

Result<Answer> LogInAt(Connections& connections, const Request& request) {
  ASSIGN_OR_RETURN(Answer answer, connections.Send(request));
  if (answer.status / 100 == 2) return answer;
  const std::string code = CodeIn(answer);
  const std::string text =
      fmt::format("log in to {}: the server returned HTTP {}{}{}", request.origin, answer.status,
                  code.empty() ? "" : " ", code);
  if (answer.status / 100 == 5 || answer.status == 429) {
    return Fail(ErrorKind::kOther, "io", text, "try again later");
  }
  return Fail(
      ErrorKind::kRefused, "permission", text,
      "check the credentials; if they contain a token, it may have expired, so get a new one");
}

Request PostForm(const std::string& url, const Fields& form) {
  const Endpoint service(url);
  return {.method = "POST",
          .origin = service.origin,
          .path = service.path.empty() ? "/" : service.path,
          .headers = {{"content-type", "application/x-www-form-urlencoded"}},
          .body = EncodeForm(form)};
}

Result<std::string> AskForToken(Connections& connections, const Request& request,
                                const char* field) {
  ASSIGN_OR_RETURN(const Answer answer, LogInAt(connections, request));
  return ReadJson(answer.body, [&](const nlohmann::json& document) -> Result<std::string> {
    return document.at(field).get<std::string>();
  });
}

std::unexpected<Error> Lacks(const Access& access, std::string_view fields) {
  const std::string elsewhere = NeedsElse(access.secret);
  return Fail(ErrorKind::kUsage, "no-store-secret",
              elsewhere.empty()
                  ? fmt::format("read {}: the credentials contain no {}", access.Label(), fields)
                  : fmt::format("read {}: the credentials require {}, which is not supported",
                                access.Label(), elsewhere),
              HintFor(access));
}

Result<std::unique_ptr<Provider>> MakeProvider(const Access& access) {
  if (access.scheme == "abs") return MakeAzure(access);
  if (access.scheme == "gs") return MakeGoogle(access);
  if (access.scheme == "swift") return MakeSwift(access);
  return MakeS3(access);
}

}  // namespace rescue::store
