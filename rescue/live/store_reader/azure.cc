// Azure Blob Storage.
#include <ranges>

#include "rescue/live/store_reader/provider.h"

namespace rescue::store {
namespace {

class Azure final : public Provider {
 public:
  explicit Azure(const Access& access)
      : access_(access),
        endpoint_(access.endpoint.empty()
                      ? fmt::format("https://{}.{}", access.Field("storageAccount"),
                                    ValueIn(access.secret, "domain", "blob.core.windows.net"))
                      : access.endpoint) {
    TakeSas(access.Field("sasToken"));
  }

  // A workload's identity: the cluster signed its token, and Entra ID takes it for one of its own.
  Status LogIn(Connections& connections, Seconds /*now*/) override {
    if (!sas_.empty() || access_.Has("storageKey")) return {};
    Fields form = {{"client_id", access_.Field("clientID")},
                   {"grant_type", "client_credentials"},
                   {"scope", "https://storage.azure.com/.default"}};
    if (const std::string secret = access_.Field("clientSecret"); !secret.empty()) {
      form["client_secret"] = secret;
    } else {
      form["client_assertion"] = access_.Field("token");
      form["client_assertion_type"] = "urn:ietf:params:oauth:client-assertion-type:jwt-bearer";
    }
    const Endpoint service(
        ValueIn(access_.secret, "authorityHost", "https://login.microsoftonline.com"));
    const std::string url = fmt::format("{}{}/{}/oauth2/v2.0/token", service.origin, service.path,
                                        access_.Field("tenantID"));
    ASSIGN_OR_RETURN(token_, AskForToken(connections, PostForm(url, form)));
    return {};
  }

  Status Sign(Seconds now, Request& request) const override {
    request.headers["x-ms-version"] = "2021-12-02";
    request.query.insert(sas_.begin(), sas_.end());
    if (!token_.empty()) request.headers["authorization"] = "Bearer " + token_;
    if (!sas_.empty() || !token_.empty() ||
        SignAzure(access_.Field("storageAccount"), access_.Field("storageKey"), now, request)) {
      return {};
    }
    return Fail(ErrorKind::kUsage, "no-store-secret",
                "sign the Azure request: storageKey is not valid base64");
  }

  Request Read(const Object& object) const override {
    return To("/" + Encode(object.key, /*slashes=*/true));
  }

  Result<Listing> List(const std::string& prefix, const Ask& ask) override {
    auto listing = List(prefix, ask, "tags");
    // A key may lack the right to read tags, and some accounts have none.
    if (listing ||
        (listing.error().code != "permission" && listing.error().code != "store-refused")) {
      return listing;
    }
    return List(prefix, ask, "");
  }

 private:
  // What a SAS consists of is added to every query.
  void TakeSas(std::string_view text) {
    while (text.starts_with('?')) text.remove_prefix(1);
    for (const auto each : std::views::split(text, '&')) {
      const std::string_view part(each);
      if (part.empty()) continue;
      const std::size_t equals = std::min(part.find('='), part.size());
      sas_[std::string(part.substr(0, equals))] =
          Decode(part.substr(std::min(equals + 1, part.size())));
    }
  }

  Request To(const std::string& blob) const {
    return {.origin = endpoint_.origin,
            .path = fmt::format("{}/{}{}", endpoint_.path, Encode(access_.bucket), blob)};
  }

  Result<Listing> List(const std::string& prefix, const Ask& ask,
                       const std::string& include) const {
    Listing listing;
    Request request = To("");
    request.query = {{"restype", "container"}, {"comp", "list"}, {"prefix", prefix}};
    if (!include.empty()) request.query["include"] = include;
    for (;;) {
      ASSIGN_OR_RETURN(const Element root, compat::AndThen(ask(request), XmlOf));
      for (const Element& blob : root["Blobs"].children) {
        if (blob.name != "Blob" || IsExcluded(blob["Tags"])) continue;
        const Element& properties = blob["Properties"];
        listing.objects.push_back({blob["Name"].exact_text,
                                   NumberIn(properties["Content-Length"].text), "",
                                   Quoted(properties["Etag"].text)});
      }
      const std::string& next = root["NextMarker"].text;
      if (next.empty()) return listing;
      request.query["marker"] = next;
    }
  }

  Access access_;
  Endpoint endpoint_;
  Fields sas_;
  std::string token_;
};

}  // namespace

Result<std::unique_ptr<Provider>> MakeAzure(const Access& access) {
  if (!access.Has("storageAccount") && (access.endpoint.empty() || access.Has("storageKey"))) {
    return Lacks(access, "storageAccount");
  }
  const bool has_identity = access.Has("clientID") && access.Has("tenantID") &&
                            (access.Has("token") || access.Has("clientSecret"));
  if (!access.Has("sasToken") && !access.Has("storageKey") && !has_identity) {
    return Lacks(access, "storageKey");
  }
  return std::make_unique<Azure>(access);
}

}  // namespace rescue::store
