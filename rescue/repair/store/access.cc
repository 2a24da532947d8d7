#include "rescue/repair/store/access.h"

#include "rescue/common/base/json.h"
#include "rescue/repair/store/credentials.h"

namespace rescue::store {
namespace {

using nlohmann::json;

constexpr std::string_view kSchemes[] = {"s3", "abs", "gs", "swift", "oss"};

// "" for what is no store.
std::string_view SchemeOf(std::string_view from) {
  const std::string_view scheme = from.substr(0, from.find("://"));
  return scheme != from && compat::Contains(kSchemes, scheme) ? scheme : "";
}

}  // namespace

std::string Access::Label() const {
  return fmt::format("{}://{}{}{}", scheme, bucket, prefix.empty() ? "" : "/", prefix);
}

bool IsStore(std::string_view from) { return !SchemeOf(from).empty(); }

Result<Access> ReadAccess(std::string_view from, const AccessOptions& options) {
  Access access;
  access.scheme = SchemeOf(from);
  if (!access.scheme.empty()) {
    std::string_view rest = from.substr(access.scheme.size() + 3);
    const std::size_t slash = std::min(rest.find('/'), rest.size());
    access.bucket = rest.substr(0, slash);
    rest.remove_prefix(slash);
    while (rest.starts_with('/')) rest.remove_prefix(1);
    while (rest.ends_with('/')) rest.remove_suffix(1);
    access.prefix = rest;
  }
  if (access.bucket.empty()) {
    return Fail(ErrorKind::kUsage, "bad-store",
                fmt::format("read {}: the URL has no bucket name", from),
                "use a URL such as s3://BUCKET/PREFIX; abs://, gs://, swift:// and oss:// are also "
                "supported");
  }
  ASSIGN_OR_RETURN(access.secret, options.secret.empty()
                                      ? FindCredentials(access.scheme)
                                      : ReadSecret(access.scheme, options.secret));
  if (access.secret.empty()) {
    return Fail(ErrorKind::kUsage, "no-store-secret",
                fmt::format("read {}: no credentials found for the object store", access.Label()),
                Offer("pass the credentials of the cluster's backup job[ with <--store-secret>] "
                      "(in the rescue image, as the credential etcd-rescue.store-secret); or: ") +
                    HintFor(access));
  }
  access.endpoint = options.endpoint.empty() ? access.Field("endpoint") : options.endpoint;
  while (access.endpoint.ends_with('/')) access.endpoint.pop_back();
  access.ca = access.Field("trustedCaCert");
  if (!options.ca.empty()) {
    ASSIGN_OR_RETURN(access.ca, ReadText(options.ca));
  }
  return access;
}

NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(Access, scheme, bucket, prefix, endpoint, ca,
                                                secret)

std::string ToText(const Access& access) {
  return json(access).dump(-1, ' ', /*ensure_ascii=*/true, json::error_handler_t::replace);
}

Result<Access> FromText(std::string_view text) {
  ASSIGN_OR_RETURN(const json document, ParseJson(text));
  return document.get<Access>();
}

}  // namespace rescue::store
