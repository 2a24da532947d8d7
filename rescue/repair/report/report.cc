#include "rescue/repair/report/report.h"

#include <ctime>

#include "rescue/advice/node/node_commands.h"
#include "rescue/common/base/json.h"
#include "rescue/common/base/whole_file.h"
#include "rescue/etcd/inspect/diagnosis.h"
#include "rescue/etcd/plan/comparison_json.h"
#include "rescue/etcd/plan/json.h"
#include "rescue/etcd/plan/keys_json.h"
#include "rescue/repair/report/answer.h"
#include "rescue/repair/report/backups_text.h"
#include "rescue/repair/report/disk.h"
#include "rescue/repair/report/lines.h"
#include "rescue/repair/report/markdown.h"
#include "rescue/repair/report/next_steps.h"

namespace rescue::report {
namespace {

using nlohmann::json;

constexpr int kReportVersion = 1;

json NodeJson(const node::NodeFacts& facts, const node::Node& host) {
  json document = {{"layout", facts.layout.host.kind->name},
                   {"data_directory", facts.layout.data_directory},
                   {"manifest", facts.layout.manifest},
                   {"node_state_present", facts.node_state.present},
                   {"warnings", facts.warnings}};
  for (const auto& [name, field] : node::FieldsOf(host)) {
    json& entry = document["fields"].emplace_back(json{{"name", name}});
    if (field.is_known()) entry.update({{"value", field.value}, {"source", field.source}});
  }
  if (const auto& etcd = facts.layout.etcd) {
    document["name"] = etcd->name;
    document["image"] = etcd->image;
    document["peer_urls"] = etcd->initial_advertise_peer_urls;
  }
  return document;
}

std::string_view Name(edit::JournalState state) {
  return WordFor(state, {"incomplete", "unfinished", "applied",
                         "interrupted; the data was used since, or is another member's"});
}

json JournalsJson(const Outcome& outcome) {
  json list = json::array();
  for (const auto& journal : outcome.journals) {
    list.push_back({{"name", journal.name},
                    {"state", Name(journal.state)},
                    {"size", journal.size},
                    {"plan", journal.plan_fingerprint},
                    {"note", journal.note}});
  }
  return list;
}

// ---- text ----

void DescribeNode(const Outcome& outcome, std::vector<AnswerLine>& lines) {
  if (!outcome.node) return;
  const node::NodeFacts& facts = *outcome.node;
  const auto& directory = facts.layout.data_directory;
  Row(lines, "node", "{} layout, data directory {}{}", facts.layout.host.kind->name,
      directory.empty() ? "." : directory,
      facts.layout.etcd && !facts.layout.etcd->name.empty()
          ? fmt::format(", member name {}", facts.layout.etcd->name)
          : "");
  for (const auto& [name, field] : node::FieldsOf(outcome.host)) {
    Row(lines, "", "{} {}", name,
        field.is_known()
            ? fmt::format("{} ({})", Printable(field.value, 300), Printable(field.source, 200))
            : "unknown");
  }
  List(lines, "warning", facts.warnings);
}

std::string BackendText(const etcd::Findings& findings) {
  const etcd::Backend& backend = *findings.backend;
  std::string text =
      fmt::format("{}, revision {}", FormatSize(backend.file_size), backend.latest.main);
  if (backend.compacted > 0) text += fmt::format(" (compacted up to {})", backend.compacted);
  text += fmt::format(", applied up to Raft index {}", backend.consistent_index);
  if (const auto& check = findings.CheckAsFound()) {
    // Well-formed pages can still be stale, or hold corrupt records.
    const bool has_damage = compat::Contains(etcd::Diagnose(findings), etcd::Severity::kDamage,
                                             &etcd::Diagnosis::severity);
    if (!check->clean()) {
      text += fmt::format("; CORRUPT: {} in {}",
                          Plural(check->problem_count, "# problem", "# problems"),
                          Plural(check->pages, "# page", "# pages"));
    } else if (findings.recovery.is_corrupt()) {
      // Without a check of the original, the pages that were checked are the recovered ones.
      text += "; CORRUPT";
    } else if (has_damage) {
      text += fmt::format("; all {} well-formed", Plural(check->pages, "# page is", "# pages are"));
    } else {
      text +=
          fmt::format("; all {} checked, no corruption", Plural(check->pages, "# page", "# pages"));
    }
  }
  return text;
}

void DescribeBackend(const etcd::Findings& findings, std::vector<AnswerLine>& lines) {
  if (findings.backend_error) Row(lines, "database", "{}", findings.backend_error->message);
  if (!findings.backend) return;
  Row(lines, "database", "{}", BackendText(findings));
  if (const auto& check = findings.CheckAsFound()) {
    for (const auto& problem : check->problems) {
      Row(lines, "", "page {} {}: {}", problem.page, problem.bucket, problem.reason);
    }
  }
  if (!findings.backend->meta_problem.empty()) {
    Row(lines, "warning", "{}", findings.backend->meta_problem);
  }
  for (const auto& alarm : findings.backend->alarms) {
    Row(lines, "alarm", "{} set for member {}", etcd::Name(alarm.type), Hex16(alarm.member_id));
  }
  List(lines, "warning", findings.backend->problems);
}

void DescribeLog(const etcd::Findings& findings, std::vector<AnswerLine>& lines) {
  if (findings.log_error) Row(lines, "WAL", "{}", findings.log_error->message);
  if (!findings.log) return;
  const raftlog::Log& log = *findings.log;
  Row(lines, "WAL", "segments: {}, entries {} to {}, committed up to {}, term {}; tail {}",
      log.segments.size(), log.entries.empty() ? 0 : log.entries.front().index, log.last_index(),
      findings.CommitIndex(), log.last_term(),
      WordFor(log.end.kind, {"clean", "torn", "torn or corrupt", "corrupt"}));
  if (log.end.kind != raftlog::LogEndKind::kClean) {
    Row(lines, "", "{}: {}", log.end.path, log.end.reason);
  }
  std::string requests;
  for (const auto& [kind, count] : findings.tail.requests) {
    requests += fmt::format("{}{} {}", requests.empty() ? "" : ", ", count, etcd::Name(kind));
  }
  if (findings.tail.entries == 0) return;
  Row(lines, "only in WAL", "{}{}{}", Plural(findings.tail.entries, "# entry", "# entries"),
      requests.empty() ? "" : fmt::format(" ({})", requests),
      findings.tail.above_commit == 0
          ? ""
          : fmt::format("; {} above the stored commit index",
                        Plural(findings.tail.above_commit, "# entry is", "# entries are")));
}

void DescribeMembers(const etcd::Findings& findings, std::vector<AnswerLine>& lines) {
  if (!findings.log) return;
  const std::uint64_t self = findings.log->metadata.node_id;
  Row(lines, "survivor", "member {} of cluster {}, {}", Hex16(self),
      Hex16(findings.log->metadata.cluster_id), findings.Release());
  const auto state = etcd::Replay(findings, etcd::RuleFor(findings), findings.LastIndex());
  if (!state) {
    Row(lines, "members", "{}", state.error().message);
    return;
  }
  std::string_view label = "members";
  const std::vector<std::pair<std::uint64_t, raftlog::Member>> members(state->store.members.begin(),
                                                                       state->store.members.end());
  const auto name_of = [](const auto& entry) { return entry.second.name; };
  for (const auto& [id, member] : raftlog::SortedByName(members, name_of)) {
    Row(lines, std::exchange(label, ""), "{} {:<12} {:<8} {}{}", Hex16(id),
        member.name.empty() ? "(not started)" : Printable(member.name, 40),
        state->voters.contains(id)     ? "voter"
        : state->learners.contains(id) ? "learner"
                                       : "not in raft",
        member.peer_urls.empty() ? "" : Printable(member.peer_urls.front(), 80),
        id == self ? "  <- this disk" : "");
  }
}

void DescribeAdvice(const Outcome& outcome, std::vector<AnswerLine>& lines) {
  if (!outcome.advice) return;
  const etcd::Advice& advice = *outcome.advice;
  Gap(lines);
  for (std::size_t i = 0; i < advice.alternatives.size(); ++i) {
    const auto& way = advice.alternatives[i];
    lines.push_back({advice.recommended == i ? "RECOMMENDED" : "alternative", way.flags});
    if (way.error) {
      Row(lines, "", "  not possible: {}", way.error->message);
    } else {
      Row(lines, "", "  loses {}", etcd::SummarizeLoss(*way.facts));
    }
  }
  List(lines, "because", advice.reasons);
}

void DescribePlan(const Outcome& outcome, std::vector<AnswerLine>& lines) {
  if (!outcome.plan) return;
  const etcd::Plan& plan = *outcome.plan;
  Gap(lines);
  if (plan.nothing_to_do()) {
    Row(lines, "plan", "nothing to do: the survivor is already the only member");
    return;
  }
  Row(lines, "plan", "{} {}", etcd::Name(plan.strategy), plan.fingerprint.substr(0, 12));
  if (plan.cluster.id != plan.cluster.former_id) {
    Row(lines, "cluster", "{} becomes {}", Hex16(plan.cluster.former_id), Hex16(plan.cluster.id));
    Row(lines, "member", "{} becomes {} (token {})", Hex16(plan.cluster.former_member_id),
        Hex16(plan.cluster.survivor.id), plan.cluster.token);
  }
  for (const auto& member : raftlog::SortedByName(plan.cluster.removed)) {
    Row(lines, "remove", "member {} {}", Hex16(member.id), Printable(member.name, 40));
  }
  if (plan.cluster.promotes_survivor)
    Row(lines, "promote", "the survivor was a learner and becomes a voting member");
  if (plan.database.lists_again)
    Row(lines, "revision", "is bumped to {} or more", plan.database.revision_after);
  for (const auto& edit : plan.edits) Row(lines, "edit", "{}", edit::Describe(edit));
  if (outcome.backup) Row(lines, "backup", "{}", Escaped(outcome.backup->file));
  if (plan.facts.supplied) Row(lines, "merged", "{}", Escaped(plan.facts.supplied->file));
  List(lines, "kept", etcd::ListKept(plan));
  std::ranges::move(LossDetails(plan.facts), std::back_inserter(lines));
  List(lines, "warning", plan.warnings);
}

void DescribeResult(const Outcome& outcome, std::vector<AnswerLine>& lines) {
  Gap(lines);
  if (outcome.verdict && outcome.verdict->leads_alone) {
    // Without an apply after it, a verdict is about a plan; without a plan, about what is there.
    const bool about_plan = outcome.plan && !outcome.applied;
    Row(lines, about_plan ? "rehearsal" : "verified",
        "{} would start as a single-member cluster with member ID {}{}",
        outcome.findings ? outcome.findings->Release() : etcd::Name(outcome.verdict->state.rule),
        Hex16(outcome.verdict->self),
        about_plan && !outcome.plan->nothing_to_do() ? " after this plan" : "");
  }
  if (outcome.plan && outcome.plan->database.refuses_writes) {
    Row(lines, "WARNING",
        "etcd will refuse every write until space is freed: alarm NOSPACE is set");
  }
  if (outcome.applied) {
    Row(lines, "written", "{} to the data directory, {} to the undo journal",
        FormatSize(outcome.applied->data_bytes), FormatSize(outcome.applied->journal_bytes));
    Row(lines, "undo", "journal {} in {}", outcome.applied->journal_name, outcome.journal_path);
  }
  if (outcome.built && outcome.applied && outcome.built->applied > 0) {
    Row(lines, "restored",
        "revision {}: the full snapshot had revision {}, and delta snapshots added {}",
        outcome.built->revision, outcome.built->base_revision,
        Plural(outcome.built->applied, "# change", "# changes"));
  }
  if (outcome.undone) {
    Row(lines, "undone", "journal {}, edits rolled back: {}", outcome.undone->journal_name,
        outcome.undone->edits_undone);
  }
}

void DescribeFindings(const Outcome& outcome, std::vector<AnswerLine>& lines) {
  if (outcome.findings) {
    DescribeMembers(*outcome.findings, lines);
    DescribeBackend(*outcome.findings, lines);
    DescribeLog(*outcome.findings, lines);
    for (const auto& diagnosis : etcd::Diagnose(*outcome.findings)) {
      Row(lines, etcd::Name(diagnosis.severity), "{}", diagnosis.text);
    }
    List(lines, "note", outcome.findings->notes);
  }
  if (!outcome.log_path.empty()) Row(lines, "WAL", "in {}", outcome.log_path);
  for (const auto& journal : outcome.journals) {
    Row(lines, "journal", "{} ({}) in {}", journal.name, Name(journal.state), outcome.journal_path);
  }
}

json TextsOf(const std::vector<Steps>& items) {
  json texts = json::array();
  for (const Steps& item : items) texts.push_back(TextOf(item));
  return texts;
}

// Returns one array, in which each step has the number of its item in "next_steps".
json NumberedSteps(const std::vector<Steps>& items) {
  json all = json::array();
  for (std::size_t i = 0; i < items.size(); ++i) {
    for (json& step : rescue::ToJson(items[i])) {
      step["item"] = i + 1;
      all.push_back(std::move(step));
    }
  }
  return all;
}

}  // namespace

json FrameJson(std::string_view command, const Status& status) {
  json document = {{"version", kReportVersion},
                   {"command", command},
                   {"ok", status.has_value()},
                   {"exit", status ? 0 : static_cast<int>(status.error().kind)}};
  if (!status) document["error"] = rescue::ToJson(status.error());
  return document;
}

json PlanJson(const Outcome& outcome) {
  json document = etcd::ToJson(*outcome.plan);
  document["next_steps"] = TextsOf(NextSteps(outcome));
  if (!outcome.ways_out.empty()) document["ways_out"] = ToJson(outcome.ways_out);
  return document;
}

void AddKeys(const Outcome& outcome, json& document, std::size_t members) {
  if (!outcome.summary || !outcome.summary->keys) return;
  document["survivor"]["keys"] =
      etcd::KeysToJson(*outcome.summary->keys, etcd::kReportedKeyBytes / members);
}

json ToJson(const Command& command, const Outcome& outcome, const Status& status) {
  json document = FrameJson(Name(command), status);
  if (command == Command::kDiagnose && status && outcome.diagnosis &&
      !outcome.diagnosis->is_healthy()) {
    document["exit"] = 1;
  }
  json stages = json::array();
  for (const auto& stage : outcome.stages) {
    stages.push_back({{"stage", Name(stage.stage)},
                      {"ok", stage.ok},
                      {"ms", stage.took.count()},
                      {"text", stage.text}});
  }
  document["stages"] = std::move(stages);
  if (outcome.disk) document["disk"] = ToJson(*outcome.disk);
  if (outcome.node) document["node"] = NodeJson(*outcome.node, outcome.host);
  if (!outcome.running.empty()) {
    document["taken_over"]["process"] = outcome.running;
    if (const node::NodeCommand stop = node::StopCommand(outcome.host); !stop.empty()) {
      document["taken_over"]["stop"] = stop.shell;
    }
    if (outcome.leads) document["taken_over"]["leads"] = *outcome.leads;
  }
  document["journal"] = outcome.journal_path;
  if (!outcome.log_path.empty()) document["log"] = outcome.log_path;
  document["journals"] = JournalsJson(outcome);
  if (outcome.diagnosis) document["diagnosis"] = causes::ToJson(*outcome.diagnosis);
  if (outcome.findings) document["findings"] = etcd::ToJson(*outcome.findings);
  if (outcome.summary) document["survivor"] = etcd::ToJson(*outcome.summary);
  if (outcome.advice) document["advice"] = etcd::ToJson(*outcome.advice);
  if (outcome.plan) document["plan"] = PlanJson(outcome);
  if (outcome.verdict) document["verdict"] = etcd::ToJson(*outcome.verdict);
  if (outcome.applied) {
    const std::vector<Steps> items = NextSteps(outcome);
    document["next_steps"] = TextsOf(items);
    document["steps"] = NumberedSteps(items);
    json& missing = document["missing_before"] = json::array();
    for (const auto& member : outcome.missing_before) missing.push_back(etcd::ToJson(member));
    if (std::string fetch = FetchCommand(outcome); !fetch.empty())
      document["fetch"] = std::move(fetch);
    document["applied"] = {{"journal", outcome.applied->journal_name},
                           {"journal_bytes", outcome.applied->journal_bytes},
                           {"data_bytes", outcome.applied->data_bytes}};
  }
  if (outcome.backup) {
    document["backup"] = {{"file", outcome.backup->file},
                          {"made", outcome.backup->at},
                          {"made_by_file_time", outcome.backup->by_file},
                          {"revision", outcome.backup->revision}};
  }
  if (outcome.built && outcome.applied) {
    const backup::Built& built = *outcome.built;
    constexpr std::size_t kMaxNames = 1000;
    std::vector<std::string> detached;
    for (const std::string& key : built.detached_keys) {
      if (detached.size() < kMaxNames && !key.contains("/events/"))
        detached.push_back(Printable(key, 400));
    }
    document["restored"] = {{"revision", built.revision},
                            {"base_revision", built.base_revision},
                            {"changes", built.applied},
                            {"repeated_changes", built.repeated},
                            {"base_bytes", built.copied_bytes},
                            {"digest_matches", built.digest_matches},
                            {"unknown_leases", built.unknown_leases.size()},
                            {"detached_keys", detached},
                            {"only_member", HadOnlyOneMember(outcome)}};
  }
  if (outcome.undone) {
    document["undone"] = {{"journal", outcome.undone->journal_name},
                          {"edits", outcome.undone->edits_undone}};
  }
  if (outcome.closed) {
    document["sealed"] = {{"closed", outcome.closed->closed},
                          {"file_system", outcome.closed->file_system}};
    if (const auto& digest = outcome.closed->header_digest) {
      document["sealed"]["header_sha256"] = ToHex(*digest);
      document["sealed"]["header_identical"] = true;  // or closing had failed
    }
  }
  for (const Outcome& other : outcome.others) {
    document["others"].push_back(ToJson(command, other, status));
  }
  return document;
}

Outcome AfterFailure(Outcome outcome) {
  if (outcome.disk && outcome.disk->boot.answer == BootSafety::Answer::kYes)
    outcome.disk->boot = {};
  for (Outcome& other : outcome.others) other = AfterFailure(std::move(other));
  return outcome;
}

std::vector<AnswerLine> LossDetails(const etcd::PlanFacts& facts) {
  const etcd::PlanText text = etcd::DescribeFacts(facts);
  std::vector<AnswerLine> lines;
  List(lines, "lost", text.lost);
  if (facts.loses_data()) List(lines, "lost", text.lost_details);
  List(lines, "may return", text.may_return);
  if (!facts.loses_data()) List(lines, "because", text.lost_details);
  List(lines, "at risk", text.at_risk);
  for (const etcd::Harm harm : etcd::kHarms) {
    for (const auto& [key, its_harm] : facts.affected_keys.names) {
      if (its_harm != harm) continue;
      const bool may_return =
          facts.may_return_keys() && facts.affected_keys.may_be_deleted.contains(key);
      Row(lines, "key", "{}: {}", may_return ? "may return" : Name(harm), Escaped(key));
    }
  }
  return lines;
}

std::vector<AnswerLine> Details(const Outcome& outcome) {
  std::vector<AnswerLine> lines;
  const bool is_written = compat::Contains(outcome.stages, Stage::kApply, &StageTime::stage);
  if (outcome.disk) lines = Details(*outcome.disk, is_written);
  for (const auto describe :
       {DescribeNode, DescribeFindings, DescribeAdvice, DescribePlan, DescribeResult}) {
    describe(outcome, lines);
  }
  for (const Outcome& other : outcome.others) {
    lines.emplace_back();
    std::ranges::move(Details(other), std::back_inserter(lines));
  }
  return lines;
}

TextLines ToText(const Outcome& outcome) {
  TextLines text;
  for (const AnswerLine& line : Details(outcome)) Add(text, line);
  return text;
}

TextLines ToText(const Error& error) {
  TextLines lines = {TextLine("error: ", error.message)};
  if (!error.hint.empty()) lines.emplace_back("  what next: ", error.hint);
  return lines;
}

std::string ReportStem(const std::string& journal_name) {
  return journal_name.substr(0, journal_name.find('.')) + ".report";
}

Status KeepReport(RealFileSystem& files, const std::string& directory, const FileView& data,
                  Command command, const Outcome& outcome) {
  const std::string stem = JoinPath(directory, ReportStem(outcome.applied->journal_name));
  const Attributes attributes = KeptBeside(data, 0600);
  const std::string document = JsonText(ToJson(command, outcome, {})) + "\n";
  const std::string text =
      Joined(ToText(Answer(command, outcome))) + "\n" + Joined(ToText(outcome));
  RETURN_IF_ERROR(WriteWhole(files, stem + ".json", attributes, AsBytes(document)));
  RETURN_IF_ERROR(WriteWhole(files, stem + ".txt", attributes, AsBytes(text)));
  return files.SyncDirectory(directory);
}

Status SaveReportIn(RealFileSystem& files, const std::string& path, const std::string& text,
                    const std::string& json) {
  const auto there = [&](const std::string& stem) -> Result<bool> {
    ASSIGN_OR_RETURN(const bool has_text, Exists(files, stem + ".txt"));
    ASSIGN_OR_RETURN(const bool has_json, Exists(files, stem + ".json"));
    return has_text || has_json;
  };
  // Programs read the newest one under the name that they gave; an older one gets the next free
  // name.
  ASSIGN_OR_RETURN(bool taken, there(path));
  std::string free = path;
  for (int number = 2; taken && number < 1000; ++number) {
    free = fmt::format("{}-{}", path, number);
    ASSIGN_OR_RETURN(taken, there(free));
  }
  for (const char* ending : {".txt", ".json", ".md"}) {
    ASSIGN_OR_RETURN(const bool is_old, Exists(files, path + ending));
    if (is_old) RETURN_IF_ERROR(files.Rename(path + ending, free + ending));
  }
  const auto write = [&](const char* ending, std::string_view content) {
    return WriteWhole(files, path + ending, OwnAttributes(0600), AsBytes(content));
  };
  RETURN_IF_ERROR(write(".txt", text));
  RETURN_IF_ERROR(write(".json", json));
  if (auto document = ParseJson(json)) {
    const std::string page =
        Page({*std::move(document), std::time(nullptr)}, false, false, /*lists_keys=*/true);
    if (!page.empty()) RETURN_IF_ERROR(write(".md", page));
  }
  return files.SyncDirectory(ParentPath(path));
}

Status SaveReport(const std::string& path, const std::string& text, const std::string& json) {
  const std::string parent = ParentPath(path);
  const std::string_view here = path.starts_with('/') ? "/" : ".";
  const std::string folder(parent.empty() ? here : std::string_view(parent));
  const std::string name = LastName(path);
  if (name.empty()) {
    return Fail(ErrorKind::kUsage, "bad-path", "cannot save the report: the path has no file name",
                "specify a file name without an extension; .txt and .json are added");
  }
  ASSIGN_OR_RETURN(const auto files, RealFileSystem::OpenRoot(folder));
  return SaveReportIn(*files, name, text, json);
}

void RemoveReport(RealFileSystem& files, const std::string& directory,
                  const edit::UndoOutcome& undone) {
  const std::string stem = JoinPath(directory, ReportStem(undone.journal_name));
  // Best effort: what cannot be removed is harmless.
  for (const char* ending : {".json", ".txt", ".json.new", ".txt.new"}) {
    (void)files.Remove(stem + ending);
  }
  (void)files.SyncDirectory(directory);
  const auto left = files.List(directory);
  if (!left || !left->empty() || !undone.made_directory) return;
  // As with the journal itself, the directory beside it keeps its modification time.
  const std::string parent = ParentPath(directory);
  const auto before = files.Stat(parent);
  if (files.Remove(directory) && before) {
    (void)files.SetModified(parent, before->modified);
  }
  (void)files.SyncDirectory(parent);
}

}  // namespace rescue::report
