// ServiceManager: tells systemd how a daemon is doing, as sd_notify(3) describes.
//
// Without NOTIFY_SOCKET in the environment it does nothing. A message that cannot be sent at once is
// dropped; the start and the status are told again.
#pragma once

#include <functional>
#include <string>

#include "common/base/loop.h"

namespace baton {

class ServiceManager {
 public:
  ServiceManager();
  ~ServiceManager();
  ServiceManager(const ServiceManager&) = delete;
  ServiceManager& operator=(const ServiceManager&) = delete;

  void show(const std::string& status) const;
  // Runs `work`, and meanwhile keeps the start from timing out.
  void while_starting(const std::function<void()>& work) const;
  // Says that the daemon has started. From then on `loop` shows the status and feeds the watchdog,
  // so a loop that hangs is noticed. This object must outlive the loop's run.
  void started(Loop& loop, std::function<std::string()> status);
  void stopping(Duration at_most);

 private:
  [[nodiscard]] bool try_send(const std::string& lines) const;
  void send(const std::string& lines) const { (void)try_send(lines); }
  void beat(Loop& loop);

  std::string path_;
  int socket_ = -1;
  Duration watchdog_{0};  // 0 if there is none
  std::function<std::string()> status_;
  bool owes_ready_ = false;
};

}  // namespace baton
