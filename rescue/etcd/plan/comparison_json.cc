#include "rescue/etcd/plan/comparison_json.h"

#include "rescue/etcd/plan/keys_json.h"

namespace rescue::etcd {
namespace {

using nlohmann::json;

// Each of a report's own peer URLs is compared with all that the other reports list.
constexpr std::size_t kMaxOwnPeerUrls = 1000;

// Written on one machine and read on another.
template <MaybeConst<Copy> Survivor, typename Act>
void ForEachField(Survivor& survivor, const Act& act) {
  act("place", survivor.label);
  act.Id("cluster_id", survivor.cluster_id);
  act.Id("member_id", survivor.member_id);
  act("member_name", survivor.member_name);
  act("cluster_version", survivor.cluster_version);
  act("server_version", survivor.server_version);
  act("has_log", survivor.has_log);
  act("term", survivor.term);
  act("last_term", survivor.last_term);
  act("last_index", survivor.last_index);
  act("commit", survivor.commit);
  act("terms", survivor.terms);
  act("has_backend", survivor.has_backend);
  act("consistent_index", survivor.consistent_index);
  act("revision", survivor.revision);
  act("compact_revision", survivor.compact_revision);
  act("learner", survivor.learner);
  act("removed", survivor.removed);
  act("alone", survivor.alone);
  act("damage", survivor.damage);
}

struct FieldWriter {
  json& document;
  void operator()(const char* name, const auto& value) const { document[name] = value; }
  void Id(const char* name, std::uint64_t id) const { document[name] = Hex16(id); }
};

// Throws what nlohmann::json throws.
struct FieldReader {
  const json& document;
  const char*& last;  // the field that is read
  void operator()(const char* name, auto& value) const { document.at(last = name).get_to(value); }
  void Id(const char* name, std::uint64_t& id) const {
    last = name;
    id = ParseHex16(document.at(name).get_ref<const std::string&>()).value_or(0);
  }
};

}  // namespace

// NOLINTBEGIN(readability-identifier-naming): nlohmann::json finds them by these names.
void to_json(json& run, const TermRun& terms) {
  run = {terms.term, terms.first, terms.last};
  if (terms.leads_alone) run.push_back(true);
  if (terms.writes_since) run.push_back(*terms.writes_since);
}
void from_json(const json& run, TermRun& terms) {
  terms = {run.at(0).get<std::uint64_t>(), run.at(1).get<std::uint64_t>(),
           run.at(2).get<std::uint64_t>(), run.size() > 3};
  if (run.size() > 4) terms.writes_since = run.at(4).get<std::uint64_t>();
}
void to_json(json& pair, const RevisionBump& bump) { pair = {bump.from, bump.to}; }
void from_json(const json& pair, RevisionBump& bump) {
  bump = {pair.at(0).get<std::uint64_t>(), pair.at(1).get<std::uint64_t>()};
}
// NOLINTEND(readability-identifier-naming)

json ToJson(const Copy& survivor) {
  json document;
  ForEachField(survivor, FieldWriter{document});
  document["corrupt_members"] = JsonList(survivor.corrupt_members, Hex16);
  document["samples"] = survivor.samples;
  document["entry_samples"] = survivor.entry_samples;
  document["origin"] = Name(survivor.origin);
  if (survivor.replaced_cluster) document["replaced_cluster"] = Hex16(*survivor.replaced_cluster);
  document["logged_writes"] = survivor.has_logged_writes;
  if (survivor.has_failed_guards) document["failed_guards"] = true;
  document["last_change"] = survivor.last_change;
  document["bumps"] = survivor.bumps;
  document["peer_urls"] = survivor.peer_urls;
  document["partner_urls"] = survivor.partner_urls;
  document["intact_log"] = survivor.is_log_intact;
  document["beyond_repair"] = survivor.is_beyond_repair;
  if (survivor.was_rescued) document["rescued"] = true;
  document["unapplied_writes"] = survivor.unapplied_writes;
  if (survivor.repair_loss) document["repair_loss"] = *survivor.repair_loss;
  if (survivor.hash) {
    document["hash"] = survivor.hash->hash;
    document["hash_revision"] = survivor.hash->revision;
    document["hash_compact_revision"] = survivor.hash->compact_revision;
  }
  return document;
}

Result<Copy> ReadSummary(const json& document) {
  Copy survivor;
  const char* field = "";
  try {
    ForEachField(survivor, FieldReader{document, field});
    // Earlier releases did not write these fields.
    for (const json& id : document.value(field = "corrupt_members", json::array())) {
      survivor.corrupt_members.push_back(ParseHex16(id.get<std::string>()).value_or(0));
    }
    survivor.samples = document.value(field = "samples", HistorySamples());
    survivor.bumps = document.value(field = "bumps", std::vector<RevisionBump>());
    if (survivor.bumps.size() > kMaxBumps) return Fail(ErrorKind::kUsage, "bad-summary", field);
    survivor.entry_samples = document.value(field = "entry_samples", HistorySamples());
    survivor.peer_urls = document.value(field = "peer_urls", std::vector<std::string>());
    if (survivor.peer_urls.size() > kMaxOwnPeerUrls)
      return Fail(ErrorKind::kUsage, "bad-summary", field);
    survivor.partner_urls = document.value(field = "partner_urls", std::vector<std::string>());
    survivor.origin =
        ParseName<LogOrigin>(document.value(field = "origin", "")).value_or(LogOrigin::kUnknown);
    survivor.replaced_cluster = ParseHex16(document.value(field = "replaced_cluster", ""));
    survivor.has_logged_writes = document.value(field = "logged_writes", false);
    survivor.has_failed_guards = document.value(field = "failed_guards", false);
    survivor.last_change = Printable(document.value(field = "last_change", ""), 100);
    if (document.contains("keys")) {
      survivor.keys = KeysFromJson(document.at("keys"));
      if (!survivor.keys) return Fail(ErrorKind::kUsage, "bad-summary", "keys");
    }
    survivor.is_log_intact = document.value(field = "intact_log", false);
    survivor.is_beyond_repair = document.value(field = "beyond_repair", false);
    survivor.was_rescued = document.value(field = "rescued", false);
    survivor.unapplied_writes = document.value(field = "unapplied_writes", std::uint64_t{0});
    field = "repair_loss";
    if (document.contains(field)) survivor.repair_loss = document.at(field).get<std::uint64_t>();
    if (document.contains("hash")) {
      KeySpaceHash& hash = survivor.hash.emplace();
      document.at("hash").get_to(hash.hash);
      document.at("hash_revision").get_to(hash.revision);
      document.at("hash_compact_revision").get_to(hash.compact_revision);
    }
  } catch (const json::exception&) {
    return Fail(ErrorKind::kUsage, "bad-summary", field);
  }
  return survivor;
}

json ToJson(const Comparison& comparison) {
  const auto survivor = [](const Copy& it) { return ToJson(it); };
  const auto label = [&](std::size_t it) { return comparison.survivors[it].label; };
  json document = {{"survivors", JsonList(comparison.survivors, survivor)},
                   {"ranking", JsonList(comparison.ranking, label)},
                   {"recommended", nullptr},
                   {"needs_choice", comparison.needs_choice},
                   {"common_revision", nullptr},
                   {"reasons", comparison.reasons},
                   {"warnings", comparison.warnings},
                   {"divergence", comparison.divergence}};
  document["choices"] = JsonList(comparison.ranking, [&](std::size_t kept) -> json {
    json loses = json::array();
    json relations = json::object();
    for (const std::size_t other : comparison.ranking) {
      const OwnPart& part = comparison.Lost(kept, other);
      const WriteCount& lost = part.writes;
      if (other != kept) relations[label(other)] = Name(comparison.Between(kept, other).relation);
      const LossVerdict verdict = comparison.Verdict(kept, other);
      if (lost.none() && !NeedsConsent(verdict)) continue;
      loses.push_back(
          {{"place", label(other)},
           {"text", DescribeChoice(label(kept), part)},
           {"verdict", WordFor(verdict.certainty, {"none", "possible", "proven", "unknown"})},
           {"needs_consent", NeedsConsent(verdict)},
           {"undoes_restore", part.may_be_restore},
           {"users", part.has_own_users},
           {"keys", part.keys ? ToJson(*part.keys) : json()},
           {"at_least", lost.at_least},
           {"at_most", lost.at_most ? json(*lost.at_most) : json()}});
    }
    const Standing& standing = comparison.standings[kept];
    return {{"keep", label(kept)},
            {"history", standing.history},
            {"relations", std::move(relations)},
            {"writes", standing.writes},
            {"base", standing.base ? json(label(*standing.base)) : json()},
            {"loses", std::move(loses)}};
  });
  if (comparison.recommended) document["recommended"] = label(*comparison.recommended);
  if (comparison.common) {
    document["common_revision"] = {{"revision", comparison.common->revision},
                                   {"compact_revision", comparison.common->compact_revision}};
  }
  return document;
}

}  // namespace rescue::etcd
