#include "rescue/common/base/side_by_side.h"

#include <atomic>
#include <future>

namespace rescue {

void SideBySide(std::size_t count, const std::function<void(std::size_t)>& act,
                std::size_t at_once) {
  std::atomic<std::size_t> next = 0;
  const auto work = [&] {
    for (std::size_t i = next++; i < count; i = next++) act(i);
  };
  // If a thread cannot be started, std::async defers its share, which the others then take over.
  std::vector<std::future<void>> threads;
  for (std::size_t i = 1; i < std::min(count, at_once); ++i) threads.push_back(std::async(work));
  work();
  for (std::future<void>& thread : threads) thread.get();
}

}  // namespace rescue
