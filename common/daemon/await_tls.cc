#include "common/daemon/await_tls.h"

#include <chrono>
#include <thread>

namespace baton {

Result<std::shared_ptr<Tls>> await_tls(const std::function<Result<std::shared_ptr<Tls>>()>& load) {
  constexpr Duration kCopyTakesMax = std::chrono::seconds(1);
  constexpr Duration kLookEvery = std::chrono::milliseconds(100);
  for (Duration waited(0);; waited += kLookEvery) {
    Result<std::shared_ptr<Tls>> tls = load();
    if (tls.ok() || waited >= kCopyTakesMax) return tls;
    std::this_thread::sleep_for(kLookEvery);
  }
}

}  // namespace baton
