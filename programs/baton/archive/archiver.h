// Archiver: copies the event feed into PostgreSQL, one batch at a time.
//
// It reads events, looks up their details, and writes the rows together with the cursor. After any
// failure it forgets what it has read and starts again from the stored cursor, as a new process
// would. Runs on the loop; only the worker talks to PostgreSQL.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "client/client.h"
#include "common/base/loop.h"
#include "programs/baton/archive/batch.h"
#include "programs/baton/archive/detail_lookup.h"
#include "programs/baton/archive/postgres.h"

namespace baton::archive {

class Archiver {
 public:
  struct Options {
    std::string url;  // Has passed check_postgres_url().
    Millis timeout{0};
    bool once = false;  // End at the position that the ledger has at the start.
    std::function<void(const std::string&)> on_note;
    // Called once, while no job or query is open. An outage ends the archiver only at its start, or
    // with `once` if it outlasts the timeout.
    std::function<void(const Status&)> on_end;
  };

  // Keep the archiver until it has ended.
  Archiver(Loop& loop, Worker& worker, client::Client& client, Options options);

  void start();

 private:
  void open();
  void read();
  void on_events(const client::EventBatch& events);
  void look_up();
  void write(std::vector<DetailedEvent> events);
  void on_written();
  void finish();
  void note_losses();
  void on_failure(const Status& why);
  // Runs `job` on the worker, and then `next` or on_failure().
  void in_database(std::function<Status()> job, Closure next);

  Loop& loop_;
  Worker& worker_;
  client::Client& client_;
  const Options options_;
  Postgres postgres_;
  DetailLookup lookup_;
  std::unique_ptr<client::EventReader> reader_;
  bool reading_ = false;  // The next step is the reader's.

  ClusterId cluster_;
  std::optional<client::EventCursor> end_;
  Batch batch_;  // `after` is the stored cursor.
  std::deque<client::Event> waiting_;
  client::EventCursor read_to_;
  bool caught_up_ = false;

  bool begun_ = false;
  bool rival_noted_ = false;
  std::optional<MonoTime> failing_since_;
  std::string trouble_;  // The last failure that was noted.
  std::uint64_t events_written_ = 0;
  std::uint64_t results_missing_ = 0;
  MonoTime next_loss_note_{};
};

}  // namespace baton::archive
