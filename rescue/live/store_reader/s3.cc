// S3, what is compatible with it, and Alibaba's OSS, which differs in its hosts and signature only.
#include <openssl/evp.h>

#include "rescue/live/store_reader/connections.h"
#include "rescue/live/store_reader/provider.h"

namespace rescue::store {
namespace {

// How stores say that a bucket is to be named by the host: OSS, Tencent's COS, Huawei's OBS,
// Volcengine's TOS.
constexpr std::string_view kWantBucketInHost[] = {"SecondLevelDomainForbidden",
                                                  "PathStyleDomainForbidden",
                                                  "VirtualHostDomainRequired", "InvalidPathAccess"};

// What a versioned bucket still has of one key, the newest first.
struct History {
  std::vector<Object> versions;
  bool deleted = false;
};

Object ObjectOf(const Element& element) {
  return {element["Key"].exact_text, NumberIn(element["Size"].text), "",
          Quoted(element["ETag"].text)};
}

class S3 : public Provider {
 public:
  explicit S3(const Access& access)
      : access_(access),
        key_{access.Field("accessKeyID"), access.Field("secretAccessKey"),
             access.Field("sessionToken"), access.Field("region")} {}

  bool Learn(const Answer& refusal) override {
    const auto root = ParseXml(refusal.body);
    if (root && compat::Contains(kWantBucketInHost, (*root)["Code"].text)) {
      return std::exchange(by_path_, false);
    }
    std::string region = refusal.Header("x-amz-bucket-region");
    if (region.empty() && root) region = (*root)["Region"].text;
    return !region.empty() && std::exchange(key_.region, region) != region;
  }

  Request Read(const Object& object) const override {
    Request request = To(object.key);
    if (!object.version.empty()) request.query["versionId"] = object.version;
    const auto key = ParseBase64(access_.Field("sseCustomerKey"));
    if (!key || key->empty()) return request;
    std::array<std::byte, EVP_MAX_MD_SIZE> digest{};
    unsigned size = 0;
    (void)::EVP_Digest(key->data(), key->size(), reinterpret_cast<unsigned char*>(digest.data()),
                       &size, ::EVP_md5(), nullptr);
    const std::string start = "x-amz-server-side-encryption-customer-";
    request.headers[start + "algorithm"] = "AES256";
    request.headers[start + "key"] = ToBase64(*key);
    request.headers[start + "key-md5"] = ToBase64(std::span(digest).first(size));
    return request;
  }

  Result<Listing> List(const std::string& prefix, const Ask& ask) override {
    Request about = To("");
    about.query["versioning"] = "";
    auto answer = ask(about);
    if (!answer && answer.error().code == "store-refused") {
      // Amazon's newer regions refuse who comes from another one, and do not say which they are,
      // but to this question.
      Request head = To("");
      head.method = "HEAD";
      if (ask(head)) answer = ask(about);
    }
    // Who may not ask this gets the plain list.
    if (!answer && answer.error().code != "permission" && answer.error().code != "store-refused") {
      return Fail(answer.error());
    }
    const auto root = answer ? ParseXml(answer->body) : std::nullopt;
    if (!root || (*root)["Status"].text.empty()) return ListNewest(prefix, ask);
    if (auto listing = ListVersions(prefix, ask)) return listing;
    ASSIGN_OR_RETURN(Listing plain, ListNewest(prefix, ask));
    plain.notes.emplace_back(
        "deleted backups are not shown: the bucket is versioned, but the credentials are not "
        "allowed to list versions");
    return plain;
  }

 protected:
  // Path and query only: which host it goes to may be learned between two attempts, and so Sign
  // completes it.
  static Request To(const std::string& key) {
    return {.path = key.empty() ? "" : "/" + Encode(key, /*slashes=*/true)};
  }

  void Complete(const Endpoint& endpoint, bool has_bucket, Request& request) const {
    request.origin = endpoint.origin;
    if (by_path_) {
      request.path.insert(0, "/" + Encode(access_.bucket));
    } else if (!has_bucket) {
      request.origin.insert(request.origin.find("://") + 3, access_.bucket + ".");
    }
    request.path.insert(0, endpoint.path);
    if (request.path.empty()) request.path = "/";
  }

  Access access_;
  S3Key key_;
  bool by_path_ = false;

 private:
  static Result<Listing> ListNewest(const std::string& prefix, const Ask& ask) {
    Listing listing;
    Request request = To("");
    request.query = {{"list-type", "2"}, {"prefix", prefix}};
    for (;;) {
      ASSIGN_OR_RETURN(const Element root, compat::AndThen(ask(request), XmlOf));
      for (const Element& each : root.children) {
        if (each.name == "Contents") listing.objects.push_back(ObjectOf(each));
      }
      if (root["IsTruncated"].text != "true") return listing;
      request.query["continuation-token"] = root["NextContinuationToken"].text;
    }
  }

  // Of etcdbrctl's snapshots as itself does it: the oldest version is what it wrote; later ones came
  // from somebody else, and so did a deletion, unless a tag says that the snapshot was excluded.
  // Others write each night's backup under the same name, and delete what was bad: of these the
  // newest version counts.
  static Result<Listing> ListVersions(const std::string& prefix, const Ask& ask) {
    std::map<std::string, History> keys;
    Request request = To("");
    request.query = {{"versions", ""}, {"prefix", prefix}};
    for (;;) {
      ASSIGN_OR_RETURN(const Element root, compat::AndThen(ask(request), XmlOf));
      for (const Element& each : root.children) {
        if (each.name == "DeleteMarker" && each["IsLatest"].text == "true") {
          keys[each["Key"].exact_text].deleted = true;
        }
        if (each.name != "Version") continue;
        Object object = ObjectOf(each);
        object.version = each["VersionId"].text;
        keys[object.key].versions.push_back(std::move(object));
      }
      if (root["IsTruncated"].text != "true") break;
      request.query["key-marker"] = root["NextKeyMarker"].exact_text;
      request.query["version-id-marker"] = root["NextVersionIdMarker"].text;
    }
    return Chosen(keys, ask);
  }

  static Result<Listing> Chosen(std::map<std::string, History>& keys, const Ask& ask) {
    Listing listing;
    std::size_t deleted = 0;
    std::size_t replaced = 0;
    std::size_t gone = 0;
    std::size_t renewed = 0;
    bool may_read_tags = true;
    for (auto& [key, history] : keys) {
      if (history.versions.empty()) continue;
      const bool is_renewed = history.versions.front().tag != history.versions.back().tag;
      if (!HasUniqueName(key)) {
        gone += history.deleted ? 1 : 0;
        renewed += is_renewed && !history.deleted ? 1 : 0;
        if (!history.deleted) listing.objects.push_back(std::move(history.versions.front()));
        continue;
      }
      Object& oldest = history.versions.back();
      if (history.deleted) {
        Request request = To(oldest.key);
        request.query = {{"tagging", ""}, {"versionId", oldest.version}};
        if (may_read_tags) {
          const auto answer = ask(request);
          if (!answer && answer.error().code == "io") return Fail(answer.error());
          // Not excluded, as etcdbrctl sees it: the content will prove itself.
          may_read_tags = answer.has_value();
          const auto root = answer ? ParseXml(answer->body) : std::nullopt;
          if (root && IsExcluded(*root)) continue;
        }
        ++deleted;
      }
      if (is_renewed) ++replaced;
      listing.objects.push_back(std::move(oldest));
    }
    const auto say = [&](std::size_t count, std::string_view what) {
      if (count > 0)
        listing.notes.push_back(
            fmt::format("{} {}", Plural(count, "# object was", "# objects were"), what));
    };
    say(deleted, fmt::format("deleted; etcd-rescue uses the versions that remain in the bucket{}",
                             may_read_tags ? ""
                                           : " (the credentials are not allowed to read the tags "
                                             "that mark backups as excluded)"));
    say(replaced, "overwritten; the original versions are used");
    say(renewed,
        "overwritten; the latest versions are used, and older versions remain in the bucket");
    say(gone, "deleted; deleted objects are ignored, although the bucket still has their versions");
    return listing;
  }
};

class Amazon final : public S3 {
 public:
  explicit Amazon(const Access& access) : S3(access) {
    // An endpoint of Amazon's own is for one region only, and that may be the wrong one.
    const std::string host = Server::Of(access.endpoint).host;
    const std::size_t end = host.find(".amazonaws.com");
    if (host.starts_with("s3") && end != std::string::npos &&
        !host.substr(0, end).substr(std::min<std::size_t>(3, end)).contains('.')) {
      if (key_.region.empty() && end > 3) key_.region = host.substr(3, end - 3);
      access_.endpoint.clear();
    }
    by_path_ = access.Field("s3ForcePathStyle") != "false" &&
               (!access_.endpoint.empty() || access.bucket.contains('.'));
    if (key_.region.empty()) key_.region = "us-east-1";
  }

  // With a role instead of a key: a token of the cluster's, for a key that lasts an hour.
  Status LogIn(Connections& connections, Seconds /*now*/) override {
    if (access_.Has("accessKeyID")) return {};
    const std::string service = ValueIn(access_.secret, "stsEndpoint", HostOf("sts"));
    const Fields form = {{"Action", "AssumeRoleWithWebIdentity"},
                         {"Version", "2011-06-15"},
                         {"RoleArn", access_.Field("roleARN")},
                         {"RoleSessionName", "etcd-rescue"},
                         {"WebIdentityToken", access_.Field("token")}};
    ASSIGN_OR_RETURN(const Element root,
                     compat::AndThen(LogInAt(connections, PostForm(service, form)), XmlOf));
    const Element& given = root["AssumeRoleWithWebIdentityResult"]["Credentials"];
    key_.id = given["AccessKeyId"].text;
    key_.secret = given["SecretAccessKey"].text;
    key_.token = given["SessionToken"].text;
    return {};
  }

  Status Sign(Seconds now, Request& request) const override {
    const Endpoint endpoint(access_.endpoint.empty() ? HostOf("s3") : access_.endpoint);
    Complete(endpoint, /*has_bucket=*/false, request);
    SignS3(key_, now, request);
    return {};
  }

 private:
  std::string HostOf(std::string_view service) const {
    return fmt::format("https://{}.{}.amazonaws.{}", service, key_.region,
                       key_.region.starts_with("cn-")     ? "com.cn"
                       : key_.region.starts_with("eusc-") ? "eu"
                                                          : "com");
  }
};

class Alibaba final : public S3 {
 public:
  explicit Alibaba(const Access& access) : S3(access), endpoint_(access.endpoint) {
    const std::string host = Server::Of(access.endpoint).host;
    // A domain of the customer's stands for the bucket.
    has_bucket_ = !host.contains("aliyuncs.com") && !host.starts_with("oss-");
    by_path_ = access.Field("s3ForcePathStyle") == "true";
    if (key_.region.empty()) key_.region = RegionIn(host);
  }

  Status Sign(Seconds now, Request& request) const override {
    const std::string resource =
        fmt::format("/{}{}", Encode(access_.bucket), request.path.empty() ? "/" : request.path);
    Complete(endpoint_, has_bucket_, request);
    SignOss(key_, resource, now, request);
    return {};
  }

  const std::string& region() const { return key_.region; }

 private:
  // oss-cn-hangzhou.aliyuncs.com, oss-cn-hangzhou-internal.aliyuncs.com,
  // cn-hangzhou.oss.aliyuncs.com
  static std::string RegionIn(const std::string& host) {
    std::string region;
    if (const auto begin = host.find("oss-"); begin != std::string::npos) {
      region = host.substr(begin + 4, host.find('.', begin) - begin - 4);
    } else if (const auto end = host.find(".oss."); end != std::string::npos) {
      region = host.substr(0, end);
    }
    if (region.ends_with("-internal")) region.resize(region.size() - 9);
    return region;
  }

  Endpoint endpoint_;
  bool has_bucket_;
};

}  // namespace

Result<std::unique_ptr<Provider>> MakeS3(const Access& access) {
  const bool is_oss = access.scheme == "oss";
  const bool has_role = !is_oss && access.Has("roleARN");
  if (has_role && !access.Has("accessKeyID")) {
    if (!access.Has("token")) return Lacks(access, "token for their roleARN");
    return std::make_unique<Amazon>(access);
  }
  for (const char* const field : {"accessKeyID", "secretAccessKey"}) {
    if (!access.Has(field)) return Lacks(access, field);
  }
  if (!is_oss) return std::make_unique<Amazon>(access);
  if (access.endpoint.empty()) {
    return Lacks(access, "storageEndpoint, such as https://oss-REGION.aliyuncs.com");
  }
  auto provider = std::make_unique<Alibaba>(access);
  if (provider->region().empty()) return Lacks(access, "region, such as cn-hangzhou");
  return provider;
}

}  // namespace rescue::store
