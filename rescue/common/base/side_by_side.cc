#include "rescue/common/base/side_by_side.h"

#include <atomic>
#include <thread>

namespace rescue {

void SideBySide(std::size_t count, const std::function<void(std::size_t)>& act) {
  constexpr std::size_t kAtOnce = 16;
  std::atomic<std::size_t> next = 0;
  const auto work = [&] {
    for (std::size_t i = next++; i < count; i = next++) act(i);
  };
  std::vector<std::jthread> helpers;  // end before what they use
  for (std::size_t i = 1; i < std::min(count, kAtOnce); ++i) helpers.emplace_back(work);
  work();
}

}  // namespace rescue
