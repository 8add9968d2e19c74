#include "common/daemon/await_tls.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <thread>

#include <sys/stat.h>

namespace baton {
namespace {

constexpr Duration kCopyTakesMax = std::chrono::seconds(1);
constexpr Duration kCopyLookedAtEvery = std::chrono::milliseconds(20);

// Goes by the inodes' times, since `cp -p` and `mv` keep those of the contents. That of the
// directory tells of a file that is gone and of a new link.
bool has_just_changed(const std::string& directory) {
  const auto since = std::chrono::system_clock::now().time_since_epoch() - kCopyTakesMax;
  return std::ranges::any_of(std::array{"", "/ca.crt", "/tls.crt", "/tls.key"},
                             [&](const char* name) {
                               struct stat file = {};
                               return ::stat((directory + name).c_str(), &file) == 0 &&
                                      std::chrono::seconds(file.st_ctim.tv_sec) +
                                              std::chrono::nanoseconds(file.st_ctim.tv_nsec) >
                                          since;
                             });
}

}  // namespace

Result<std::shared_ptr<Tls>> await_tls(const std::string& directory,
                                       const std::function<Result<std::shared_ptr<Tls>>()>& load) {
  for (Duration waited(0);; waited += kCopyLookedAtEvery) {
    Result<std::shared_ptr<Tls>> tls = load();
    if (tls.ok() || waited >= kCopyTakesMax || !has_just_changed(directory)) return tls;
    std::this_thread::sleep_for(kCopyLookedAtEvery);
  }
}

}  // namespace baton
