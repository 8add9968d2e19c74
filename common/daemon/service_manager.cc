#include "common/daemon/service_manager.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdlib>
#include <future>
#include <thread>
#include <utility>

#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "common/base/text/visible.h"

namespace baton {
namespace {

constexpr Duration kBeatsAtLeastEvery = std::chrono::milliseconds(500);
constexpr Duration kStartExtendedEvery = std::chrono::seconds(1);
constexpr Duration kStartExtendedBy = std::chrono::seconds(30);

std::string variable(const char* name) {
  const char* value = std::getenv(name);
  return value == nullptr ? "" : value;
}

std::string extension(Duration by) {
  return "EXTEND_TIMEOUT_USEC=" +
         std::to_string(std::chrono::duration_cast<std::chrono::microseconds>(by).count());
}

}  // namespace

ServiceManager::ServiceManager() : path_(variable("NOTIFY_SOCKET")) {
  if (path_.starts_with('@')) {
    path_[0] = '\0';
  } else if (!path_.starts_with('/')) {
    return;
  }
  if (path_.size() > sizeof(sockaddr_un::sun_path)) return;
  socket_ = ::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
  if (const std::string pid = variable("WATCHDOG_PID");
      pid.empty() || pid == std::to_string(::getpid())) {
    watchdog_ =
        std::chrono::microseconds(std::strtoll(variable("WATCHDOG_USEC").c_str(), nullptr, 10));
  }
}

ServiceManager::~ServiceManager() {
  if (socket_ >= 0) ::close(socket_);
}

bool ServiceManager::try_send(const std::string& lines) const {
  if (socket_ < 0) return false;
  sockaddr_un to{.sun_family = AF_UNIX, .sun_path = {}};
  std::ranges::copy(path_, std::begin(to.sun_path));
  return ::sendto(socket_, lines.data(), lines.size(), MSG_NOSIGNAL,
                  reinterpret_cast<const sockaddr*>(&to),
                  static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + path_.size())) >= 0;
}

void ServiceManager::show(const std::string& status) const { send("STATUS=" + visible(status)); }

void ServiceManager::while_starting(const std::function<void()>& work) const {
  if (socket_ < 0) return work();
  std::promise<void> done;
  const std::jthread extender([this, over = done.get_future()] {
    for (Duration pause(0); over.wait_for(pause) == std::future_status::timeout;
         pause = kStartExtendedEvery)
      send(extension(kStartExtendedBy));
  });
  work();
  done.set_value();
}

void ServiceManager::started(Loop& loop, std::function<std::string()> status) {
  if (socket_ < 0) return;
  status_ = std::move(status);
  owes_ready_ = !try_send("READY=1\nSTATUS=" + visible(status_()));
  beat(loop);
}

// The status is repeated, because a message may have been dropped.
void ServiceManager::beat(Loop& loop) {
  const bool is_watched = watchdog_ > Duration(0);
  const Duration pause =
      is_watched ? std::min(kBeatsAtLeastEvery, watchdog_ / 4) : kBeatsAtLeastEvery;
  loop.call_after(pause, [this, &loop, is_watched] {
    if (owes_ready_) owes_ready_ = !try_send("READY=1");
    send((is_watched ? "WATCHDOG=1\nSTATUS=" : "STATUS=") + visible(status_()));
    beat(loop);
  });
}

void ServiceManager::stopping(Duration at_most) {
  status_ = [] { return std::string("stopping"); };
  owes_ready_ = false;
  send("STOPPING=1\nSTATUS=stopping\n" + extension(at_most));
}

}  // namespace baton
