// WorkflowBook: what the programs of a run with workflows asked and were told, and the center's feed.
#pragma once

#include <cstdint>
#include <deque>
#include <iterator>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "client/consumer.h"
#include "client/events.h"
#include "client/producer.h"
#include "common/base/task_signal.h"
#include "tests/sim/workflows/inbox_book.h"
#include "tests/support/sim_scheduler.h"

namespace baton::sim {

inline constexpr const char* kWorkflowQueue = "workflows";
inline constexpr const char* kChildQueue = "children";
inline constexpr const char* kLatestQueue = "latest";
inline constexpr const char* kRatedQueue = "rated";
inline constexpr const char* kSignalNames[] = {"approved", "paid", "shipped"};

inline std::string result_of_child(TaskId child) { return "result of " + to_string(child); }

struct BookedProduce {
  std::string queue;
  TaskOptions options;
  client::ProduceOutcome outcome;
};

struct BookedSave {
  std::string checkpoint;
  // What the step has read of its children, or "" for not_found.
  std::map<TaskId, std::string> results;
  bool confirmed = false;
};

// A claim that has reached a worker.
struct BookedClaim {
  client::Delivery delivery;
  std::deque<BookedSave> saves;  // by their numbers
  std::vector<TaskId> children;
  std::optional<client::SuspendOptions> suspend;
  bool suspend_confirmed = false;
};

struct BookedSignal {
  Signal signal;  // No other has its value.
  SimTime sent_at;
  SimTime confirmed_at = SimTime::max();
  SimTime conflict_at = SimTime::max();
};

struct WorkflowBook {
  // The true time at which a ledger entry was proposed lies between these two.
  [[nodiscard]] SimTime earliest(const client::Event& event) const {
    return std::prev(proposed_at.upper_bound(event.cursor.index))->second;
  }
  [[nodiscard]] SimTime latest(const client::Event& event) const {
    constexpr Millis kRounding{2};
    return proposed_at.lower_bound(event.cursor.index)->second + kRounding;
  }
  // Returns true if the feed has shown the task's end. Only a child may stay dead.
  [[nodiscard]] bool has_ended(TaskId task) const {
    using enum client::TaskState;
    const auto known = tasks.find(task);
    if (known == tasks.end()) return false;
    const auto& [produce, state] = known->second;
    return state == kDone || state == kCancelled || state == kVoid ||
           (state == kDead && produce->options.parent);
  }

  struct Task {
    const BookedProduce* produce = nullptr;
    client::TaskState state = client::TaskState::kNone;
  };

  bool has_queues = false;                        // Nothing is produced until they are set up.
  std::map<std::string, BookedProduce> produces;  // by the task's name
  std::map<Token, BookedClaim> claims;
  std::map<TaskId, std::deque<BookedSignal>> signals;
  InboxBook inboxes;
  std::vector<client::Event> feed;  // the changes of `tasks`
  std::map<TaskId, Task> tasks;     // as far as the feed has come
  bool has_whole_feed = true;       // A center with a full disk may shorten its archive.
  // By index. An entry is missing if its leader died, or applied it together with the next one.
  std::map<std::uint64_t, SimTime> proposed_at{{0, SimTime(0)}, {UINT64_MAX, SimTime::max() / 2}};
};

}  // namespace baton::sim
