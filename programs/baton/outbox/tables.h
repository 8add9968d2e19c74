// Tables: what the relay reads and writes in PostgreSQL. All calls block.
//
// Each statement is a transaction of its own, and none that writes has a long answer. A relay that
// freezes therefore holds no lock on a row, and a pooler may change the session at any time. The level
// is always read committed, because serializable reads would abort the application's transactions.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "common/base/status.h"
#include "common/base/task_options.h"
#include "common/base/time.h"
#include "programs/baton/archive/postgres.h"

namespace baton::outbox {

struct Row {
  std::string id;
  std::string payload;
  Result<TaskOptions> options;
  bool has_task = false;  // It is confirmed without being sent again.
};

struct Batch {
  std::string id;
  Millis age{0};  // Since it was first taken. It is 0 for a new batch.
  std::vector<Row> rows;
};

// The rows of a batch whose fate is certain.
struct Outcomes {
  std::vector<std::string> confirmed;                        // ids
  std::vector<std::pair<std::string, std::string>> refused;  // ids and reasons
  bool complete = false;                                     // The batch has no other rows left.
};

struct Survey {
  bool has_lease = false;
  Millis oldest_age{0};
  std::uint64_t refused_rows = 0;
};

class Tables {
 public:
  static constexpr std::size_t kQueuesPerScan = 1000;

  // `relay` is unique to this process. `timeout` is also the length of its lease.
  Tables(std::string url, Millis timeout, std::string relay);

  // Takes or extends the lease unless another relay has it, and measures the tables.
  Result<Survey> renew_lease();
  Status release_lease();
  // Returns the next queues that have rows, by name.
  Result<std::vector<std::string>> queues_after(const std::string& queue);
  // Returns what is left of the queue's recorded batch. If nothing is, records the queue's first
  // rows as a new batch, for which the relay must have the lease.
  Result<Batch> take(const std::string& queue, std::uint64_t rows_max);
  // Deletes the rows, and sets the refused ones aside.
  Status settle(const std::string& queue, const std::string& batch, const Outcomes& outcomes);

 private:
  archive::Postgres postgres_;
  const Millis lease_;
  const std::string relay_;
};

}  // namespace baton::outbox
