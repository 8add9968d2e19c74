// History: the requests and responses of all processes in a run, in order.
//
// It is an append-only list, filled by the simulation, the benchmark, or files (history_file.h)
// from programs that drive real daemons. It is the only input of the checkers (checkers.h).
#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "common/history/event.h"
#include "common/history/event_store.h"

namespace baton::check {

class History {
 public:
  // Starts an operation and returns the number to pass to end().
  std::uint64_t invoke(Event event);
  // Ends an operation. Call it at most once. Omitted fields are inherited from the invoke.
  void end(std::uint64_t operation, Duration at, Outcome outcome, TaskId task = {});
  // Ends a state query. `token` is the token that completed the task, if known.
  void end_look(std::uint64_t operation, Duration at, FinalState state, Token token = {});
  // Ends an operation with the fields of `event`, ignoring event.operation. Used to copy histories.
  void end_as(std::uint64_t operation, Event event);
  // Records an event that is not part of an operation.
  void note(const Event& event);
  void sample(ResourceSample sample) { samples_.push_back(std::move(sample)); }

  [[nodiscard]] const EventStore& events() const { return events_; }
  [[nodiscard]] const std::vector<ResourceSample>& samples() const { return samples_; }
  // Formats the events of a task and of its produced item, one per line, to explain a violation.
  [[nodiscard]] std::string story(TaskId task) const;

 private:
  EventStore events_;
  std::vector<ResourceSample> samples_;
};

}  // namespace baton::check
