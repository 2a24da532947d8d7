#include "rescue/repair/pipeline/context.h"

#include "rescue/common/base/activity.h"
#include "rescue/common/base/signals_wait.h"
#include "rescue/repair/datadir/node_etcd.h"

namespace rescue::session {
namespace {

// Reports the start of a stage, and its end even after an exception.
class StageScope {
 public:
  StageScope(Stage stage, Observer& observer, std::vector<StageTime>& stages)
      : observer_(observer), stages_(stages), began_(std::chrono::steady_clock::now()) {
    time_.stage = stage;
    observer_.Started(stage);
  }
  ~StageScope() {
    time_.took = std::chrono::duration_cast<std::chrono::milliseconds>(
        std::chrono::steady_clock::now() - began_);
    stages_.push_back(time_);
    observer_.Ended(time_);
  }
  StageScope(const StageScope&) = delete;
  StageScope& operator=(const StageScope&) = delete;

  void End(bool ok, std::string text) {
    time_.ok = ok;
    time_.text = std::move(text);
  }

 private:
  Observer& observer_;
  std::vector<StageTime>& stages_;
  std::chrono::steady_clock::time_point began_;
  StageTime time_;
};

std::string_view NameForProgress(Stage stage) {
  return WordFor(stage, {"finding the disk", "unlocking the disk", "inspecting the data",
                         "planning", "rehearsing the change", "writing the change",
                         "verifying the result", "undoing the change", "closing the disk",
                         "reading the data", "waiting for etcd to start"});
}

std::string NameForFindings(const datadir::Target& target) {
  return fmt::format("{}\n{}\n{}", target.name, target.attachment,
                     target.node ? target.node->layout.data_directory : "");
}

}  // namespace

Status Context::Do(Stage stage, const std::function<Result<std::string>()>& work) const {
  StageScope scope(stage, observer, outcome_.stages);
  auto text = [&] {
    const Activity activity(NameForProgress(stage));
    return work();
  }();
  scope.End(text.has_value(), text ? *text : text.error().message);
  if (!text) return Fail(std::move(text).error());
  return {};
}

std::vector<Context> Context::ForOthers(const std::vector<Request>& requests) const {
  outcome_.others.resize(requests.size());
  std::vector<Context> contexts;
  contexts.reserve(requests.size());
  for (std::size_t i = 0; i < requests.size(); ++i) {
    contexts.emplace_back(requests[i], observer, outcome_.others[i]);
  }
  return contexts;
}

Status CheckNotCancelled(const Context& context) {
  const auto& cancelled = context.request.cancelled;
  if (!SignalsWait::AskToEnd() && (!cancelled || !cancelled())) return {};
  return Fail(ErrorKind::kRefused, "cancelled", "cancelled; nothing was written");
}

Status BeginWriting(const Context& context) {
  RETURN_IF_ERROR(CheckNotCancelled(context));
  const auto& begin = context.request.begin_writing;
  if (!begin || begin()) return {};
  return Fail(ErrorKind::kRefused, "cancelled", "cancelled; nothing was written");
}

bool RestoresBackup(const Request& request) {
  return request.change.source.restores() && NeedsPlan(request.command);
}

const etcd::Findings* FindEarlierFindings(const Request& request, const datadir::Target& target) {
  if (!request.kept_findings) return nullptr;
  const auto found = request.kept_findings->find(NameForFindings(target));
  return found == request.kept_findings->end() ? nullptr : found->second.get();
}

void KeepFindings(const Request& request, const datadir::Target& target,
                  std::shared_ptr<const etcd::Findings> findings) {
  if (request.kept_findings)
    (*request.kept_findings)[NameForFindings(target)] = std::move(findings);
}

etcd::InspectOptions InspectOptionsFor(const Context& context, const datadir::Target& target,
                                       Stage stage, const etcd::Findings* earlier) {
  etcd::InspectOptions options;
  options.earlier = earlier;
  options.keeps_pages = target.volume != nullptr && NeedsPlan(context.request.command);
  options.partial = context.request.command == Command::kInspect;
  options.check_backend = !context.request.quick;
  options.recover = true;
  options.node = datadir::EtcdOfNode(target);
  options.progress = [&observer = context.observer, stage](std::uint64_t done,
                                                           std::uint64_t total) {
    observer.Progress(stage, done, total);
  };
  return options;
}

Result<std::vector<edit::JournalInfo>> ListJournals(const datadir::Target& target) {
  return edit::ListJournals(*target.data, *target.journal.files, target.journal.directory);
}

}  // namespace rescue::session
