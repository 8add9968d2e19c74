// Process-wide setup that a program does once, at start.
#pragma once

#include <functional>
#include <memory>

#include "common/net/asio_loop.h"

namespace baton {

// Opens /dev/null on any of the descriptors 0 to 2 that is closed, so that no file or socket gets
// that number and receives stray output. Reading such a stdin or writing such a stdout fails;
// stderr is discarded. Call this before opening anything.
void hold_standard_files();

// Stops protobuf from logging malformed messages to stderr. Our own log reports them, rate-limited.
void silence_protobuf();

// If this is process 1 of a container, makes the kernel reap the orphans that it inherits (from
// health checks, say). Otherwise does nothing.
void leave_no_zombies();

// Delivers SIGINT and SIGTERM on the loop: the first calls `on_first`, later ones `on_second`.
//
// SIGHUP also counts as a first signal unless it is ignored, as under nohup. It never counts
// towards the second, because the shell and the kernel both send it, and systemd sends it with
// SIGTERM. SIGPIPE and SIGXFSZ are ignored, so the failing call returns an error instead. Only one
// SignalWatch may exist at a time.
class SignalWatch {
 public:
  using Handler = std::function<void(int signal)>;
  SignalWatch(AsioLoop& loop, Handler on_first, Handler on_second);
  ~SignalWatch();
  SignalWatch(const SignalWatch&) = delete;
  SignalWatch& operator=(const SignalWatch&) = delete;

 private:
  class Impl;
  std::shared_ptr<Impl> impl_;
};

}  // namespace baton
