#include "rescue/live/store_reader/sign.h"

#include <openssl/bio.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <openssl/pem.h>

#include <ctime>
#include <nlohmann/json.hpp>
#include <ranges>

#include "rescue/common/base/checksum.h"

namespace rescue::store {
namespace {

constexpr const char* kHttpDate = "%a, %d %b %Y %H:%M:%S GMT";
constexpr const char* kIsoTime = "%Y%m%dT%H%M%SZ";
constexpr Seconds kTokenLife = 3600;  // no longer one is taken

std::string Hmac(std::string_view key, std::string_view text) {
  std::string mac(kSha256Size, '\0');
  (void)::HMAC(::EVP_sha256(), key.data(), static_cast<int>(key.size()),
               reinterpret_cast<const unsigned char*>(text.data()), text.size(),
               reinterpret_cast<unsigned char*>(mac.data()), nullptr);
  return mac;
}

std::string HashOf(std::string_view text) { return ToHex(Sha256(AsBytes(text))); }

// RFC 4648, section 5, without padding.
std::string UrlBase64(std::string_view text) {
  std::string encoded = ToBase64(AsBytes(text));
  std::ranges::replace(encoded, '+', '-');
  std::ranges::replace(encoded, '/', '_');
  while (encoded.ends_with('=')) encoded.pop_back();
  return encoded;
}

std::optional<std::string> SignRs256(const std::string& private_key, std::string_view text) {
  const std::unique_ptr<BIO, decltype(&::BIO_free)> pem(
      ::BIO_new_mem_buf(private_key.data(), static_cast<int>(private_key.size())), &::BIO_free);
  // An encrypted key asks nobody.
  const auto no_password = [](char*, int, int, void*) { return 0; };
  const std::unique_ptr<EVP_PKEY, decltype(&::EVP_PKEY_free)> key(
      ::PEM_read_bio_PrivateKey(pem.get(), nullptr, no_password, nullptr), &::EVP_PKEY_free);
  const std::unique_ptr<EVP_MD_CTX, decltype(&::EVP_MD_CTX_free)> context(::EVP_MD_CTX_new(),
                                                                          &::EVP_MD_CTX_free);
  if (!key) return std::nullopt;
  std::size_t size = static_cast<std::size_t>(::EVP_PKEY_get_size(key.get()));
  std::string signature(size, '\0');
  if (::EVP_DigestSignInit(context.get(), nullptr, ::EVP_sha256(), nullptr, key.get()) != 1 ||
      ::EVP_DigestSign(context.get(), reinterpret_cast<unsigned char*>(signature.data()), &size,
                       reinterpret_cast<const unsigned char*>(text.data()), text.size()) != 1) {
    return std::nullopt;
  }
  signature.resize(size);
  return signature;
}

// What Amazon and Alibaba call the same things.
struct V4Words {
  std::string_view algorithm;
  std::string_view key;
  std::string_view service;
  std::string_view end;
};

// {"ID/DAY/REGION/SERVICE/END", the signature}
std::pair<std::string, std::string> SignV4(const V4Words& words, const S3Key& key,
                                           const std::string& time, const std::string& canonical) {
  const std::string day = time.substr(0, 8);
  const std::string scope = fmt::format("{}/{}/{}/{}", day, key.region, words.service, words.end);
  std::string signing_key = std::string(words.key) + key.secret;
  for (const std::string_view part :
       {std::string_view(day), std::string_view(key.region), words.service, words.end}) {
    signing_key = Hmac(signing_key, part);
  }
  const std::string signature = Hmac(
      signing_key, fmt::format("{}\n{}\n{}\n{}", words.algorithm, time, scope, HashOf(canonical)));
  return {fmt::format("{}/{}", key.id, scope), ToHex(AsBytes(signature))};
}

}  // namespace

void SignS3(const S3Key& key, Seconds now, Request& request) {
  const std::string time = FormatTime(now, kIsoTime);
  request.headers["x-amz-date"] = time;
  request.headers["x-amz-content-sha256"] = HashOf(request.body);
  if (!key.token.empty()) request.headers["x-amz-security-token"] = key.token;

  auto headers = request.headers;
  headers["host"] = request.Host();
  std::string lines;
  for (const auto& [name, value] : headers) lines += fmt::format("{}:{}\n", name, value);
  const std::string names = fmt::format("{}", fmt::join(std::views::keys(headers), ";"));
  const std::string canonical =
      fmt::format("{}\n{}\n{}\n{}\n{}\n{}", request.method, request.path, EncodeForm(request.query),
                  lines, names, request.headers["x-amz-content-sha256"]);
  const auto [credential, signature] =
      SignV4({"AWS4-HMAC-SHA256", "AWS4", "s3", "aws4_request"}, key, time, canonical);
  request.headers["authorization"] =
      fmt::format("AWS4-HMAC-SHA256 Credential={}, SignedHeaders={}, Signature={}", credential,
                  names, signature);
}

void SignOss(const S3Key& key, const std::string& resource, Seconds now, Request& request) {
  const std::string time = FormatTime(now, kIsoTime);
  request.headers["x-oss-date"] = time;
  request.headers["x-oss-content-sha256"] = "UNSIGNED-PAYLOAD";
  if (!key.token.empty()) request.headers["x-oss-security-token"] = key.token;
  std::string lines;
  for (const auto& [name, value] : request.headers) {
    if (name.starts_with("x-oss-") || name == "content-type" || name == "content-md5") {
      lines += fmt::format("{}:{}\n", name, value);
    }
  }
  // A name without a value has no "=" here.
  std::string query = EncodeForm(request.query) + "&";
  for (std::size_t at = 0; (at = query.find("=&", at)) != std::string::npos;) query.erase(at, 1);
  query.pop_back();
  const std::string canonical =
      fmt::format("{}\n{}\n{}\n{}\n\nUNSIGNED-PAYLOAD", request.method, resource, query, lines);
  const auto [credential, signature] =
      SignV4({"OSS4-HMAC-SHA256", "aliyun_v4", "oss", "aliyun_v4_request"}, key, time, canonical);
  request.headers["authorization"] =
      fmt::format("OSS4-HMAC-SHA256 Credential={},Signature={}", credential, signature);
}

bool SignAzure(const std::string& account, const std::string& key, Seconds now, Request& request) {
  const auto secret = ParseBase64(key);
  if (!secret) return false;
  request.headers["x-ms-date"] = HttpDate(now);
  std::string own;
  for (const auto& [name, value] : request.headers) {
    if (name.starts_with("x-ms-")) own += fmt::format("{}:{}\n", name, value);
  }
  std::string resource = fmt::format("/{}{}", account, request.path);
  for (const auto& [name, value] : request.query) resource += fmt::format("\n{}:{}", name, value);
  // Method, then eleven headers, of which a request that reads has at most these two.
  const std::string text = fmt::format("{}\n\n\n\n\n\n\n\n{}\n\n\n{}\n{}{}", request.method,
                                       ValueIn(request.headers, "if-match"),
                                       ValueIn(request.headers, "range"), own, resource);
  request.headers["authorization"] =
      fmt::format("SharedKey {}:{}", account, ToBase64(AsBytes(Hmac(AsText(*secret), text))));
  return true;
}

std::optional<std::string> GoogleToken(const std::string& email, const std::string& key_id,
                                       const std::string& private_key, const std::string& audience,
                                       Seconds now) {
  const nlohmann::json header = {{"alg", "RS256"}, {"typ", "JWT"}, {"kid", key_id}};
  const nlohmann::json claims = {
      {"iss", email}, {"sub", email}, {"aud", audience}, {"iat", now}, {"exp", now + kTokenLife}};
  const std::string text = UrlBase64(header.dump()) + "." + UrlBase64(claims.dump());
  const auto signature = SignRs256(private_key, text);
  if (!signature) return std::nullopt;
  return text + "." + UrlBase64(*signature);
}

std::string HttpDate(Seconds time) { return FormatTime(time, kHttpDate); }

std::optional<Seconds> ParseHttpDate(const std::string& text) {
  std::tm parts{};
  if (::strptime(text.c_str(), kHttpDate, &parts) == nullptr) return std::nullopt;
  return ::timegm(&parts);
}

}  // namespace rescue::store
