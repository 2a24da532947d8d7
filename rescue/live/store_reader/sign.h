// What proves to a store who asks. Pure: the same request, key and time give the same signature.
#pragma once

#include "rescue/live/store_reader/connections.h"

namespace rescue::store {

using Seconds = std::int64_t;  // since 1970-01-01 UTC, by the store's clock

struct S3Key {
  std::string id;
  std::string secret;
  std::string token;  // of a session; empty for lasting keys
  std::string region;
};

// AWS Signature Version 4 for service s3, over all headers that the request has (Amazon S3's API
// reference, "Authenticating Requests: Using the Authorization Header"). All that call themselves
// S3-compatible take it, too.
void SignS3(const S3Key& key, Seconds now, Request& request);

// Alibaba's V4, the same with other words. `resource` is "/BUCKET/KEY", encoded, whatever host and
// path the request has.
void SignOss(const S3Key& key, const std::string& resource, Seconds now, Request& request);

// Azure Storage's SharedKey ("Authorize with Shared Key"); `key` is the account's, in base64. False
// when it is not.
bool SignAzure(const std::string& account, const std::string& key, Seconds now, Request& request);

// A JWT signed with a service account's own key, which Google's services take as it is, without a
// token service (RFC 7519, RS256). `audience` is the service, "https://storage.googleapis.com/".
// Nothing when the key is no private key in PEM.
std::optional<std::string> GoogleToken(const std::string& email, const std::string& key_id,
                                       const std::string& private_key, const std::string& audience,
                                       Seconds now);

// "Fri, 18 Dec 2026 05:00:00 GMT", as in HTTP's Date.
std::string HttpDate(Seconds time);
std::optional<Seconds> ParseHttpDate(const std::string& text);

}  // namespace rescue::store
