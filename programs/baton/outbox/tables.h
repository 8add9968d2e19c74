// Tables: what the relay reads and writes in PostgreSQL. All calls block.
//
// Each statement is a transaction of its own, and none that writes has a long answer. A relay that
// freezes therefore holds no lock on a row, and a pooler may change the session at any time. The level
// is always read committed, because serializable reads would abort the application's transactions.
//
// A call that meets the lock of another transaction soon gives up, and fails with retry_later.
#pragma once

#include <cstddef>
#include <cstdint>
#include <limits>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "common/base/status.h"
#include "common/base/task_options.h"
#include "common/base/time.h"
#include "programs/baton/archive/postgres.h"

namespace baton::outbox {

// An id alone does not name a row, because the sequence may be restarted.
struct RowId {
  std::string number;
  std::string enqueued_at;  // In hexadecimal, which no setting of a session changes.
};

struct Row {
  RowId id;
  std::string payload;
  Result<TaskOptions> options;
  bool has_task = false;  // It is confirmed without being sent again.
};

// The part of a batch that has not been read yet.
struct Unread {
  std::string first_id = std::to_string(std::numeric_limits<std::int64_t>::min());
  // If that row has been read in part: the transaction that wrote it, and the start of its payload.
  std::string row_version = {};
  std::string payload_start = {};
};

struct Batch {
  std::string id;
  Millis age{0};  // Since it was first taken. It is 0 for a new batch.
  std::vector<Row> rows;
  std::optional<Unread> unread;
};

// The rows of a batch whose fate is certain.
struct Outcomes {
  std::vector<RowId> confirmed;
  std::vector<std::pair<RowId, std::string>> refused;  // with the reasons
  bool complete = false;                               // The batch has no other rows left.
};

struct Survey {
  bool has_lease = false;
  Millis oldest_age{0};  // It is 0 only if there is no row.
  std::uint64_t refused_rows = 0;
  bool schema_is_old = false;
  bool may_miss_rows = false;  // Row-level security depends on the content of a row.
  std::uint64_t relayed = 0;   // The confirmed rows that this process has deleted.
};

inline constexpr const char* kHowToSeeAllRows =
    "Give the relay's role BYPASSRLS, or a policy with USING (true) and no restrictive policy";

class Tables {
 public:
  static constexpr std::size_t kQueuesPerScan = 1000;

  // `relay` is unique to this process. `timeout` is also the length of its lease.
  Tables(std::string url, Millis timeout, std::string relay);

  Status connect() { return postgres_.open(); }
  // Takes or extends the lease unless another relay has it, and measures the tables. With the lease,
  // it also records the payload limit, unless that is 0. Fails with denied if all rows are hidden.
  Result<Survey> renew_lease(std::uint64_t payload_bytes_max);
  Status release_lease();
  // Returns the first queues that have rows and whose names are not less than `first`.
  Result<std::vector<std::string>> queues_from(const std::string& first);
  // Returns what is left of the queue's recorded batch. If nothing is, records the queue's first
  // rows as a new batch, for which the relay must have the lease. Reads about `bytes_max` bytes.
  // It first repeats a settle() of the queue that has failed, so those rows are not sent again.
  Result<Batch> take(const std::string& queue, std::uint64_t rows_max, std::size_t bytes_max);
  // Reads about `bytes_max` more bytes of a batch, if it has an unread part.
  Result<Batch> read_more(const std::string& queue, Batch batch, std::size_t bytes_max);
  // Deletes the rows, and sets the refused ones aside. Returns the new Survey::relayed.
  Result<std::uint64_t> settle(const std::string& queue, const std::string& batch,
                               const Outcomes& outcomes);

 private:
  struct Unsettled {
    std::string batch;
    Outcomes outcomes;
  };

  Status delete_rows(const std::string& queue, const std::string& batch, const Outcomes& outcomes);
  // Runs a query that returns text from the outbox. Sets the rows aside whose text is unreadable.
  Result<std::vector<archive::Postgres::Row>> read_text(const char* statement,
                                                        const std::vector<std::string>& parameters);

  archive::Postgres postgres_;
  const Millis lease_;
  const std::string relay_;
  std::map<std::string, Unsettled> unsettled_;  // By queue.
  std::uint64_t relayed_ = 0;
};

}  // namespace baton::outbox
