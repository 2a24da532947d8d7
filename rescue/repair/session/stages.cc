#include "rescue/repair/session/stages.h"

#include "rescue/common/base/signals_wait.h"

namespace rescue::session {
namespace {

// Tells of a stage that it has begun, and in any case that it has ended.
class StageScope {
 public:
  StageScope(Stage stage, const Context& context)
      : context_(context), began_(std::chrono::steady_clock::now()) {
    time_.stage = stage;
    context_.observer.Started(stage);
  }
  ~StageScope() {
    time_.took = std::chrono::duration_cast<std::chrono::milliseconds>(
        std::chrono::steady_clock::now() - began_);
    context_.outcome.stages.push_back(time_);
    context_.observer.Ended(time_);
  }
  StageScope(const StageScope&) = delete;
  StageScope& operator=(const StageScope&) = delete;

  void End(bool ok, std::string text) {
    time_.ok = ok;
    time_.text = std::move(text);
  }

 private:
  const Context& context_;
  std::chrono::steady_clock::time_point began_;
  StageTime time_;
};

}  // namespace

Status Context::Do(Stage stage, const std::function<Result<std::string>()>& work) const {
  StageScope scope(stage, *this);
  auto text = work();
  scope.End(text.has_value(), text ? *text : text.error().message);
  if (!text) return Fail(std::move(text).error());
  return {};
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
  return !request.change.backup.from.empty() && NeedsPlan(request.command);
}

Result<etcd::Findings> InspectData(const Context& context, const datadir::Target& target,
                                   bool check_backend, Stage stage,
                                   const bolt::CheckReport* checked) {
  etcd::InspectOptions options;
  options.checked = checked;
  options.partial = context.request.command == Command::kInspect;
  options.check_backend = check_backend;
  options.recover = true;
  options.node = datadir::EtcdOfNode(target);
  options.progress = [&](std::uint64_t done, std::uint64_t total) {
    context.observer.Progress(stage, done, total);
  };
  return etcd::Inspect(*target.data, options);
}

Status NoteJournals(const Context& context, const datadir::Target& target) {
  ASSIGN_OR_RETURN(context.outcome.journals, edit::ListJournals(*target.data, *target.journal.files,
                                                                target.journal.directory));
  return {};
}

std::string ApplyText(const edit::ApplyOutcome& applied, const datadir::Target& target) {
  return fmt::format("{} written, undo journal {} ({}) in {}", FormatSize(applied.data_bytes),
                     applied.journal_name, FormatSize(applied.journal_bytes),
                     target.journal.display_path);
}

}  // namespace rescue::session
