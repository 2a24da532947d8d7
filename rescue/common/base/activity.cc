#include "rescue/common/base/activity.h"

#include <cmath>
#include <mutex>

namespace rescue {
namespace {

std::mutex activities_mutex;
std::vector<const Activity*> activities;  // the oldest first
std::atomic<void (*)()> on_idle = nullptr;

void ReportIfIdle() {
  const auto clear = on_idle.load();
  if (clear != nullptr && !Activity::Current()) clear();
}

}  // namespace

std::optional<std::uint64_t> ActivityState::SecondsLeft() const {
  if (elapsed < std::chrono::milliseconds(500) || done == 0 || done < total / 1000)
    return std::nullopt;
  const double ratio = static_cast<double>(total - done) / static_cast<double>(done);
  return static_cast<std::uint64_t>(
      std::ceil(std::chrono::duration<double>(elapsed).count() * ratio));
}

Activity::Activity(std::string_view name, std::uint64_t total) : name_(name), total_(total) {
  {
    const std::scoped_lock lock(activities_mutex);
    activities.push_back(this);
  }
  ReportIfIdle();
}

Activity::~Activity() {
  {
    const std::scoped_lock lock(activities_mutex);
    std::erase(activities, this);
  }
  ReportIfIdle();
}

std::optional<ActivityState> Activity::Current() {
  const std::scoped_lock lock(activities_mutex);
  if (activities.empty() || activities.back()->name_ == kPrompt) return std::nullopt;
  const auto measured =
      std::ranges::find_if(activities, [](const Activity* it) { return it->total_ > 0; });
  const Activity& shown = measured != activities.end() ? **measured : *activities.back();
  const auto elapsed = std::chrono::steady_clock::now() - shown.began_;
  return ActivityState{shown.name_, std::chrono::duration_cast<std::chrono::milliseconds>(elapsed),
                       std::min(shown.done_.load(), shown.total_), shown.total_};
}

void Activity::OnIdle(void (*clear)()) { on_idle = clear; }

}  // namespace rescue
