// OpenStack Swift, by way of Keystone v3.
#include "rescue/live/store_reader/connections.h"
#include "rescue/live/store_reader/provider.h"

namespace rescue::store {
namespace {

using nlohmann::json;

class Swift final : public Provider {
 public:
  explicit Swift(const Access& access) : access_(access) {}

  Status LogIn(Connections& connections, Seconds /*now*/) override {
    ASSIGN_OR_RETURN(const Endpoint keystone, FindKeystone(connections));
    Request request{.origin = keystone.origin, .path = keystone.path + "/auth/tokens"};
    if (const std::string token = access_.Field("token"); !token.empty()) {
      // Somebody has logged in already: what is asked for is where the store is.
      request.headers["x-auth-token"] = request.headers["x-subject-token"] = token;
    } else {
      request.method = "POST";
      request.headers["content-type"] = "application/json";
      request.body = json({{"auth", Identity()}}).dump();
    }
    ASSIGN_OR_RETURN(const Answer answer, LogInAt(connections, request));
    token_ = ValueIn(answer.headers, "x-subject-token", access_.Field("token"));
    return ReadJson(answer.body, [this](const json& document) { return FindStorage(document); });
  }

  Status Sign(Seconds /*now*/, Request& request) const override {
    // Where the store is, only the login says.
    request.origin = storage_.origin;
    request.path.insert(0, storage_.path);
    request.headers["x-auth-token"] = token_;
    if (has_other_tags_) request.headers.erase("if-match");
    return {};
  }

  // Of a large object, older versions list another tag than they compare. Its digest will tell
  // whether it is whole.
  bool Learn(const Answer& refusal) override {
    if (refusal.status != 412) return false;
    has_other_tags_ = true;
    return true;
  }

  Request Read(const Object& object) const override {
    return To("/" + Encode(object.key, /*slashes=*/true));
  }

  Result<Listing> List(const std::string& prefix, const Ask& ask) override {
    Listing listing;
    Request request = To("");
    request.query = {{"format", "json"}, {"prefix", prefix}};
    for (;;) {
      ASSIGN_OR_RETURN(const Answer answer, ask(request));
      ASSIGN_OR_RETURN(const std::size_t count,
                       ReadJson(answer.body, [&](const json& document) -> Result<std::size_t> {
                         for (const json& item : document) {
                           listing.objects.push_back(
                               {item.value("name", ""), item.value("bytes", std::uint64_t{0}), "",
                                Quoted(item.value("slo_etag", item.value("hash", "")))});
                         }
                         return document.size();
                       }));
      if (count == 0) break;
      request.query["marker"] = listing.objects.back().key;
    }
    // etcdbrctl uploads in segments: the object that joins them is empty in the list.
    for (Object& object : listing.objects) {
      if (object.size != 0) continue;
      Request head = Read(object);
      head.method = "HEAD";
      ASSIGN_OR_RETURN(const Answer answer, ask(head));
      object.size = NumberIn(answer.Header("content-length"));
      object.tag.clear();
    }
    return listing;
  }

 private:
  // A URL without version 3 in it is asked for its versions, as gophercloud does.
  Result<Endpoint> FindKeystone(Connections& connections) const {
    Endpoint named(access_.Field("authURL"));
    if (named.path.ends_with("/v3")) return named;
    if (named.path.ends_with("/v2.0")) named.path.resize(named.path.size() - 5);
    const Request request{.origin = named.origin, .path = named.path + "/"};
    ASSIGN_OR_RETURN(const Answer answer, connections.Send(request));
    auto found = ReadJson(answer.body, [](const json& document) -> Result<Endpoint> {
      for (const json& version : document.at("versions").at("values")) {
        if (!version.value("id", "").starts_with("v3")) continue;
        for (const json& link : version.at("links")) {
          if (link.value("rel", "") == "self") return Endpoint(link.value("href", ""));
        }
      }
      return Strange();
    });
    named.path += "/v3";
    if (!found) return named;
    // Behind a proxy it often gives an address that only it can reach, or one without TLS.
    if (Server::Of(found->origin).host == Server::Of(named.origin).host ||
        !found->origin.starts_with("https:")) {
      found->origin = named.origin;
    }
    return found;
  }

  // By ID or by name; where neither is said, the domain that every cloud has.
  json Named(const char* id, const char* name, std::initializer_list<std::string> domains) const {
    if (const std::string value = access_.Field(id); !value.empty()) return {{"id", value}};
    json domain = {{"id", "default"}};
    for (const std::string& whose : domains) {
      const std::string by_id = access_.Field(whose + "ID");
      const std::string by_name = access_.Field(whose + "Name");
      if (by_id.empty() && by_name.empty()) continue;
      domain = by_id.empty() ? json{{"name", by_name}} : json{{"id", by_id}};
      break;
    }
    return {{"name", access_.Field(name)}, {"domain", domain}};
  }

  json Identity() const {
    json user = Named("userID", "username", {"domain"});
    const std::string secret = access_.Field("applicationCredentialSecret");
    if (!secret.empty()) {
      json credential = {{"secret", secret}};
      if (const std::string id = access_.Field("applicationCredentialID"); !id.empty()) {
        credential["id"] = id;
      } else {
        credential["name"] = access_.Field("applicationCredentialName");
        credential["user"] = user;
      }
      return {{"identity",
               {{"methods", {"application_credential"}}, {"application_credential", credential}}}};
    }
    user["password"] = access_.Field("password");
    return {{"identity", {{"methods", {"password"}}, {"password", {{"user", user}}}}},
            {"scope", {{"project", Named("tenantID", "tenantName", {"projectDomain", "domain"})}}}};
  }

  Status FindStorage(const json& document) {
    if (!access_.endpoint.empty()) {
      storage_ = Endpoint(access_.endpoint);
      return {};
    }
    const std::string region = access_.Field("region");
    // "internal", or as older programs say it, "internalURL".
    const std::string interface = ValueIn(access_.secret, "interface", "public");
    for (const json& service :
         document.value("token", json::object()).value("catalog", json::array())) {
      if (service.value("type", "") != "object-store") continue;
      for (const json& endpoint : service.value("endpoints", json::array())) {
        if (!interface.starts_with(endpoint.value("interface", "?")) ||
            (!region.empty() && endpoint.value("region", "") != region)) {
          continue;
        }
        storage_ = Endpoint(endpoint.value("url", ""));
        return {};
      }
    }
    return Fail(ErrorKind::kUsage, "no-store",
                fmt::format("read {}: the token's service catalog lists no object store{}",
                            access_.Label(), region.empty() ? "" : " in region " + region),
                Offer("[specify its address with <--store-endpoint>]"));
  }

  Request To(const std::string& object) const {
    return {.path = fmt::format("/{}{}", Encode(access_.bucket), object)};
  }

  Access access_;
  Endpoint storage_{""};
  std::string token_;
  bool has_other_tags_ = false;
};

}  // namespace

Result<std::unique_ptr<Provider>> MakeSwift(const Access& access) {
  if (!access.Has("authURL")) return Lacks(access, "authURL");
  if (!access.Has("password") && !access.Has("token") &&
      !access.Has("applicationCredentialSecret")) {
    return Lacks(access, "password");
  }
  return std::make_unique<Swift>(access);
}

}  // namespace rescue::store
