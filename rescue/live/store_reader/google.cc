// Google Cloud Storage.
#include "rescue/live/store_reader/provider.h"

namespace rescue::store {
namespace {

using nlohmann::json;

constexpr const char* kReadOnly = "https://www.googleapis.com/auth/devstorage.read_only";
constexpr const char* kAnything = "https://www.googleapis.com/auth/cloud-platform";

class Google final : public Provider {
 public:
  explicit Google(const Access& access)
      : access_(access),
        host_("https://storage." + ValueIn(access.secret, "universe_domain", "googleapis.com")),
        endpoint_(access.endpoint.empty() ? host_ + "/storage/v1" : access.endpoint) {}

  Status LogIn(Connections& connections, Seconds now) override {
    const std::string type = access_.Field("type");
    token_ = access_.Field("accessToken");
    if (!token_.empty()) return {};
    if (type == "authorized_user") {
      const Fields form = {{"grant_type", "refresh_token"},
                           {"client_id", access_.Field("client_id")},
                           {"client_secret", access_.Field("client_secret")},
                           {"refresh_token", access_.Field("refresh_token")}};
      ASSIGN_OR_RETURN(
          token_, AskForToken(connections, PostForm("https://oauth2.googleapis.com/token", form)));
    } else if (type == "external_account") {
      RETURN_IF_ERROR(ExchangeToken(connections));
    } else if (access_.Has("private_key")) {
      const auto token = GoogleToken(access_.Field("client_email"), access_.Field("private_key_id"),
                                     access_.Field("private_key"), host_ + "/", now);
      if (!token) return Lacks(access_, "valid private_key");
      token_ = *token;
    }
    return {};
  }

  Status Sign(Seconds /*now*/, Request& request) const override {
    if (!token_.empty()) request.headers["authorization"] = "Bearer " + token_;
    return {};
  }

  Request Read(const Object& object) const override {
    Request request = To("/" + Encode(object.key));
    request.query = {{"alt", "media"}};
    if (!object.version.empty()) request.query["generation"] = object.version;
    return request;
  }

  Result<Listing> List(const std::string& prefix, const Ask& ask) override {
    Listing listing;
    Request request = To("");
    request.query = {{"prefix", prefix}};
    for (;;) {
      ASSIGN_OR_RETURN(const Answer answer, ask(request));
      const auto take = [&](const json& page) { return Take(page, listing); };
      ASSIGN_OR_RETURN(const std::string next, ReadJson(answer.body, take));
      if (next.empty()) return listing;
      request.query["pageToken"] = next;
    }
  }

 private:
  // Workload identity federation (AIP-4117): a token that somebody else signed, for one of
  // Google's; and that one, where the secret says so, for a service account's.
  Status ExchangeToken(Connections& connections) {
    const std::string account = access_.Field("service_account_impersonation_url");
    const Fields form = {{"grant_type", "urn:ietf:params:oauth:grant-type:token-exchange"},
                         {"requested_token_type", "urn:ietf:params:oauth:token-type:access_token"},
                         {"audience", access_.Field("audience")},
                         {"scope", account.empty() ? kReadOnly : kAnything},
                         {"subject_token", access_.Field("token")},
                         {"subject_token_type", access_.Field("subject_token_type")}};
    ASSIGN_OR_RETURN(token_, AskForToken(connections, PostForm(access_.Field("token_url"), form)));
    if (account.empty()) return {};
    Request request = PostForm(account, {});
    request.headers["content-type"] = "application/json";
    request.headers["authorization"] = "Bearer " + token_;
    request.body = json({{"scope", {kReadOnly}}}).dump();
    ASSIGN_OR_RETURN(token_, AskForToken(connections, request, "accessToken"));
    return {};
  }

  // Gives what names the next page.
  static Result<std::string> Take(const json& document, Listing& listing) {
    for (const json& item : document.value("items", json::array())) {
      if (item.value("metadata", json::object()).value(kExcluded, "") == "true") continue;
      listing.objects.push_back({item.value("name", ""), NumberIn(item.value("size", "")),
                                 item.value("generation", ""), ""});
    }
    return document.value("nextPageToken", "");
  }

  Request To(const std::string& object) const {
    return {.origin = endpoint_.origin,
            .path = fmt::format("{}/b/{}/o{}", endpoint_.path, Encode(access_.bucket), object)};
  }

  Access access_;
  std::string host_;
  Endpoint endpoint_;
  std::string token_;
};

}  // namespace

Result<std::unique_ptr<Provider>> MakeGoogle(const Access& access) {
  const bool is_known = access.Has("accessToken") || access.Has("refresh_token") ||
                        (access.Has("client_email") && access.Has("private_key")) ||
                        (access.Has("token_url") && access.Has("token")) ||
                        // As etcdbrctl sees it, an emulator asks nobody.
                        access.endpoint.starts_with("http://");
  if (!is_known) return Lacks(access, access.Has("token_url") ? "token" : "private_key");
  return std::make_unique<Google>(access);
}

}  // namespace rescue::store
