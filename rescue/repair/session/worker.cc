#include "rescue/repair/session/worker.h"

#include <sys/eventfd.h>
#include <unistd.h>

#include <mutex>
#include <nlohmann/json.hpp>

#include "rescue/common/base/unique_fd.h"

namespace rescue::session {

nlohmann::json ToJson(const Event& event) {
  if (const auto* began = std::get_if<StageBegan>(&event)) {
    return {{"stage", report::Name(began->stage)}, {"state", "started"}};
  }
  if (const auto* moved = std::get_if<Progressed>(&event)) {
    return {{"stage", report::Name(moved->stage)},
            {"state", "running"},
            {"done", moved->done},
            {"total", moved->total}};
  }
  const StageTime& stage = std::get<StageEnded>(event).stage;
  return {{"stage", report::Name(stage.stage)},
          {"state", stage.ok ? "ok" : "failed"},
          {"ms", stage.took.count()},
          {"text", stage.text}};
}

class Mailbox final : public Observer {
 public:
  Mailbox() : event_(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)) {}

  int fd() const { return event_.get(); }

  void Started(Stage stage) override { Post(StageBegan{stage}); }
  void Ended(const StageTime& stage) override { Post(StageEnded{stage}); }
  void Progress(Stage stage, std::uint64_t done, std::uint64_t total) override {
    Post(Progressed{stage, done, total});
  }

  void Post(Event event) {
    const std::lock_guard lock(mutex_);
    const bool replaces = std::holds_alternative<Progressed>(event) && !events_.empty() &&
                          std::holds_alternative<Progressed>(events_.back());
    if (replaces) {
      events_.back() = std::move(event);
    } else {
      events_.push_back(std::move(event));
    }
    const std::uint64_t one = 1;
    // It can only fail when the counter is full, and then the reader is woken anyway.
    (void)!::write(event_.get(), &one, sizeof(one));
  }

  std::vector<Event> Take() {
    const std::lock_guard lock(mutex_);
    std::uint64_t count = 0;
    (void)!::read(event_.get(), &count, sizeof(count));
    return std::exchange(events_, {});
  }

 private:
  UniqueFd event_;
  std::mutex mutex_;
  std::vector<Event> events_;
};

Worker::Worker() : mailbox_(std::make_unique<Mailbox>()) {}

Worker::~Worker() { Join(); }

void Worker::Start(Task task) {
  Join();
  thread_ = std::thread([this, task = std::move(task)] {
    task(*mailbox_);
    mailbox_->Post(TaskEnded{});
  });
}

void Worker::Join() {
  if (thread_.joinable()) thread_.join();
}

int Worker::fd() const { return mailbox_->fd(); }

std::vector<Event> Worker::Take() { return mailbox_->Take(); }

}  // namespace rescue::session
