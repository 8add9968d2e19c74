// DevAgents: the workers of `baton dev --agents`. Each is a `baton agent` in a child process, so
// that it can be killed alone. None outlives this process, even after kill -9.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include <boost/asio/signal_set.hpp>
#include <sys/types.h>

#include "common/base/status.h"
#include "common/net/asio_loop.h"

namespace baton::commands {

class DevAgents {
 public:
  // It reaps every child of this process.
  explicit DevAgents(AsioLoop& loop);
  // Kills the agents that still run, and waits for them.
  ~DevAgents();
  DevAgents(const DevAgents&) = delete;
  DevAgents& operator=(const DevAgents&) = delete;

  // Starts an agent for the queue `default` that serves all presets of the page's form. Call it on
  // the main thread: the agent ends with the thread that started it.
  Status start(const std::string& name, const std::vector<std::string>& flags);
  // Lets the agents stop their programs and release their tasks. Calls `done` when all have ended.
  void stop(std::function<void()> done);

 private:
  void await_ends();
  void signal_all(int signal) const;

  AsioLoop& loop_;
  boost::asio::signal_set ends_;
  std::map<pid_t, std::string> names_;  // Of the agents that were not yet reaped.
  std::function<void()> on_stopped_;
};

}  // namespace baton::commands
