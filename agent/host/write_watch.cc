#include "agent/host/write_watch.h"

#include <array>
#include <cstring>
#include <set>
#include <utility>

#include <sys/inotify.h>
#include <unistd.h>

namespace baton::agent {

WriteWatch::Id WriteWatch::add(const std::string& path, Closure on_written) {
  if (!events_.is_open()) {
    const int file = ::inotify_init1(IN_NONBLOCK | IN_CLOEXEC);
    if (file < 0) return kNone;
    events_.assign(file);
    await_events();
  }
  const std::size_t slash = path.rfind('/');
  const Id id = ::inotify_add_watch(events_.native_handle(), path.substr(0, slash).c_str(),
                                    IN_CLOSE_WRITE | IN_MOVED_TO);
  if (id != kNone) watched_[id] = {path.substr(slash + 1), std::move(on_written)};
  return id;
}

void WriteWatch::remove(Id id) {
  if (watched_.erase(id) > 0) ::inotify_rm_watch(events_.native_handle(), id);
}

void WriteWatch::await_events() {
  events_.async_wait(boost::asio::posix::stream_descriptor::wait_read,
                     [this](const boost::system::error_code& error) {
                       if (error) return;
                       read_events();
                       await_events();
                     });
}

void WriteWatch::read_events() {
  std::array<char, 16384> buffer{};
  const ssize_t bytes = ::read(events_.native_handle(), buffer.data(), buffer.size());
  std::set<Id> told;
  inotify_event event{};
  for (std::size_t at = 0; std::cmp_less(at, bytes); at += sizeof event + event.len) {
    std::memcpy(&event, &buffer[at], sizeof event);
    const auto found = watched_.find(event.wd);
    if (found == watched_.end() || event.len == 0) continue;
    if (found->second.name != &buffer[at + sizeof event] || !told.insert(event.wd).second) continue;
    const Closure on_written = found->second.on_written;  // It may remove the watch.
    on_written();
  }
}

}  // namespace baton::agent
