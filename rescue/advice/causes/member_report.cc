#include "rescue/advice/causes/member_report.h"

#include <nlohmann/json.hpp>

#include "rescue/common/base/text_encoding.h"

namespace rescue::causes {
namespace {

using nlohmann::json;

template <MaybeConst<MemberReport> Report>
void ForEachReportField(Report& report, const auto& act) {
  act("member", report.member);
  act("others", report.others);
  act("seen_up", report.seen_up);
  act("differs_from", report.differs_from);
  act("has_data", report.has_data);
  act("intact", report.is_intact);
  act("responds", report.responds);
  act("serves", report.serves);
  act("repairable", report.is_repairable);
  act("obstacle", report.obstacle);
  act("loss", report.loss);
  act("start", report.start);
  act("stop", report.stop);
  act("apply", report.apply);
  act("consents", report.consents);
  act("rejoin", report.rejoin);
}

// Earlier releases did not write these.
template <MaybeConst<MemberReport> Report>
void ForEachOptionalField(Report& report, const auto& act) {
  act("unreadable", report.is_unreadable);
  act("set_aside_writes", report.set_aside_writes);
  act("target", report.target);
  act("addresses", report.addresses);
  act("outvoted", report.is_outvoted);
  act("untried", report.untried);
}

json Encode(const auto& value) { return value; }
json Encode(const Steps& steps) { return rescue::ToJson(steps); }
json Encode(const std::vector<CommandOption>& options) { return FormatOptions(options).text(); }
json Encode(const raftlog::Member& member) {
  return {{"id", Hex16(member.id)},
          {"name", member.name},
          {"peer_urls", member.peer_urls},
          {"client_urls", member.client_urls},
          {"learner", member.is_learner}};
}
json Encode(const std::vector<raftlog::Member>& members) {
  json array = json::array();
  for (const raftlog::Member& member : members) array.push_back(Encode(member));
  return array;
}

// These throw json::exception.
void Decode(const json& value, bool& flag) { value.get_to(flag); }
void Decode(const json& value, std::uint64_t& number) { value.get_to(number); }
void Decode(const json& value, std::string& text) { text = value.get<std::string>(); }
// The report has them as one text, in which no value needs quotes.
void Decode(const json& value, std::vector<CommandOption>& options) {
  for (std::string& word : WordsOf(value.get<std::string>())) {
    if (word.starts_with("--") || options.empty()) {
      options.push_back({std::move(word)});
    } else {
      options.back().value = std::move(word);
    }
  }
}
void Decode(const json& value, raftlog::Member& member);
void Decode(const json& value, Step& step) { step = ReadStep(value).value(); }
template <typename T>
void Decode(const json& value, std::vector<T>& list) {
  for (const json& item : value.get<std::vector<json>>()) Decode(item, list.emplace_back());
}

void Decode(const json& value, raftlog::Member& member) {
  member.id = ParseHex16(value.at("id").get<std::string>()).value_or(0);
  Decode(value.at("name"), member.name);
  Decode(value.at("peer_urls"), member.peer_urls);
  Decode(value.at("client_urls"), member.client_urls);
  Decode(value.at("learner"), member.is_learner);
}

}  // namespace

json ToJson(const MemberReport& report) {
  json document;
  const auto write = [&](const char* name, const auto& value) { document[name] = Encode(value); };
  ForEachReportField(report, write);
  ForEachOptionalField(report, write);
  return document;
}

Result<MemberReport> ReadMemberReport(const json& document) {
  MemberReport report;
  const char* field = "";
  try {
    ForEachReportField(
        report, [&](const char* name, auto& value) { Decode(document.at(field = name), value); });
    ForEachOptionalField(report, [&](const char* name, auto& value) {
      field = name;
      if (document.contains(name)) Decode(document.at(name), value);
    });
  } catch (const std::exception&) {
    return Fail(ErrorKind::kUsage, "bad-summary", field);
  }
  return report;
}

}  // namespace rescue::causes
