// HistoryLookups: reads the history of a task from the archive.
//
// A lookup walks the segments from its cursor on, using their indexes and rebuilding any that are
// missing or damaged. Lookups run one at a time. Each job waits for its turn on the worker, so it
// goes through as many segments as kReadsAtOnce allows. Call it on the loop.
#pragma once

#include <cstddef>
#include <deque>
#include <functional>
#include <memory>
#include <string_view>

#include "center/storage/archive/archive.h"
#include "center/storage/archive/task_history.h"

namespace baton::center {

class HistoryLookups {
 public:
  using Done = std::function<void(const Result<HistoryPage>&)>;
  static constexpr std::size_t kWaitingMax = 256;
  // The most indexes and records that one job reads, which limits how long other jobs wait.
  static constexpr std::size_t kReadsAtOnce = 64;

  // The referenced objects must outlive this one.
  HistoryLookups(Loop& loop, Worker& worker, leveldb::Env& env, Archive& archive);

  // Posts `done` with at most `limit` transitions, oldest first. An empty `cursor` starts at the
  // beginning. Fails with invalid_argument for a malformed cursor, retry_later if too many lookups
  // are waiting, or data_loss, naming the segment.
  void look_up(TaskId task, std::string_view cursor, std::size_t limit, Done done);

 private:
  struct Lookup;

  void advance();
  void on_read();
  void make_index(const SegmentInfo& segment);
  void finish(const Status& status);

  Loop& loop_;
  Worker& worker_;
  leveldb::Env& env_;
  Archive& archive_;
  std::deque<std::shared_ptr<Lookup>> waiting_;  // The first one is running.
  JobGate gate_;  // Declared last, so that it closes before the other members are destroyed.
};

}  // namespace baton::center
