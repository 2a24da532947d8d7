#include "rescue/programs/toolbox/whole_command.h"

#include "rescue/programs/toolbox/new_machine.h"
#include "rescue/unlock/disk/refusals.h"

namespace rescue::cli {
namespace {

using session::Outcome;
using session::Request;

// Bounds the work on untrusted data, which may list any number of members.
constexpr std::size_t kMaxPlans = 32;
constexpr std::string_view kNotUnlocked = "not-unlocked";

const CommandOption* FindOption(std::span<const CommandOption> options, std::string_view name) {
  const auto found = std::ranges::find(options, name, &CommandOption::name);
  return found == options.end() ? nullptr : &*found;
}

bool HasOption(std::span<const CommandOption> options, const CommandOption& option) {
  return compat::Contains(options, option);
}

bool OverridesCheck(const Request& request) {
  return !request.change.options.accepted.empty() ||
         request.change.source.backup().content.accept_hash_mismatch ||
         (request.disk && !request.disk->policy.accepted.empty());
}

struct Attempt {
  Request request;
  WholeCommand command;

  etcd::PlanOptions& options() { return request.change.options; }
  void Add(CommandOption option) {
    if (!compat::Contains(command.options, option)) command.options.push_back(std::move(option));
  }
  void Set(std::string_view option, bool& flag) {
    if (!std::exchange(flag, true)) Add({std::string(option)});
  }
  void Accept(const std::string& code) {
    if (options().accepted.insert(code).second) Add({"--accept", code});
  }
  void SetName(const std::string& name) {
    options().name = name;
    Add({"--name", name});
  }
  void SetPeerUrls(const std::vector<std::string>& urls) {
    options().peer_urls = urls;
    for (const std::string& url : urls) Add({"--peer-url", url});
  }
  // Takes the strategy and the consent that it needs. This must agree with IsReplaced.
  void Follow(const etcd::PlanOptions& way) {
    const bool restores = way.strategy == etcd::Strategy::kRestore;
    std::erase_if(command.options, [&](const CommandOption& option) {
      return option.name == "--strategy" || option.name == "--keep-ids" ||
             (!restores && option.name == "--name");
    });
    request.change.recommend = false;
    options().strategy = way.strategy;
    options().keep_ids = way.keep_ids;
    Add({"--strategy", std::string(etcd::Name(way.strategy))});
    if (way.keep_ids) Add({"--keep-ids"});
    if (!restores) options().name.clear();
    if (!restores || way.keep_ids) options().token.clear();
    if (way.accept_cut_tail) Set("--accept-cut-tail", options().accept_cut_tail);
    if (way.accept_loss) Set("--accept-loss", options().accept_loss);
    for (const std::string& code : way.accepted) Accept(code);
  }
};

// Returns an attempt for each way to answer the planner's error.
std::vector<Attempt> FollowAdvice(Attempt attempt, const Outcome& outcome) {
  const etcd::Advice& advice = *outcome.advice;
  if (advice.recommended) {
    attempt.Follow(advice.alternatives[*advice.recommended].options);
    return {std::move(attempt)};
  }
  for (const auto& way : advice.alternatives | std::views::reverse) {
    if (!way.error || way.error->kind != ErrorKind::kUsage) continue;
    const bool lacks_name = way.error->code == "no-name";
    if (!lacks_name && way.error->code != "no-peer-url") continue;
    const bool was_tried = attempt.options().strategy == way.options.strategy;
    attempt.Follow(way.options);
    // A restore takes the name and the peer URLs from the node's configuration, if there is one.
    if (!was_tried) return {std::move(attempt)};
    if (!lacks_name || !outcome.findings || !outcome.findings->backend) break;
    std::vector<Attempt> attempts;
    for (const auto& member : outcome.findings->backend->members) {
      if (!member.name.empty()) attempts.emplace_back(attempt).SetName(member.name);
    }
    return attempts;
  }
  return {};
}

// The header is only checked again. A disk with a refused header is never unlocked without consent.
void AcceptHeader(const std::string& code, Attempt& attempt) {
  session::DiskRequest& disk = *attempt.request.disk;
  disk.policy.accepted.insert(code);
  disk.use_token = false;
  disk.unlocked = nullptr;
  disk.secret = []() -> Result<secret::Secret> {
    return Fail(ErrorKind::kCannotUnlock, kNotUnlocked, "the disk was not unlocked");
  };
  attempt.Add({"--accept", "header:" + code});
}

// Returns the attempts that may get past the error.
std::vector<Attempt> Resolve(Attempt attempt, const Outcome& outcome, const Error& error) {
  const std::string& code = error.code;
  session::ChangeRequest& change = attempt.request.change;
  const bool has_backup = change.source.restores();
  const bool lacks_name = code == "no-name" && has_backup;
  const auto own = lacks_name || code == "no-peer-url" ? NamesOfThisMachine() : std::nullopt;
  if (own) {
    if (lacks_name) attempt.SetName(own->name);
    if (change.options.peer_urls.empty()) attempt.SetPeerUrls({own->peer_url});
  } else if (const CommandOption* const directory = FindOption(error.retry, "--wal-dir")) {
    attempt.request.log_directory = directory->value;
    attempt.Add(*directory);
  } else if (code == "address-unclear" && outcome.node && outcome.node->layout.etcd) {
    attempt.SetPeerUrls(outcome.node->layout.etcd->initial_advertise_peer_urls);
  } else if (error.kind == ErrorKind::kRefused && etcd::CheckAcceptable(code)) {
    if (!HasOption(error.retry, {"--accept", code})) return {};  // it offers no override
    attempt.Accept(code);
  } else if (attempt.request.disk && compat::Contains(disk::AcceptableCodes(), code)) {
    AcceptHeader(code, attempt);
  } else if (FindOption(error.retry, "--remove-disposable") != nullptr) {
    attempt.Set("--remove-disposable", change.options.remove_disposable);
  } else if (code.starts_with("snapshot-hash-")) {
    attempt.Set("--accept-hash-mismatch", change.source.content().accept_hash_mismatch);
  } else if (outcome.advice && (!outcome.plan || code == etcd::kRehearsalFailed)) {
    return FollowAdvice(std::move(attempt), outcome);
  } else if (etcd::CheckAcceptable(code)) {
    attempt.Accept(code);
  } else if (code == "loss-not-accepted") {
    attempt.Set("--accept-loss", change.options.accept_loss);
  }
  return {std::move(attempt)};
}

class Search {
 public:
  void Continue(const Attempt& refused, const Outcome& outcome, const Error& error) {
    for (Attempt& attempt : Resolve(refused, outcome, error)) {
      if (attempt.command.options != refused.command.options) Plan(std::move(attempt));
    }
  }

  void Plan(Attempt attempt) {
    std::set<std::string> options;
    for (const CommandOption& option : attempt.command.options) {
      options.insert(option.name + " " + option.value);
    }
    if (tried_.size() == kMaxPlans || !tried_.insert(std::move(options)).second) return;
    attempt.command.overrides = OverridesCheck(attempt.request);
    attempt.command.accepts_loss =
        attempt.options().accept_loss || attempt.options().accept_cut_tail;
    session::Observer silent;
    Outcome outcome;
    const Status planned = session::Run(attempt.request, silent, outcome);
    if (planned || planned.error().code == kNotUnlocked) {
      if (planned) attempt.command.planned = std::make_shared<const Outcome>(std::move(outcome));
      found.push_back(std::move(attempt.command));
      return;
    }
    const Error& error = planned.error();
    const std::size_t before = found.size();
    Attempt next = attempt;
    next.command.also.push_back(error.message);
    Continue(next, outcome, error);
    // These refusals are about the machine, not the data: the options work once they are resolved.
    const bool is_obstacle =
        error.kind == ErrorKind::kRefused && !etcd::CheckAcceptable(error.code);
    if (found.size() > before || !is_obstacle) return;
    attempt.command.first = error;
    found.push_back(std::move(attempt.command));
  }

  std::vector<WholeCommand> found;

 private:
  std::set<std::set<std::string>> tried_;
};

}  // namespace

std::vector<WholeCommand> FindWholeCommands(Request request, const Outcome& outcome,
                                            const Error& error) {
  // These are not planned, because that would take a full plan for each backup.
  if (error.code == "several-clusters" || error.code == "several-stores") {
    std::vector<WholeCommand> choices;
    for (const CommandOption& option : error.retry | std::views::take(kMaxPlans))
      choices.emplace_back().options = {option};
    return choices;
  }
  request.command = session::Command::kPlan;
  request.confirm = nullptr;
  request.quick = false;
  request.change.confirmed_plan.clear();
  if (!request.kept_findings) request.kept_findings = std::make_shared<session::KeptFindings>();
  Search search;
  if (error.code == "no-target") {
    search.Plan({std::move(request), {}});
  } else {
    search.Continue({std::move(request), {}}, outcome, error);
  }
  return std::move(search.found);
}

bool IsReplaced(std::string_view typed, std::span<const CommandOption> options) {
  const auto has = [&](std::string_view name) { return FindOption(options, name) != nullptr; };
  if (typed == "--accept") return false;  // each one names another refusal
  if (has(typed)) return true;
  if (!has("--strategy")) return false;
  const bool restores = HasOption(options, {"--strategy", "restore"});
  return typed == "--keep-ids" || (typed == "--name" && !restores) ||
         (typed == "--initial-cluster-token" && (!restores || has("--keep-ids")));
}

}  // namespace rescue::cli
