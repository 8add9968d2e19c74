// Runs one workload against one system. One thread serves all clients and sleeps in epoll.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "bench/load/client.h"
#include "common/base/time.h"
#include "programs/baton/bench/latency_histogram.h"

namespace baton::load {

struct Workload {
  ClientOptions client;
  std::vector<std::string> addresses;  // the clients take them in turns
  std::size_t producers = 4;           // 0: drain the `tasks` that an earlier run left
  std::size_t consumers = 4;           // 0: fill
  std::size_t window = 64;             // the most unconfirmed tasks of a producer
  std::size_t bytes = 256;
  bool single = false;  // a task is sent when the one before is confirmed and acked
  double rate = 0;      // evenly spaced tasks per second; 0: as fast as the windows allow
  // Producing ends at whichever comes first.
  std::uint64_t tasks = UINT64_MAX;
  Duration time = std::chrono::hours(24);
  Duration patience = std::chrono::seconds(30);  // for connecting, and for any progress
  std::uint64_t progress_step = UINT64_MAX;
};

// A time in which tasks took longer than kStall.
inline constexpr Duration kStall = std::chrono::milliseconds(50);
struct Stall {
  Duration from;  // since the start
  Duration until;
  Duration worst;
};

struct Figures {
  std::uint64_t tasks = 0;
  std::uint64_t refused = 0;
  std::uint64_t lost = 0;
  std::uint64_t duplicated = 0;
  std::uint64_t corrupted = 0;
  std::uint64_t consumers_served = 0;
  Duration time{};           // from the first task to the last confirm or ack
  Duration cpu{};            // of this process
  Duration first_task_at{};  // the first delivery, on the monotonic clock
  // Both count from the time at which a task was due, even if a full window held it back.
  commands::LatencyHistogram confirm;
  commands::LatencyHistogram end_to_end;
  std::vector<Stall> stalls;
};

struct Callbacks {
  std::function<Connect> connect;
  // At the start and after every `progress_step` confirms.
  std::function<void(std::uint64_t confirmed)> progress;
  // The clients stay connected until this returns.
  std::function<void(const Figures&)> finished;
};

// Throws if the system cannot be reached, reports an error, or stops answering.
void drive(const Workload& workload, const Callbacks& callbacks);

}  // namespace baton::load
