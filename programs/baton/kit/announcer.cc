#include "programs/baton/kit/announcer.h"

#include <array>
#include <chrono>
#include <cstdint>
#include <optional>
#include <utility>

#include <unistd.h>

#include "client/admin.h"
#include "common/base/text/visible.h"
#include "common/daemon/shell/shell_files.h"

namespace baton::commands {
namespace {

constexpr Duration kAnnounceAfter = std::chrono::seconds(1);
constexpr Duration kAnnounceEvery = std::chrono::seconds(10);
constexpr Duration kLeavingPatience = std::chrono::milliseconds(20);

}  // namespace

std::string host_name() {
  std::array<char, 128> host{};
  ::gethostname(host.data(), host.size() - 1);
  return visible(host.data());
}

void Announcer::start(std::string name, std::size_t concurrency,
                      std::vector<client::ServedQueue> queues) {
  client_ = runtime_.make_client(runtime_.options().managers, name);
  if (!client_) return;
  name_ = std::move(name);
  profile_ = {host_name(), "baton " + version_of_build(), static_cast<std::uint32_t>(concurrency),
              std::move(queues)};
  timer_ = runtime_.loop().call_after(kAnnounceAfter, [this] { announce(); });
}

void Announcer::announce() {
  has_announced_ = true;
  client_->admin().announce_worker(name_, profile_, kAnnounceEvery / 2, [](const Status&) {});
  timer_ = runtime_.loop().call_after(kAnnounceEvery, [this] { announce(); });
}

void Announcer::leave_and_finish(int exit_code) {
  if (!has_announced_) return runtime_.finish(exit_code);
  runtime_.loop().cancel(std::exchange(timer_, 0));
  client_->admin().announce_worker(
      name_, std::nullopt, kLeavingPatience,
      [this, exit_code](const Status&) { runtime_.finish(exit_code); });
}

}  // namespace baton::commands
