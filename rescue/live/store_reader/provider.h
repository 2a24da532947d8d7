// The providers: how each lists a bucket, names an object, and wants to be asked. One file each:
// s3.cc, azure.cc, google.cc, swift.cc.
#pragma once

#include "rescue/common/base/json.h"
#include "rescue/live/store_reader/connections.h"
#include "rescue/live/store_reader/sign.h"
#include "rescue/live/store_reader/xml.h"
#include "rescue/repair/store/read_json.h"

namespace rescue::store {

struct Object {
  std::string key;
  std::uint64_t size = 0;  // bytes
  std::string version;     // that is to be read; empty: the only one
  std::string tag;         // changes with the content; empty: not known
};

// True for what etcdbrctl writes: it names every snapshot anew.
bool HasUniqueName(std::string_view key);

struct Listing {
  std::vector<Object> objects;
  std::vector<std::string> notes;  // for people, one line each
};

// Asks until there is an answer that succeeded.
using Ask = std::function<Result<Answer>(const Request& request)>;

class Provider {
 public:
  virtual ~Provider() = default;
  // Gets a token, where the provider wants one; again when it is not taken any more. Errors:
  // "permission", and those of Connections.
  virtual Status LogIn(Connections& /*connections*/, Seconds /*now*/) { return {}; }
  virtual Status Sign(Seconds now, Request& request) const = 0;
  // True when a refusal said what to do otherwise: which region is the right one.
  virtual bool Learn(const Answer& /*refusal*/) { return false; }
  // All objects whose keys begin with `prefix`.
  virtual Result<Listing> List(const std::string& prefix, const Ask& ask) = 0;
  // Without the range and the tag, which are the same everywhere.
  virtual Request Read(const Object& object) const = 0;
};

// The provider's word for a refusal, "" without one. No more of the answer is shown: it may repeat
// the signature.
std::string CodeIn(const Answer& answer);

// Error: kUsage "no-store-secret" when the secret lacks a field.
Result<std::unique_ptr<Provider>> MakeProvider(const Access& access);

// What the providers' files share.

// How etcdbrctl marks a snapshot that no restore may take (v0.31).
inline constexpr std::string_view kExcluded = "x-etcd-snapshot-exclude";

// An endpoint as it was named, in two parts.
struct Endpoint {
  std::string origin;  // "https://host:port"
  std::string path;    // "" or "/path", without a slash at its end

  explicit Endpoint(std::string text);
};

Result<Element> XmlOf(const Answer& answer);
// Whether a <TagSet> says so; `parent` holds it.
bool IsExcluded(const Element& parent);
// A tag as If-Match wants it.
std::string Quoted(const std::string& tag);

// Asks who gives tokens. Errors: those of Connections; "io" when it is busy, "permission" when it
// refuses.
Result<Answer> LogInAt(Connections& connections, const Request& request);
// The token in its answer, which OAuth 2.0 calls so (RFC 6749, section 4.4).
Result<std::string> AskForToken(Connections& connections, const Request& request,
                                const char* field = "access_token");
Request PostForm(const std::string& url, const Fields& form);

std::unexpected<Error> Lacks(const Access& access, std::string_view fields);
Result<std::unique_ptr<Provider>> MakeS3(const Access& access);  // and OSS
Result<std::unique_ptr<Provider>> MakeAzure(const Access& access);
Result<std::unique_ptr<Provider>> MakeGoogle(const Access& access);
Result<std::unique_ptr<Provider>> MakeSwift(const Access& access);

}  // namespace rescue::store
