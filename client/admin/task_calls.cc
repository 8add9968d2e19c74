#include "client/admin/task_calls.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "common/base/text/call_text.h"

namespace baton::client {
namespace {

// A list must not wait long for a manager that is down.
constexpr Duration kPayloadStartTimeout = std::chrono::seconds(1);
// A payload is read whole, for its checksum. This is for all those of one list.
constexpr std::uint64_t kPayloadStartsBytesMax = std::uint64_t{4} << 20;

// Returns the places of the tasks to read. The smallest payloads go first, so that most rows get one.
std::vector<std::size_t> places_to_read(const std::vector<TaskInfo>& tasks, std::size_t count_max) {
  std::vector<std::size_t> places;
  for (std::size_t i = 0; i < tasks.size(); ++i) {
    if (tasks[i].payload_kept) places.push_back(i);
  }
  std::ranges::sort(places, {},
                    [&](std::size_t i) { return std::pair(tasks[i].payload_bytes, i); });
  std::size_t count = 0;
  for (std::uint64_t bytes = 0; count < std::min(places.size(), count_max); ++count) {
    bytes += tasks[places[count]].payload_bytes;
    if (bytes > kPayloadStartsBytesMax) break;
  }
  places.resize(count);
  return places;
}

}  // namespace

void read_payload_starts(Admin& admin, const std::vector<TaskInfo>& tasks, std::uint32_t bytes_max,
                         std::size_t count_max, std::function<void(PayloadStarts)> done) {
  struct Reading {
    PayloadStarts starts;
    std::size_t left;
    std::function<void(PayloadStarts)> done;
  };
  const std::vector<std::size_t> places = places_to_read(tasks, count_max);
  if (places.empty()) return done(PayloadStarts(tasks.size()));
  const auto reading = std::make_shared<Reading>(
      Reading{PayloadStarts(tasks.size()), places.size(), std::move(done)});
  for (const std::size_t place : places) {
    admin.task_payload_start(tasks[place].task, bytes_max, kPayloadStartTimeout,
                             [reading, place](Result<std::string> start) {
                               if (start.ok()) reading->starts[place] = std::move(start).value();
                               if (--reading->left == 0) reading->done(std::move(reading->starts));
                             });
  }
}

void read_calls(Admin& admin, const std::vector<TaskInfo>& tasks, std::size_t width,
                std::size_t count_max, std::function<void(std::vector<TaskCall>)> done) {
  const auto wanted = std::make_shared<std::vector<TaskInfo>>(tasks);
  for (TaskInfo& task : *wanted) task.payload_kept = task.payload_kept && !task.type.empty();
  read_payload_starts(
      admin, *wanted, kCallPayloadBytes, count_max,
      [wanted, width, done = std::move(done)](const PayloadStarts& starts) {
        std::vector<TaskCall> calls;
        for (std::size_t i = 0; i < starts.size(); ++i) {
          const TaskInfo& task = (*wanted)[i];
          calls.push_back({task.task,
                           task.type.empty() ? "" : call_text(task.type, starts[i], width),
                           task.payload_kept && !starts[i]});
        }
        done(std::move(calls));
      });
}

}  // namespace baton::client
