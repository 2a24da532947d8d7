#include "rescue/cli/whole_command.h"

#include "rescue/base/command.h"
#include "rescue/cli/new_machine.h"
#include "rescue/datadir/wal_dir.h"
#include "rescue/disk/refusals.h"

namespace rescue::cli {
namespace {

using session::Outcome;
using session::Request;

// Bounds the work on untrusted data, which may list any number of members.
constexpr std::size_t kMaxPlans = 32;
constexpr std::string_view kNotUnlocked = "not-unlocked";

struct Attempt {
  Request request;
  WholeCommand command;

  etcd::PlanOptions& options() { return request.change.options; }
  void Add(std::string option) {
    if (!std::ranges::contains(command.options, option))
      command.options.push_back(std::move(option));
  }
  void Set(std::string_view option, bool& flag) {
    if (!std::exchange(flag, true)) Add(std::string(option));
  }
  void Accept(const std::string& code) {
    if (options().accepted.insert(code).second) Add("--accept " + code);
  }
  void SetName(const std::string& name) {
    options().name = name;
    Add("--name " + ShellWord(Printable(name, 4 * name.size())));
  }
  void SetPeerUrls(const std::vector<std::string>& urls) {
    options().peer_urls = urls;
    for (const std::string& url : urls)
      Add("--peer-url " + ShellWord(Printable(url, 4 * url.size())));
  }
  // Takes the strategy and the consent that it needs. This must agree with IsReplaced.
  void Follow(const etcd::PlanOptions& way) {
    const bool restores = way.strategy == etcd::Strategy::kRestore;
    std::erase_if(command.options, [&](const std::string& option) {
      return option.starts_with("--strategy ") || option == "--keep-ids" ||
             (!restores && option.starts_with("--name "));
    });
    request.change.recommend = false;
    options().strategy = way.strategy;
    options().keep_ids = way.keep_ids;
    Add(fmt::format("--strategy {}", etcd::Name(way.strategy)));
    if (way.keep_ids) Add("--keep-ids");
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

// After a failed rehearsal, only the hint names the strategy that passes one.
std::optional<etcd::PlanOptions> WayInHint(const std::string& hint) {
  using enum etcd::Strategy;
  for (const etcd::Strategy strategy : {kForceNewCluster, kRestore, kRebuild}) {
    if (!hint.contains(fmt::format("--strategy {}", etcd::Name(strategy)))) continue;
    etcd::PlanOptions way;
    way.strategy = strategy;
    way.keep_ids = hint.contains("--keep-ids");
    way.accept_cut_tail = hint.contains("--accept-cut-tail");
    way.accept_loss = hint.contains("--accept-loss");
    for (const auto& row : etcd::kAcceptable) {
      if (hint.contains(fmt::format("--accept {}", row.code))) way.accepted.emplace(row.code);
    }
    return way;
  }
  return std::nullopt;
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
  attempt.Add("--accept header:" + code);
}

// Returns the attempts that may get past the error.
std::vector<Attempt> Resolve(Attempt attempt, const Outcome& outcome, const Error& error) {
  const std::string& code = error.code;
  session::ChangeRequest& change = attempt.request.change;
  const bool has_backup = !change.backup.from.empty();
  const bool lacks_name = code == "no-name" && has_backup;
  const auto own = lacks_name || code == "no-peer-url" ? NamesOfThisMachine() : std::nullopt;
  if (own) {
    if (lacks_name) attempt.SetName(own->name);
    if (change.options.peer_urls.empty()) attempt.SetPeerUrls({own->peer_url});
  } else if (const auto directory = datadir::SuggestedLogDirectory(error)) {
    attempt.request.log_directory = *directory;
    attempt.Add("--wal-dir " + ShellWord(*directory));
  } else if (code == "address-unclear" && outcome.node && outcome.node->layout.etcd) {
    attempt.SetPeerUrls(outcome.node->layout.etcd->initial_advertise_peer_urls);
  } else if (error.kind == ErrorKind::kRefused && etcd::CheckAcceptable(code)) {
    if (!error.hint.contains("--accept " + code)) return {};  // the refusal offers no override
    attempt.Accept(code);
    attempt.command.overrides = true;
  } else if (attempt.request.disk && std::ranges::contains(disk::AcceptableCodes(), code)) {
    AcceptHeader(code, attempt);
    attempt.command.overrides = true;
  } else if (code.starts_with("snapshot-hash-")) {
    attempt.Set("--accept-hash-mismatch", change.backup.content.accept_hash_mismatch);
    attempt.command.overrides = true;
  } else if (code == "rehearsal-failed") {
    if (const auto way = WayInHint(error.hint)) attempt.Follow(*way);
  } else if (outcome.advice && !outcome.plan) {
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
    std::set<std::string> options(attempt.command.options.begin(), attempt.command.options.end());
    if (tried_.size() == kMaxPlans || !tried_.insert(std::move(options)).second) return;
    session::Observer silent;
    Outcome outcome;
    const Status planned = session::Run(attempt.request, silent, outcome);
    if (planned || planned.error().code == kNotUnlocked) {
      if (planned && !outcome.plan->loss.none()) {
        attempt.command.lost = outcome.plan->lost;
      }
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
  request.command = session::Command::kPlan;
  request.confirm = nullptr;
  request.quick = false;
  request.change.confirmed_plan.clear();
  Search search;
  if (error.code == "no-target") {
    search.Plan({std::move(request), {}});
  } else {
    search.Continue({std::move(request), {}}, outcome, error);
  }
  return std::move(search.found);
}

bool IsReplaced(std::string_view typed, std::span<const std::string> options) {
  const auto has = [&](std::string_view name) {
    return std::ranges::any_of(options, [&](std::string_view option) {
      return option == name || option.substr(0, option.find(' ')) == name;
    });
  };
  if (typed == "--accept") return false;  // each one names another refusal
  if (has(typed)) return true;
  if (!has("--strategy")) return false;
  const bool restores = has("--strategy restore");
  return typed == "--keep-ids" || (typed == "--name" && !restores) ||
         (typed == "--initial-cluster-token" && (!restores || has("--keep-ids")));
}

}  // namespace rescue::cli
