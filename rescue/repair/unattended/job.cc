#include "rescue/repair/unattended/job.h"

#include "rescue/common/base/json.h"
#include "rescue/common/base/text_encoding.h"
#include "rescue/common/base/yaml.h"
#include "rescue/etcd/inspect/identity.h"

namespace rescue::unattended {
namespace {

using nlohmann::json;
using session::Choice;
using session::Codes;
using session::DiskName;
using session::DiskUuid;
using session::OneOf;
using session::Slot;

constexpr std::string_view kReadJob = "invalid job: ";

std::unexpected<Error> BadJob(std::string_view field, std::string_view reason) {
  return Fail(
      ErrorKind::kUsage, "bad-job",
      fmt::format("{}{}{}{}", kReadJob, field, field.empty() ? "" : ": ", reason),
      "list all fields with `etcd-rescue run --schema`, and validate the job file with --check");
}

// What a job has besides a request.
struct JobField {
  std::string_view field;  // "report.disk" is in the object "report"
  std::string_view help;
  Slot (*slot)(Job& job);
};

OneOf EndWords(std::optional<AtEnd>& end) {
  return Choice(end, {AtEnd::kPowerOff, AtEnd::kReboot, AtEnd::kWait});
}

constexpr JobField kJobFields[] = {
    {"undo-unfinished",
     "if an earlier rescue was interrupted, roll back its changes first and then continue",
     [](Job& job) -> Slot { return &job.undo_unfinished; }},
    {"seal.to", "where to store the sealed secret",
     [](Job& job) -> Slot {
       return Choice(job.seal->to, {SealJob::To::kNv, SealJob::To::kEsp, SealJob::To::kConsole});
     }},
    {"seal.disk-key", "LUKS UUID of a disk; only that disk's key is sealed",
     [](Job& job) -> Slot { return &job.seal->disk_key; }},
    {"seal.any-system",
     "seal the secret without Secure Boot and without a PIN; in the worst case, anyone who boots "
     "another system on this machine can read the secret",
     [](Job& job) -> Slot { return &job.seal->any_system; }},
    {"seal.pin", "protect the sealed secret with a PIN",
     [](Job& job) -> Slot { return &job.seal->pin; }},
    {"seal.replace", "replace an existing sealed secret",
     [](Job& job) -> Slot { return &job.seal->replace; }},
    {"report.console",
     "print the full report on the console (default); the stages and the result are always printed",
     [](Job& job) -> Slot { return &job.report.console; }},
    {"report.disk",
     "also save the report on this disk, which must have a vfat or ext4 file system and must not "
     "be etcd's disk",
     [](Job& job) -> Slot { return DiskName{&job.report.disk}; }},
    {"report.path",
     "save the report on report.disk as PATH.txt and PATH.json; default: etcd-rescue-report",
     [](Job& job) -> Slot { return &job.report.path; }},
    {"at-end",
     "what the rescue image does after the job succeeds; default: power-off (for a job sent over "
     "JSON-RPC, the default is wait)",
     [](Job& job) -> Slot { return EndWords(job.at_end); }},
    {"at-failure", "what the rescue image does after the job fails; default: wait",
     [](Job& job) -> Slot { return EndWords(job.at_failure); }},
};

// Stored jobs may have these fields, each with the reason why it has no effect.
constexpr std::pair<std::string_view, std::string_view> kIgnoredFields[] = {
    {"backup.discard-old", "old data is never deleted"},
    {"seal.pcr7", "the secret is always bound to the Secure Boot state if Secure Boot is enabled"}};

// act(field, help, slot) for every field of a job.
template <typename Act>
Status ForEachField(Job& job, const Act& act) {
  for (const session::Option& option : session::AllOptions()) {
    if (option.field.empty()) continue;
    const std::string help =
        option.field_help.empty() ? option.Help() : std::string(option.field_help);
    RETURN_IF_ERROR(act(option.field, help, option.slot(job.request)));
  }
  for (const JobField& field : kJobFields) {
    if (field.field.starts_with("seal.") && !job.seal) continue;
    RETURN_IF_ERROR(act(field.field, std::string(field.help), field.slot(job)));
  }
  std::string schema;
  RETURN_IF_ERROR(act("$schema", "location of this JSON schema, for use by text editors", &schema));
  bool ignored = false;
  for (const auto& [field, why] : kIgnoredFields) {
    RETURN_IF_ERROR(act(field, fmt::format("no longer has any effect: {}", why), &ignored));
  }
  return {};
}

// What force-new-cluster refuses, beside a backup.
bool IsOfRestore(const session::Option& option) {
  return option.Is(session::Option::kRestoreOnly) && !option.Is(session::Option::kBackup);
}

// What a plan that makes no new cluster says as its token.
bool IsNoToken(std::string_view field, const json& value) {
  return field == "initial-cluster-token" && value == json("");
}

// How a disk can be named, and what --disk calls that.
constexpr std::pair<std::string_view, std::string_view> kDiskNames[] = {{"path", ""},
                                                                        {"luks-uuid", "UUID="},
                                                                        {"uuid", "UUID="},
                                                                        {"label", "LABEL="},
                                                                        {"serial", "SERIAL="}};

// ---- reading ----

Result<std::string> ReadText(std::string_view field, const json& value) {
  if (!value.is_string()) return BadJob(field, "must be a string");
  if (value.get_ref<const std::string&>().empty()) return BadJob(field, "must not be empty");
  return value.get<std::string>();
}

Result<std::vector<std::string>> ReadTextList(std::string_view field, const json& value) {
  if (!value.is_array() || value.empty())
    return BadJob(field, "must be a non-empty list of strings");
  std::vector<std::string> texts;
  for (std::size_t i = 0; i < value.size(); ++i) {
    ASSIGN_OR_RETURN(texts.emplace_back(), ReadText(fmt::format("{}[{}]", field, i), value[i]));
  }
  return texts;
}

// Puts the value of a field where it belongs.
struct FieldReader {
  std::string_view field;
  const json& value;

  Status operator()(const session::SourceName& slot) const {
    std::string name;
    RETURN_IF_ERROR((*this)(&name));
    slot.source->SetName(std::move(name));
    return {};
  }
  Status operator()(const session::SourceMerges& slot) const {
    bool merges = false;
    RETURN_IF_ERROR((*this)(&merges));
    slot.source->SetMerge(merges);
    return {};
  }
  Status operator()(bool* into) const {
    if (!value.is_boolean()) return BadJob(field, "must be true or false");
    *into = value.get<bool>();
    return {};
  }
  Status operator()(std::optional<std::uint64_t>* into) const {
    if (!value.is_number_unsigned()) return BadJob(field, "must be a non-negative integer");
    *into = value.get<std::uint64_t>();
    return {};
  }
  Status operator()(std::string* into) const {
    ASSIGN_OR_RETURN(*into, ReadText(field, value));
    return {};
  }
  Status operator()(std::vector<std::string>* into) const {
    ASSIGN_OR_RETURN(*into, ReadTextList(field, value));
    const auto urls = etcd::CheckPeerUrls(*into);  // there are no other lists
    if (!urls) return BadJob(field, urls.error().message);
    return {};
  }
  Status operator()(const OneOf& one) const {
    ASSIGN_OR_RETURN(const auto word, ReadText(field, value));
    const auto found = std::ranges::find(one.words, word);
    if (found == one.words.end()) {
      return BadJob(field, fmt::format("must be one of {}", fmt::join(one.words, ", ")));
    }
    one.choose(static_cast<std::size_t>(found - one.words.begin()));
    return {};
  }
  Status operator()(const Codes& codes) const {
    ASSIGN_OR_RETURN(const auto texts, ReadTextList(field, value));
    for (const auto& code : texts) {
      if (std::ranges::find(codes.known, code) == codes.known.end()) {
        return BadJob(field, fmt::format("{} is not one of {}", Printable(code, 40),
                                         fmt::join(codes.known, ", ")));
      }
      codes.accepted->insert(code);
    }
    return {};
  }
  Status operator()(const DiskName& disk) const {
    if (value.size() != 1) {
      return BadJob(field, value.empty()
                               ? "must identify a disk"
                               : "must contain exactly one field that identifies the disk");
    }
    for (const auto& [name, tag] : kDiskNames) {
      const auto found = value.find(name);
      if (found == value.end()) continue;
      ASSIGN_OR_RETURN(const auto text, ReadText(fmt::format("{}.{}", field, name), *found));
      // One that blkid or fstab has shown names a disk, too: UUID="...".
      *disk.selector =
          std::string(tag) + (tag == "UUID=" ? LowerCase(ParseUuid(text).value_or(text)) : text);
    }
    return {};
  }
  Status operator()(const DiskUuid& disk) const {
    if (value.size() > 1) return BadJob(field, "must have either luks-uuid or uuid, not both");
    for (const auto& [name, item] : value.items()) {
      const std::string path = fmt::format("{}.{}", field, name);
      ASSIGN_OR_RETURN(const std::string text, ReadText(path, item));
      if (name == "luks-uuid") {
        const auto uuid = ParseUuid(text);
        if (!uuid)
          return BadJob(path, "must be a UUID, such as 78587c41-ed99-4337-8022-dc28be882f72");
        *disk.uuid = *uuid;
      } else {
        // Those of vfat and others are shorter, LVM's have all letters.
        const std::string digits = UuidDigits(text);
        const bool is_hex = digits.find_first_not_of("0123456789abcdef") == std::string::npos;
        if (digits.empty() || (!is_hex && digits.size() != 32)) {
          return BadJob(path, "must be a UUID as printed by blkid");
        }
        *disk.uuid = text;
      }
    }
    return {};
  }
};

// The value that FieldReader would read again.
struct FieldWriter {
  json operator()(const bool* on) const { return *on; }
  json operator()(const std::optional<std::uint64_t>* number) const {
    return *number ? json(**number) : json();
  }
  json operator()(const std::string* text) const { return *text; }
  json operator()(const std::vector<std::string>* texts) const { return *texts; }
  json operator()(const session::SourceName& slot) const { return slot.source->name(); }
  json operator()(const session::SourceMerges& slot) const { return slot.source->merges(); }
  json operator()(const OneOf& one) const { return one.words[one.now]; }
  json operator()(const Codes& codes) const { return *codes.accepted; }
  json operator()(const DiskName& disk) const {
    for (const auto& [name, tag] : kDiskNames | std::views::reverse) {
      if (disk.selector->starts_with(tag)) return {{name, disk.selector->substr(tag.size())}};
    }
    return {};
  }
  json operator()(const DiskUuid& disk) const { return {{"uuid", *disk.uuid}}; }
};

// Null where there is none.
const json* FindField(const json& document, std::string_view field) {
  const auto dot = field.find('.');
  const auto found = document.find(field.substr(0, dot));
  if (found == document.end()) return nullptr;
  return dot == std::string_view::npos ? &*found : FindField(*found, field.substr(dot + 1));
}

std::string Instead(const std::string& unknown, const json& properties) {
  std::vector<std::string> names;
  for (const auto& [name, schema] : properties.items()) names.push_back(name);
  const std::string closest = Closest(unknown, names);
  if (!closest.empty()) return fmt::format("; did you mean {}?", closest);
  return names.size() > 8 ? "" : fmt::format("; valid fields are {}", fmt::join(names, ", "));
}

// Objects are objects and have no unknown fields.
Status CheckFields(const json& value, const json& schema, const std::string& where) {
  const auto properties = schema.find("properties");
  if (properties == schema.end()) return {};
  if (!value.is_object()) {
    return BadJob(where,
                  where.empty() ? "expected a JSON object: {...}" : "must be an object: {...}");
  }
  for (const auto& [name, inner] : value.items()) {
    const std::string path = (where.empty() ? "" : where + ".") + Printable(name, 60);
    const auto known = properties->find(name);
    if (known == properties->end())
      return BadJob(path, "unknown field" + Instead(name, *properties));
    RETURN_IF_ERROR(CheckFields(inner, *known, path));
  }
  return {};
}

// YAML also spells booleans as True and TRUE. In a field for text, such as a label, they stay text.
void ReadYamlBooleans(json& value, const json& schema) {
  if (schema.value("type", "") == "boolean") {
    if (value == "True" || value == "TRUE") value = true;
    if (value == "False" || value == "FALSE") value = false;
  }
  if (!value.is_object() || !schema.contains("properties")) return;
  for (const auto& [name, inner] : schema["properties"].items()) {
    if (value.contains(name)) ReadYamlBooleans(value[name], inner);
  }
}

// What fits each field, but not together.
Status CheckTogether(const json& document, const Job& job, JobUse use) {
  const session::ChangeRequest& change = job.request.change;
  const session::DiskRequest& disk = *job.request.disk;
  if (document.contains("backup")) {
    if (change.source.name().empty())
      return BadJob("backup.from", "missing; set it to the location of the backup");
    if (change.source.restores() && change.options.strategy != etcd::Strategy::kRestore) {
      return BadJob("strategy", "must be \"restore\" when a backup is specified");
    }
  }
  for (const session::Option& option : session::AllOptions()) {
    const json* const value = FindField(document, option.field);
    if (job.seal || change.options.strategy != etcd::Strategy::kForceNewCluster) break;
    if (value == nullptr || *value == false || IsNoToken(option.field, *value)) continue;
    if (!IsOfRestore(option)) continue;
    return BadJob(option.field, "requires the strategy \"restore\"");
  }
  if (!job.seal && change.options.mark_compacted && change.options.bump_revision == 0U) {
    return BadJob("mark-compacted", "requires a bump-revision greater than 0");
  }
  if (change.confirmed_plan.find_first_not_of("0123456789abcdef+") != std::string::npos) {
    return BadJob("plan", "must be a plan fingerprint as printed by plan --json");
  }
  if (job.report.disk.empty() && FindField(document, "report.path") != nullptr) {
    return BadJob("report.path", "requires report.disk");
  }
  if (!job.seal) {
    if (!disk.consent_uuid.empty() || use == JobUse::kLook) return {};
    return BadJob("consent.luks-uuid",
                  "missing; set it to the UUID of the disk that the job may change");
  }
  if (FindField(document, "seal.to") == nullptr) {
    return BadJob("seal.to", "missing; set it to \"nv\", \"esp\" or \"console\"");
  }
  for (const char* field : {"disk", "consent", "report", "backup"}) {
    if (document.contains(field))
      return BadJob(field, "this field is not allowed in a job file that seals a secret");
  }
  if (disk.secret_from == "tpm" || disk.use_token) {
    return BadJob("secret.from",
                  "must be \"credential\" or \"prompt\", because the secret to be sealed cannot "
                  "come from the TPM");
  }
  return {};
}

// ---- the schema ----

json TextSchema() { return {{"type", "string"}, {"minLength", 1}}; }

json ObjectOf(std::initializer_list<std::string_view> texts) {
  json schema = {{"type", "object"},
                 {"additionalProperties", false},
                 {"minProperties", 1},
                 {"maxProperties", 1}};
  for (const auto name : texts) schema["properties"][std::string(name)] = TextSchema();
  return schema;
}

struct SlotSchema {
  json operator()(const bool*) const { return {{"type", "boolean"}}; }
  json operator()(const std::optional<std::uint64_t>*) const {
    return {{"type", "integer"}, {"minimum", 0}, {"maximum", ~std::uint64_t{0}}};
  }
  json operator()(const std::string*) const { return TextSchema(); }
  json operator()(const session::SourceName&) const { return TextSchema(); }
  json operator()(const session::SourceMerges&) const { return {{"type", "boolean"}}; }
  json operator()(const std::vector<std::string>*) const {
    json url = TextSchema();
    url["pattern"] = "^(http|https|unix|unixs)://[^/?#@]+:[0-9]+$";
    return {{"type", "array"}, {"minItems", 1}, {"items", url}};
  }
  json operator()(const OneOf& one) const { return {{"enum", one.words}}; }
  json operator()(const Codes& codes) const {
    return {{"type", "array"}, {"minItems", 1}, {"items", {{"enum", codes.known}}}};
  }
  json operator()(const DiskName&) const {
    return ObjectOf({"path", "luks-uuid", "uuid", "label", "serial"});
  }
  json operator()(const DiskUuid&) const {
    json schema = ObjectOf({"luks-uuid", "uuid"});
    // As UuidDigits reads them.
    constexpr std::string_view kStart = R"(^(.*[=/:])?[\s"'{}]*([Ll][Uu][Kk][Ss]-)?)";
    constexpr std::string_view kDigits = R"(([\s"'{}-]*[0-9A-Fa-f]))";
    constexpr std::string_view kEnd = R"([\s"'{}-]*$)";
    schema["properties"]["luks-uuid"]["pattern"] =
        fmt::format("{}{}{{32}}{}", kStart, kDigits, kEnd);
    schema["properties"]["uuid"]["pattern"] =
        fmt::format(R"({}({}+|([\s"'{{}}-]*[0-9A-Za-z]){{32}}){})", kStart, kDigits, kEnd);
    return schema;
  }
};

// CheckTogether's rules.
constexpr std::string_view kFrame = R"({
  "$schema": "https://json-schema.org/draft/2020-12/schema",
  "title": "etcd-rescue job",
  "description": "Describes an unattended run of etcd-rescue. A job contains no secrets.",
  "type": "object", "additionalProperties": false, "required": ["version"],
  "dependentSchemas": {
    "backup": {"anyOf": [
      {"required": ["strategy"], "properties": {"strategy": {"const": "restore"}}},
      {"properties": {"backup": {"required": ["merge"], "properties": {"merge": {"const": true}}}}}]},
    "mark-compacted": {"anyOf": [
      {"required": ["seal"]}, {"properties": {"mark-compacted": {"const": false}}},
      {"properties": {"bump-revision": {"minimum": 1}}}]}},
  "oneOf": [
    {"title": "rescue a disk", "required": ["consent"], "not": {"required": ["seal"]}},
    {"title": "seal the secret to this machine's TPM", "required": ["seal"],
     "properties": {"disk": false, "consent": false, "report": false, "backup": false,
                    "secret": {"properties": {"from": {"enum": ["credential", "prompt"]}}}}}],
  "properties": {
    "version": {"const": 1},
    "backup": {"type": "object", "additionalProperties": false, "required": ["from"]},
    "seal": {"type": "object", "additionalProperties": false, "required": ["to"]},
    "report": {"type": "object", "additionalProperties": false, "dependentRequired": {"path": ["disk"]}},
    "secret": {"type": "object", "additionalProperties": false}}})";

}  // namespace

json JobSchema() {
  json schema = json::parse(kFrame);
  for (const session::Option& option : session::AllOptions()) {
    if (!IsOfRestore(option)) continue;
    const std::string field(option.field);
    schema["dependentSchemas"][field]["anyOf"] = {
        {{"required", {"seal"}}},
        {{"required", {"strategy"}},
         {"properties", {{"strategy", {{"enum", {"restore", "rebuild"}}}}}}},
        {{"properties", {{field, {{"enum", {false, ""}}}}}}}};
  }
  Job job;
  job.seal.emplace();
  (void)ForEachField(job,
                     [&](std::string_view field, std::string help, const Slot& slot) -> Status {
                       const auto dot = field.find('.');
                       json& object = dot == std::string_view::npos
                                          ? schema
                                          : schema["properties"][std::string(field.substr(0, dot))];
                       json& property = object["properties"][std::string(field.substr(dot + 1))];
                       property = std::visit(SlotSchema{}, slot);
                       property["description"] = std::move(help);
                       return {};
                     });
  schema["properties"]["plan"]["pattern"] = "^[0-9a-f+]+$";
  schema["properties"]["initial-cluster-token"].erase("minLength");
  return schema;
}

std::string_view Name(SealJob::To to) { return WordFor(to, {"console", "nv", "esp"}); }

AtEnd AtFailureOf(std::string_view text) {
  const auto parsed = ParseDocument(text);
  if (!parsed || !parsed->is_object()) return AtEnd::kWait;
  std::optional<AtEnd> wanted;
  const json* const value = FindField(*parsed, "at-failure");
  if (value != nullptr) (void)FieldReader{"at-failure", *value}(EndWords(wanted));
  return wanted.value_or(AtEnd::kWait);
}

Result<Job> ParseJob(std::string_view text) {
  if (Trimmed(text).empty()) return BadJob("", "the document is empty");
  auto parsed = ParseDocument(text);
  if (!parsed) return BadJob("", parsed.error().message);
  if (!LooksLikeJson(text)) ReadYamlBooleans(*parsed, JobSchema());
  auto job = ReadJob(*parsed, JobUse::kChange);
  if (job) return job;
  // What is missing has no line, but the object that lacks it may have one.
  std::string& message = job.error().message;
  std::string field = message.substr(kReadJob.size());
  for (std::size_t end = field.find_first_of(":["); end != std::string::npos;
       end = field.rfind('.')) {
    field.resize(end);
    const std::size_t line = LineOfDocumentField(text, field);
    if (line == 0) continue;
    message.replace(0, kReadJob.size(), fmt::format("line {} of the job: ", line));
    break;
  }
  return job;
}

Result<Job> ReadJob(const json& document, JobUse use, session::Request said) {
  static const json kSchema = JobSchema();
  RETURN_IF_ERROR(CheckFields(document, kSchema, ""));
  if (!document.contains("version") || document["version"] != 1)
    return BadJob("version", "must be 1");
  Job job;
  job.request = std::move(said);
  if (document.contains("seal")) job.seal.emplace();
  RETURN_IF_ERROR(ForEachField(
      job, [&](std::string_view field, const std::string&, const Slot& slot) -> Status {
        const json* const value = FindField(document, field);
        if (value == nullptr || IsNoToken(field, *value)) return {};
        return std::visit(FieldReader{field, *value}, slot);
      }));
  for (const auto& [field, why] : kIgnoredFields) {
    if (FindField(document, field) == nullptr) continue;
    job.notes.push_back(fmt::format("{} no longer has any effect: {}", field, why));
  }
  if (job.seal) job.seal->disk_key = LowerCase(job.seal->disk_key);
  RETURN_IF_ERROR(CheckTogether(document, job, use));
  return job;
}

json WriteJob(session::Request request) {
  json document = {{"version", 1}, {"strategy", Name(request.change.options.strategy)}};
  session::Request nothing;
  for (const session::Option& option : session::AllOptions()) {
    if (option.field.empty()) continue;
    json value = std::visit(FieldWriter{}, option.slot(request));
    if (value == std::visit(FieldWriter{}, option.slot(nothing))) continue;
    const auto dot = option.field.find('.');
    json& object = dot == std::string_view::npos ? document : document[option.field.substr(0, dot)];
    object[option.field.substr(dot + 1)] = std::move(value);
  }
  return document;
}

}  // namespace rescue::unattended
