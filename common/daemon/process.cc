#include "common/daemon/process.h"

#include <array>
#include <cerrno>
#include <csignal>
#include <utility>

#include <boost/asio/signal_set.hpp>
#include <fcntl.h>
#include <google/protobuf/stubs/logging.h>
#include <unistd.h>

namespace baton {

void hold_standard_files() {
  // Open stdin and stdout in the wrong direction, so that using them fails as if they were closed.
  constexpr std::array kWays{O_WRONLY, O_RDONLY, O_WRONLY};
  for (int file = 0; file < static_cast<int>(kWays.size()); ++file) {
    if (::fcntl(file, F_GETFD) >= 0 || errno != EBADF) continue;
    // open() returns the lowest free descriptor, which is `file`.
    (void)::open("/dev/null", kWays[static_cast<std::size_t>(file)]);
  }
}

void silence_protobuf() { google::protobuf::SetLogHandler(nullptr); }

void leave_no_zombies() {
  if (::getpid() == 1) std::signal(SIGCHLD, SIG_IGN);
}

class SignalWatch::Impl : public std::enable_shared_from_this<SignalWatch::Impl> {
 public:
  Impl(AsioLoop& loop, Handler on_first, Handler on_second)
      : signals_(loop.context(), SIGINT, SIGTERM),
        on_first_(std::move(on_first)),
        on_second_(std::move(on_second)) {
    struct sigaction hangup{};
    if (::sigaction(SIGHUP, nullptr, &hangup) == 0 && hangup.sa_handler != SIG_IGN) {
      signals_.add(SIGHUP);
    }
  }

  void wait() {
    signals_.async_wait(
        [self = shared_from_this()](const boost::system::error_code& error, int signal) {
          if (error) return;
          self->wait();
          self->hear(signal);
        });
  }

  void stop() {
    boost::system::error_code ignored;
    signals_.cancel(ignored);
  }

 private:
  void hear(int signal) {
    const bool again = signal != SIGHUP && std::exchange(asked_, true);
    if (!std::exchange(told_, true)) {
      on_first_(signal);
    } else if (again) {
      on_second_(signal);
    }
  }

  boost::asio::signal_set signals_;
  const Handler on_first_;
  const Handler on_second_;
  bool asked_ = false;  // SIGINT or SIGTERM was received.
  bool told_ = false;   // on_first_ was called.
};

SignalWatch::SignalWatch(AsioLoop& loop, Handler on_first, Handler on_second)
    : impl_(std::make_shared<Impl>(loop, std::move(on_first), std::move(on_second))) {
  std::signal(SIGPIPE, SIG_IGN);
  // Let a write beyond the file size limit fail, so that the node can log it before exiting.
  std::signal(SIGXFSZ, SIG_IGN);
  impl_->wait();
}

SignalWatch::~SignalWatch() { impl_->stop(); }

}  // namespace baton
