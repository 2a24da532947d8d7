#include "rescue/repair/store/credentials.h"

#include <cstdlib>
#include <filesystem>
#include <ranges>

#include "rescue/common/base/json.h"
#include "rescue/common/base/text_encoding.h"
#include "rescue/common/base/unique_fd.h"

namespace rescue::store {
namespace {

namespace fs = std::filesystem;
using nlohmann::json;

constexpr std::size_t kLargestFile = 4 * kMiB;
constexpr std::size_t kSseKeySize = 32;

// Every name that somebody gives a field: a variable, an older or a provider's own word. Later rows
// win.
struct OtherName {
  std::string_view scheme;  // empty: all
  std::string_view name;
  std::string_view field;
};
constexpr OtherName kNames[] = {
    {"", "regionName", "region"},
    {"", "storageEndpoint", "endpoint"},
    {"", "storageAPIEndpoint", "endpoint"},
    {"", "accessKeySecret", "secretAccessKey"},
    {"s3", "AWS_ACCESS_KEY_ID", "accessKeyID"},
    {"s3", "AWS_SECRET_ACCESS_KEY", "secretAccessKey"},
    {"s3", "AWS_SESSION_TOKEN", "sessionToken"},
    {"s3", "AWS_DEFAULT_REGION", "region"},
    {"s3", "AWS_REGION", "region"},
    {"s3", "AWS_ENDPOINT_URL", "endpoint"},
    {"s3", "AWS_ENDPOINT_URL", "stsEndpoint"},
    {"s3", "AWS_ENDPOINT_URL_S3", "endpoint"},
    {"s3", "AWS_ENDPOINT_URL_STS", "stsEndpoint"},
    {"s3", "AWS_ROLE_ARN", "roleARN"},
    {"s3", "AWS_WEB_IDENTITY_TOKEN_FILE", "tokenPath"},
    {"s3", "AWS_CA_BUNDLE", "caFile"},
    {"s3", "AWS_CONTAINER_CREDENTIALS_FULL_URI", "AWS_CREDENTIAL_SOURCE"},
    {"s3", "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI", "AWS_CREDENTIAL_SOURCE"},
    // A secret of K3s and RKE2, or their config.yaml.
    {"s3", "etcd-s3-access-key", "accessKeyID"},
    {"s3", "etcd-s3-secret-key", "secretAccessKey"},
    {"s3", "etcd-s3-session-token", "sessionToken"},
    {"s3", "etcd-s3-region", "region"},
    {"s3", "etcd-s3-endpoint", "endpoint"},
    {"s3", "etcd-s3-insecure", "disableSSL"},
    {"s3", "etcd-s3-skip-ssl-verify", "insecureSkipVerify"},
    {"s3", "ECS_ACCESS_KEY_ID", "accessKeyID"},
    {"s3", "ECS_SECRET_ACCESS_KEY", "secretAccessKey"},
    {"s3", "ECS_ENDPOINT", "endpoint"},
    {"s3", "ECS_DISABLE_SSL", "disableSSL"},
    {"s3", "ECS_INSECURE_SKIP_VERIFY", "insecureSkipVerify"},
    {"abs", "AZURE_STORAGE_ACCOUNT", "storageAccount"},
    {"abs", "AZURE_STORAGE_KEY", "storageKey"},
    {"abs", "AZURE_STORAGE_SAS_TOKEN", "sasToken"},
    {"abs", "AZURE_STORAGE_CONNECTION_STRING", "connectionString"},
    {"abs", "AccountName", "storageAccount"},
    {"abs", "AccountKey", "storageKey"},
    {"abs", "SharedAccessSignature", "sasToken"},
    {"abs", "BlobEndpoint", "endpoint"},
    {"abs", "AZURE_CLIENT_ID", "clientID"},
    {"abs", "AZURE_CLIENT_SECRET", "clientSecret"},
    {"abs", "AZURE_TENANT_ID", "tenantID"},
    {"abs", "AZURE_AUTHORITY_HOST", "authorityHost"},
    {"abs", "AZURE_FEDERATED_TOKEN_FILE", "tokenPath"},
    {"gs", "GOOGLE_OAUTH_ACCESS_TOKEN", "accessToken"},
    {"gs", "CLOUDSDK_AUTH_ACCESS_TOKEN", "accessToken"},
    {"gs", "credential_source.file", "tokenPath"},
    {"swift", "OS_AUTH_URL", "authURL"},
    {"swift", "OS_DOMAIN_ID", "domainID"},
    {"swift", "OS_DOMAIN_NAME", "domainName"},
    {"swift", "OS_USER_DOMAIN_ID", "domainID"},
    {"swift", "OS_USER_DOMAIN_NAME", "domainName"},
    {"swift", "OS_PROJECT_DOMAIN_ID", "projectDomainID"},
    {"swift", "OS_PROJECT_DOMAIN_NAME", "projectDomainName"},
    {"swift", "OS_TENANT_ID", "tenantID"},
    {"swift", "OS_TENANT_NAME", "tenantName"},
    {"swift", "OS_PROJECT_ID", "tenantID"},
    {"swift", "OS_PROJECT_NAME", "tenantName"},
    {"swift", "OS_REGION_NAME", "region"},
    {"swift", "OS_ENDPOINT_TYPE", "interface"},
    {"swift", "OS_INTERFACE", "interface"},
    {"swift", "OS_STORAGE_URL", "endpoint"},
    {"swift", "OS_USER_ID", "userID"},
    {"swift", "OS_USERNAME", "username"},
    {"swift", "OS_PASSWORD", "password"},
    {"swift", "OS_TOKEN", "token"},
    {"swift", "OS_APPLICATION_CREDENTIAL_ID", "applicationCredentialID"},
    {"swift", "OS_APPLICATION_CREDENTIAL_NAME", "applicationCredentialName"},
    {"swift", "OS_APPLICATION_CREDENTIAL_SECRET", "applicationCredentialSecret"},
    {"swift", "OS_AUTH_TYPE", "authType"},
    {"swift", "OS_CACERT", "caFile"},
    {"swift", "OS_INSECURE", "insecureSkipVerify"},
    {"oss", "ALIBABA_CLOUD_ACCESS_KEY_ID", "accessKeyID"},
    {"oss", "ALIBABA_CLOUD_ACCESS_KEY_SECRET", "secretAccessKey"},
    {"oss", "ALIBABA_CLOUD_SECURITY_TOKEN", "sessionToken"},
    {"oss", "OSS_ACCESS_KEY_ID", "accessKeyID"},
    {"oss", "OSS_ACCESS_KEY_SECRET", "secretAccessKey"},
    {"oss", "OSS_SESSION_TOKEN", "sessionToken"},
    {"oss", "OSS_REGION", "region"},
    {"oss", "OSS_ENDPOINT", "endpoint"},
};

// Logins that are not done here, by what a secret says of them.
constexpr std::pair<std::string_view, std::string_view> kElsewhere[] = {
    {"AWS_CREDENTIAL_SOURCE", "the instance metadata service"},
    {"AWS_SSO_SESSION", "a browser login (SSO)"},
    {"AWS_SSO_START_URL", "a browser login (SSO)"},
    {"AWS_CREDENTIAL_PROCESS", "an external credential program"},
    {"AWS_SOURCE_PROFILE", "a role assumed through another profile"},
    {"credential_source.environment_id", "the instance metadata service"},
    {"credential_source.url", "the instance metadata service"},
    {"credential_source.executable.command", "an external credential program"},
    {"source_credentials.type", "impersonation of another account"},
};

// Variables that name a JSON file or a folder.
constexpr std::pair<std::string_view, const char*> kFiles[] = {
    {"s3", "AWS_APPLICATION_CREDENTIALS_JSON"},
    {"s3", "AWS_APPLICATION_CREDENTIALS"},
    {"s3", "OPENSHIFT_APPLICATION_CREDENTIALS_JSON"},
    {"s3", "OPENSHIFT_APPLICATION_CREDENTIALS"},
    {"abs", "AZURE_APPLICATION_CREDENTIALS_JSON"},
    {"abs", "AZURE_APPLICATION_CREDENTIALS"},
    {"gs", "GOOGLE_APPLICATION_CREDENTIALS"},
    {"swift", "OPENSTACK_APPLICATION_CREDENTIALS_JSON"},
    {"swift", "OPENSTACK_APPLICATION_CREDENTIALS"},
    {"oss", "ALICLOUD_APPLICATION_CREDENTIALS_JSON"},
    {"oss", "ALICLOUD_APPLICATION_CREDENTIALS"},
};

// What the providers' own programs keep: a variable with the path, and the usual place.
struct UsualFile {
  std::string_view scheme;
  const char* variable;
  std::string_view path;  // below the home directory, unless it begins with a slash
};
constexpr UsualFile kUsualFiles[] = {
    {"s3", "AWS_CONFIG_FILE", ".aws/config"},
    {"s3", "AWS_SHARED_CREDENTIALS_FILE", ".aws/credentials"},
    {"gs", "", ".config/gcloud/application_default_credentials.json"},
    {"swift", "", "/etc/openstack/clouds.yaml"},
    {"swift", "", "/etc/openstack/secure.yaml"},
    {"swift", "OS_CLIENT_CONFIG_FILE", ".config/openstack/clouds.yaml"},
    {"swift", "OS_CLIENT_SECURE_FILE", ".config/openstack/secure.yaml"},
};

// A variable; "" when it is not set.
std::string Environment(const std::string& name) {
  const char* const value =
      name.empty() ? nullptr : std::getenv(name.c_str());  // NOLINT(concurrency-mt-unsafe)
  return value == nullptr ? "" : value;
}

std::string UpperCase(std::string text) {
  for (char& c : text) {
    if (c >= 'a' && c <= 'z') c = static_cast<char>(c - 'a' + 'A');
  }
  return text;
}

// Without what editors and shells add.
std::string Plain(const std::string& text) { return std::string(Trimmed(PlainText(text))); }

// NAME=VALUE, perhaps below a [section]. Values may look strange, and so the first line that is no
// comment has to be known.
bool IsLines(std::string_view text) {
  while (text.starts_with('#') && text.contains('\n')) text = Trimmed(text.substr(text.find('\n')));
  const std::string_view line = Trimmed(text.substr(0, text.find('\n')));
  return line.starts_with("export ") ||
         (line.starts_with('[') && line.ends_with(']') && text.size() > line.size()) ||
         std::ranges::any_of(kNames, [&](const OtherName& row) {
           const std::string name(Trimmed(line.substr(0, line.find('='))));
           return LowerCase(name) == LowerCase(std::string(row.name));
         });
}

// As it stands in the file: YAML has numbers without quotes.
std::string TextOf(const json& value) {
  if (value.is_string()) return value.get<std::string>();
  return value.is_primitive() && !value.is_null() ? value.dump() : "";
}

// Reads one secret, in whatever form it comes.
class SecretReader {
 public:
  explicit SecretReader(std::string_view scheme) : scheme_(scheme) {}

  Fields fields;

  void Set(std::string_view name, std::string value) {
    if (name == "sseCustomerKey") {
      // Raw bytes, as up to v0.36; perhaps with a line break behind them.
      const std::string trimmed(Trimmed(value));
      const std::string& key = value.size() == kSseKeySize ? value : trimmed;
      fields["sseCustomerKey"] = key.size() == kSseKeySize ? ToBase64(AsBytes(key)) : key;
      return;
    }
    value = Plain(value);
    if (value.empty()) return;
    bool is_known = false;
    const std::string lower = LowerCase(std::string(name));
    for (const OtherName& row : kNames) {
      if (!row.scheme.empty() && row.scheme != scheme_) continue;
      const bool is_field = !is_known && lower == LowerCase(std::string(row.field));
      if (!is_field && lower != LowerCase(std::string(row.name))) continue;
      fields[std::string(row.field)] = value;
      is_known = true;
    }
    if (lower == "os_verify") {
      fields["insecureSkipVerify"] = value == "false" ? "true" : "";
    } else if (!is_known) {
      fields[std::string(name)] = value;
    }
  }

  // One file; `name` is what it is called.
  Status TakeFile(const std::string& name, const std::string& content) {
    std::string text = name == "sseCustomerKey" ? "" : Plain(content);
    const bool is_yaml = std::ranges::any_of(
        std::initializer_list<std::string>{"clouds:", "apiVersion:", "kind:", "etcd-s3"},
        [&](const std::string& start) {
          return text.starts_with(start) || text.contains("\n" + start);
        });
    // Copied with what stood around it: a fence, a comment.
    const std::size_t start = text.find("\n{");
    if (!is_yaml && start != std::string::npos && !text.starts_with('{') && !IsLines(text)) {
      text = text.substr(start + 1, text.rfind('}') - start);
    }
    if (text.starts_with('{') || is_yaml) {
      auto document = ParseDocument(text);
      if (!document && is_yaml) document.error().code = "bad-store-secret";
      if (!document) return Fail(std::move(document).error());
      try {
        return TakeDocument(*document);
      } catch (const json::exception&) {  // a field of another type than everywhere else
        return Fail(ErrorKind::kUsage, "bad-store-secret", "unrecognized credentials format");
      }
    }
    // As AWS' console gives a new key.
    constexpr std::string_view kTable = "Access key ID,Secret access key\n";
    if (IsLines(text)) {
      TakeLines(text);
    } else if (text.starts_with(kTable)) {
      const std::string row = text.substr(kTable.size());
      const std::size_t comma = std::min(row.find(','), row.size() - 1);
      Set("accessKeyID", row.substr(0, comma));
      Set("secretAccessKey", row.substr(comma + 1, row.find('\n') - comma));
    } else {
      Set(name, content);
    }
    return {};
  }

  // Of a folder, or of a Kubernetes Secret. etcdbrctl reads the first file of JSON alone; Google's
  // has others beside it.
  Status TakeFiles(const Fields& files) {
    const auto first =
        std::ranges::find_if(files, [](const auto& file) { return file.first.ends_with(".json"); });
    const bool is_alone = first != files.end() && scheme_ != "gs";
    for (const auto& [name, text] : files) {
      if (!is_alone || !name.ends_with(".json") || text == first->second) continue;
      return Fail(ErrorKind::kUsage, "bad-store-secret",
                  fmt::format("found both {} and {}, and their content differs",
                              Printable(first->first), Printable(name)),
                  Offer("[specify the correct file with <--store-secret>]"));
    }
    for (const auto& [name, text] : files) {
      if (is_alone && name != first->first) continue;
      Status taken = TakeFile(name, text);
      if (!taken) return Fail(std::move(taken.error().Within("read " + Printable(name))));
    }
    return {};
  }

  // What the fields point to. Whoever talks to the store may not open files.
  Status Complete() {
    for (const auto each : std::views::split(fields["connectionString"], ';')) {
      const std::string_view part(each);
      const std::size_t equals = std::min(part.find('='), part.size());
      const std::string value(part.substr(std::min(equals + 1, part.size())));
      if (part.starts_with("EndpointSuffix=")) {
        fields["domain"] = "blob." + value;
      } else if (equals < part.size()) {
        Set(part.substr(0, equals), value);
      }
    }
    fields.erase("connectionString");
    // The endpoints of K3s, ECS and OCS may have no scheme.
    if (std::string& endpoint = fields["endpoint"];
        fields["disableSSL"] == "true" && !endpoint.empty() && !endpoint.contains("://")) {
      endpoint.insert(0, "http://");
    }
    const auto has = [this](const char* field) { return !fields[field].empty(); };
    const bool has_more =
        has("token") || has("accessKeyID") || has("storageKey") || has("sasToken");
    if (has("tokenPath") && !has_more) {
      ASSIGN_OR_RETURN(
          std::string token,
          ReadText(fields["tokenPath"],
                   "find the pod's token file on its node, under /var/lib/kubelet/pods/, and add "
                   "its content to the credentials as `token`"));
      token = Plain(token);
      if (token.starts_with('{')) {
        ASSIGN_OR_RETURN(const json document, ParseJson(token));
        const json value =
            document.value(fields["credential_source.format.subject_token_field_name"], json());
        token = value.is_string() ? value.get<std::string>() : "";
      }
      fields["token"] = token;
    }
    if (has("caFile") && !has("trustedCaCert")) {
      ASSIGN_OR_RETURN(fields["trustedCaCert"], ReadText(fields["caFile"]));
    }
    std::erase_if(fields, [](const auto& field) { return field.second.empty(); });
    return {};
  }

 private:
  Status TakeDocument(const json& document) {
    if (document.contains("clouds")) return TakeCloud(document["clouds"]);
    const json kind = document.value("kind", json());
    if (kind == "List" && document.contains("items") && document["items"].size() == 1) {
      return TakeDocument(document["items"][0]);
    }
    if (kind == "List") {
      return Fail(
          ErrorKind::kUsage, "bad-store-secret",
          "the credentials file is a Kubernetes List that does not contain exactly one Secret",
          "export a single Secret with `kubectl get secret NAME -o json`");
    }
    if (kind != "Secret") return TakeFields("", document);
    Fields files;
    for (const char* const part : {"data", "stringData"}) {
      const json entries = document.value(part, json::object());
      for (const auto& [name, value] : entries.items()) {
        const std::string text = TextOf(value);
        const auto plain =
            std::string_view(part) == "data" ? ParseBase64(text) : ToBytes(AsBytes(text));
        if (!plain) {
          return Fail(ErrorKind::kUsage, "bad-store-secret",
                      fmt::format("{} is not valid base64", Printable(name)));
        }
        files[name] = AsText(*plain);
      }
    }
    return TakeFiles(files);
  }

  Status TakeFields(const std::string& within, const json& document) {
    for (const auto& [name, value] : document.items()) {
      if (value.is_object()) RETURN_IF_ERROR(TakeFields(within + name + ".", value));
      if (value.is_primitive()) RETURN_IF_ERROR(TakeFile(within + name, TextOf(value)));
    }
    return {};
  }

  // A cloud's fields are OpenStack's variables, in small letters.
  Status TakeCloud(const json& clouds) {
    std::string name = Environment("OS_CLOUD");
    if (name.empty() && clouds.size() == 1) name = clouds.items().begin().key();
    const auto cloud = clouds.find(name);
    if (cloud == clouds.end()) {
      std::vector<std::string> names;
      for (const auto& [each, value] : clouds.items()) names.push_back(Printable(each));
      return Fail(ErrorKind::kUsage, "no-store-secret",
                  fmt::format("cloud {} not found", ShellWord(name)),
                  fmt::format("set OS_CLOUD to one of: {}", fmt::join(names, ", ")));
    }
    json flat = *cloud;
    if (const json auth = flat.value("auth", json()); auth.is_object()) flat.update(auth);
    for (const auto& [field, value] : flat.items()) {
      Set("OS_" + UpperCase(field), TextOf(value));
    }
    return {};
  }

  // A profile of AWS's, or lines of a shell. Of several sections the chosen one counts; an indented
  // line belongs to the one before it.
  void TakeLines(std::string_view text) {
    std::string profile = Environment("AWS_PROFILE");
    if (profile.empty()) profile = Environment("AWS_DEFAULT_PROFILE");
    if (profile.empty()) profile = "default";
    std::map<std::string, Fields> sections;
    std::string section = profile;
    std::string above;
    for (const auto each : std::views::split(text, '\n')) {
      const std::string_view whole(each);
      std::string_view line = Trimmed(whole);
      if (line.starts_with('[')) {
        line = Trimmed(line.substr(1, line.find(']') - 1));
        if (line.starts_with("profile ")) line = Trimmed(line.substr(8));
        section = line;
        continue;
      }
      if (line.starts_with("export ")) line.remove_prefix(7);
      const std::size_t equals = line.find('=');
      if (equals == std::string_view::npos || line.starts_with('#') || line.starts_with(';'))
        continue;
      std::string name(Trimmed(line.substr(0, equals)));
      std::string_view value = Trimmed(line.substr(equals + 1));
      if (value.size() > 1 && (value[0] == '"' || value[0] == '\'') && value.back() == value[0]) {
        value = value.substr(1, value.size() - 2);
      }
      const bool is_below = whole.starts_with(' ') || whole.starts_with('\t');
      if (!is_below) above = name;
      sections[section][is_below ? fmt::format("{}.{}", above, name) : name] = value;
    }
    Fields& chosen = sections[profile];
    const Fields& services = sections["services " + chosen["services"]];
    if (const auto s3 = services.find("s3.endpoint_url"); s3 != services.end()) {
      chosen["endpoint_url"] = s3->second;
    }
    for (const auto& [name, value] : chosen) {
      const std::string variable = UpperCase(name);
      const bool is_known = compat::Contains(kNames, variable, &OtherName::name);
      Set(is_known ? variable : "AWS_" + variable, value);
    }
  }

  std::string_view scheme_;
};

// Reads the Secret that a variable of etcdbrctl names. If it has no endpoint, etcdbrctl takes one
// from the file next to Google's key, or from a variable.
Result<Fields> ReadPodSecret(std::string_view scheme, const std::string& path) {
  ASSIGN_OR_RETURN(Fields fields, ReadSecret(scheme, path));
  std::vector<std::string> endpoints;
  if (scheme == "gs") {
    const std::string beside = fs::path(path).replace_filename("storageAPIEndpoint");
    ASSIGN_OR_RETURN(const auto text, ReadSmallFile(beside, kLargestFile));
    endpoints = {text ? Plain(std::string(AsText(*text))) : "",
                 Environment("GOOGLE_STORAGE_API_ENDPOINT")};
  } else if (scheme == "s3") {
    endpoints = {Environment("AWS_ENDPOINT_URL_S3"), Environment("AWS_ENDPOINT_URL")};
  }
  for (const std::string& endpoint : endpoints) {
    if (!endpoint.empty() && !fields.empty()) fields.emplace("endpoint", endpoint);
  }
  return fields;
}

}  // namespace

Result<std::string> ReadText(const std::string& path, std::string_view hint) {
  ASSIGN_OR_RETURN(const auto bytes, ReadSmallFile(path, kLargestFile));
  if (bytes) return std::string(AsText(*bytes));
  return Fail(ErrorKind::kUsage, "not-found", fmt::format("read {}: no such file", path), hint);
}

Result<Fields> ReadSecret(std::string_view scheme, const std::string& path) {
  SecretReader reader(scheme);
  std::error_code error;
  if (fs::is_directory(path, error)) {
    Fields files;
    const fs::directory_iterator entries(path, error);
    if (error) return FailErrno("list", Printable(path), error.value());
    for (const auto& entry : entries) {
      const std::string name = entry.path().filename();
      // Kubernetes keeps the files in ..data and links to them.
      if (name.starts_with("..") || fs::is_directory(entry.path(), error)) continue;
      ASSIGN_OR_RETURN(files[name], ReadText(entry.path()));
    }
    RETURN_IF_ERROR(reader.TakeFiles(files));
  } else {
    ASSIGN_OR_RETURN(const std::string text, ReadText(path));
    Status taken = reader.TakeFile(fs::path(path).filename(), text);
    if (!taken) return Fail(std::move(taken.error().Within("read " + path)));
  }
  RETURN_IF_ERROR(reader.Complete());
  return std::move(reader.fields);
}

Result<Fields> FindCredentials(std::string_view scheme) {
  if (const std::string folder = Environment("CREDENTIALS_DIRECTORY"); !folder.empty()) {
    const std::string path = folder + "/etcd-rescue.store-secret";
    std::error_code error;
    if (fs::exists(path, error)) return ReadSecret(scheme, path);
  }
  for (const auto& [whose, name] : kFiles) {
    if (whose != scheme) continue;
    const std::string path = Environment(name);
    if (!path.empty()) return ReadPodSecret(scheme, path);
  }
  SecretReader variables(scheme);
  for (const OtherName& row : kNames) {
    if (row.scheme == scheme) variables.Set(row.name, Environment(std::string(row.name)));
  }
  SecretReader files(scheme);
  std::optional<Error> wrong;
  // Who has logged in by variables needs no file: it may be somebody else's, or broken.
  const bool has_key = variables.fields.contains("password") ||
                       variables.fields.contains("token") ||
                       variables.fields.contains("accessToken");
  for (const UsualFile& file : kUsualFiles) {
    if (file.scheme != scheme || has_key) continue;
    std::string path = Environment(file.variable);
    if (path.empty()) path = fs::path(Environment("HOME")) / file.path;
    ASSIGN_OR_RETURN(const auto bytes, ReadSmallFile(path, kLargestFile));
    if (!bytes) continue;
    Status taken = files.TakeFile(fs::path(path).filename(), std::string(AsText(*bytes)));
    if (!taken && !wrong) wrong = std::move(taken.error().Within("read " + path));
  }
  // What one file lacks another may have.
  if (wrong && files.fields.empty() && variables.fields.empty()) return Fail(std::move(*wrong));
  // A key has several parts, and they belong together.
  if (variables.fields.contains("accessKeyID")) {
    for (const char* const part : {"accessKeyID", "secretAccessKey", "sessionToken"}) {
      files.fields.erase(part);
    }
  }
  variables.fields.merge(files.fields);
  RETURN_IF_ERROR(variables.Complete());
  return std::move(variables.fields);
}

std::string NeedsElse(const Fields& fields) {
  for (const auto& [field, what] : kElsewhere) {
    if (fields.contains(std::string(field))) return std::string(what);
  }
  const std::string type = ValueIn(fields, "authType");
  const bool is_done = type.empty() || type.contains("password") || type.contains("credential") ||
                       type.contains("token");
  return is_done ? "" : "the authentication type " + Printable(type, 40);
}

Prose HintFor(const Access& access) {
  if (access.scheme == "s3") {
    return Offer("{}[; then use <--store-secret> key.json]",
                 AsCommand("aws configure export-credentials > key.json"));
  }
  if (access.scheme == "gs") {
    return Offer("{}[; then use <--store-secret> accessToken]",
                 AsCommand("gcloud auth print-access-token > accessToken"));
  }
  if (access.scheme == "swift") {
    return "set OS_AUTH_URL and run: export OS_TOKEN=$(openstack token issue -f value -c id)";
  }
  if (access.scheme == "abs") {
    return Offer(
        "{}[; then use <--store-secret> sasToken <--store-endpoint> "
        "https://ACCOUNT.blob.core.windows.net]",
        AsCommand(fmt::format(
            "az storage container generate-sas --account-name ACCOUNT -n {} --permissions rlt "
            "--expiry DATE --auth-mode login --as-user -o tsv > sasToken",
            access.bucket)));
  }
  return Offer(
      "[set <--store-secret> to the directory where the backup job's Secret is mounted, or to the "
      "Secret's JSON file]");
}

}  // namespace rescue::store
