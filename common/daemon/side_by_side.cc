#include "common/daemon/side_by_side.h"

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <system_error>
#include <thread>

namespace baton {

void run_side_by_side(const std::vector<std::function<void()>>& jobs, unsigned at_once_max) {
  std::atomic<std::size_t> next = 0;
  const auto work = [&] {
    for (std::size_t job = next++; job < jobs.size(); job = next++) jobs[job]();
  };
  std::vector<std::jthread> helpers;
  while (helpers.size() + 1 < std::min(at_once_max, std::thread::hardware_concurrency())) {
    try {
      helpers.emplace_back(work);
    } catch (const std::system_error&) {
      break;  // Fewer threads do the same work.
    }
  }
  work();
}

}  // namespace baton
