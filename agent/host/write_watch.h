// WriteWatch: tells at once when a file was written and closed, or another was renamed to it.
#pragma once

#include <map>
#include <string>

#include <boost/asio/posix/stream_descriptor.hpp>

#include "common/net/asio_loop.h"

namespace baton::agent {

class WriteWatch {
 public:
  // The loop must not run after this object is destroyed.
  explicit WriteWatch(AsioLoop& loop) : events_(loop.context()) {}

  using Id = int;
  static constexpr Id kNone = -1;
  // Watches one file per folder. Returns kNone if the system has no watches left.
  Id add(const std::string& path, Closure on_written);
  void remove(Id id);

 private:
  struct Watched {
    std::string name;
    Closure on_written;
  };
  void await_events();
  void read_events();

  boost::asio::posix::stream_descriptor events_;  // Opened on first use: a user has only 128.
  std::map<Id, Watched> watched_;
};

}  // namespace baton::agent
