#include "rescue/repair/pipeline/instances.h"

#include "rescue/common/base/linked_files.h"

namespace rescue::session {
namespace {

// A member's name, a WAL directory or a backup can belong to only one instance.
bool IsForOneInstance(const Request& request) {
  const std::string& confirmed = request.change.confirmed_plan;
  return !request.disk || request.command == Command::kReadOnlyTask || RestoresBackup(request) ||
         !request.log_directory.empty() || !request.journal_directory.empty() ||
         !request.change.options.name.empty() || !request.change.options.peer_urls.empty() ||
         (!confirmed.empty() && !confirmed.contains(kBetweenPlans));
}

// Returns the data directories to work on besides the open one. If the node's configuration names
// the open one, a directory that it does not name is left alone.
std::vector<std::string> FindOtherInstances(const Request& request, const datadir::Target& target) {
  if (IsForOneInstance(request)) return {};
  if (!request.disk->other_directories.empty()) return request.disk->other_directories;
  if (!request.data_directory.empty()) return {};
  std::vector<std::string> directories;
  for (const std::string& directory : target.other_directories) {
    const auto layout = node::FindLayout(*VolumeFiles(*target.volume), directory);
    if (layout && (layout->etcd || target.manifest() == nullptr)) directories.push_back(directory);
  }
  return directories;
}

std::uint64_t ClusterOf(const Inspected& inspected) {
  const bool has_log = inspected.findings && inspected.findings->log;
  return has_log ? inspected.findings->log->metadata.cluster_id : 0;
}

}  // namespace

Instance Instances::first() const {
  return {session_.context, *session_.place, *session_.change, session_.gate};
}

Status Instances::ForEachOther(const std::function<Status(const Instance& instance)>& act) const {
  const Request& request = session_.context.request;
  Place& place = *session_.place;
  if (session_.other_requests.empty()) {
    for (std::string& directory : FindOtherInstances(request, place.target())) {
      Request& other = session_.other_requests.emplace_back(request);
      other.data_directory = std::move(directory);
      other.change.source = {};  // It is merged only into the first.
      session_.other_changes.push_back(FromSurvivor());
    }
  }
  if (session_.other_requests.empty()) return {};
  const std::string first_directory = place.target().node->layout.data_directory;
  const std::vector<Context> contexts = session_.context.ForOthers(session_.other_requests);
  for (std::size_t i = 0; i < contexts.size(); ++i) {
    const Context& context = contexts[i];
    Status done = place.SwitchTo(context.request);
    if (done) {
      PublishPlace(context, place, /*plan=*/nullptr);
      ApplyGate gate;
      done = act({context, place, *session_.other_changes[i], gate, /*is_first=*/false});
    }
    if (done) continue;
    Error error = std::move(done).error().Within(context.request.data_directory);
    error.hint += Offer("[{}to work only on the other etcd instance, use <--data-dir> {}]",
                        error.hint.empty() ? "" : "; ", ShellWord(first_directory));
    return Fail(std::move(error));
  }
  return place.SwitchTo(request);
}

Status Instances::InspectEach(
    const std::function<Result<Inspected>(const Instance& instance)>& inspect) const {
  Inspected own;
  RETURN_IF_ERROR(session_.place->Read([&](const Context& attempt) -> Status {
    ASSIGN_OR_RETURN(own, inspect({attempt, *session_.place, *session_.change, session_.gate}));
    return {};
  }));
  return ForEachOther([&](const Instance& other) -> Status {
    ASSIGN_OR_RETURN(const Inspected inspected, inspect(other));
    if (ClusterOf(inspected) != ClusterOf(own)) return {};
    return Fail(ErrorKind::kRefused, "one-cluster",
                "both data directories belong to the same cluster, so only one of them can be "
                "recovered",
                "choose one of the data directories");
  });
}

Result<std::vector<Rehearsed>> Instances::PrepareEach(Prepare prepare) const {
  std::vector<Rehearsed> results;
  RETURN_IF_ERROR(InspectEach([&](const Instance& instance) -> Result<Inspected> {
    // Beside a running etcd, the first instance may be read several times.
    if (instance.is_first) results.clear();
    ASSIGN_OR_RETURN(Rehearsed result, prepare(instance));
    return static_cast<const Inspected&>(results.emplace_back(std::move(result)));
  }));
  // The fingerprint that a later apply confirms covers all plans.
  Rehearsed& own = results.front();
  if (results.size() > 1 && session_.context.request.command != Command::kApply) {
    for (const Rehearsed& other : std::span(results).subspan(1)) {
      own.plan->fingerprint += kBetweenPlans + other.plan->fingerprint;
    }
    session_.context.Publish(own);
  }
  return results;
}

// The first instance is written last, so that its report covers all of them.
Status Instances::WriteEach(std::vector<Rehearsed> plans, Write write) const {
  ASSIGN_OR_RETURN(const bool is_reopened, OpenToWrite(&*plans.front().plan));
  const auto write_one = [&](Instance instance, Rehearsed& rehearsed) {
    instance.is_reopened = is_reopened;
    return rehearsed.plan->nothing_to_do() ? Status() : write(instance, std::move(rehearsed));
  };
  auto next = plans.begin();
  RETURN_IF_ERROR(ForEachOther([&](const Instance& other) { return write_one(other, *++next); }));
  return write_one(first(), plans.front());
}

Result<bool> Instances::OpenToWrite(const etcd::Plan* plan) const {
  Result<bool> is_reopened = session_.place->OpenToWrite(plan);
  session_.context.Publish(session_.place->facts());
  return is_reopened;
}

void PublishPlace(const Context& context, const Place& place, const etcd::Plan* plan) {
  context.Publish(place.facts());
  context.Publish(place.Describe(plan));
}

}  // namespace rescue::session
