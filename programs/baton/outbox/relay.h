// Relay: turns each committed row of the outbox into one task, and deletes the row.
//
// Each queue has one batch at a time, and queues do not wait for each other. A batch is recorded in
// PostgreSQL, then sent, then deleted. Whichever relay finds a recorded batch repeats it before any
// other row of the queue, while the queue still remembers the batch's idempotency keys. There is no
// cursor over ids, because ids commit out of order.
//
// Only the relay with the lease sends. When the lease ends by its own clock, or PostgreSQL fails, it
// forgets its batches, as a new process would. Runs on the loop; only the worker talks to PostgreSQL.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "client/admin_values.h"
#include "client/client.h"
#include "client/producer.h"
#include "common/base/loop.h"
#include "common/base/status.h"
#include "common/base/time.h"
#include "programs/baton/outbox/database_calls.h"
#include "programs/baton/outbox/delivery.h"
#include "programs/baton/outbox/tables.h"

namespace baton::outbox {

class Relay {
 public:
  struct Options {
    Millis timeout{0};  // The same as that of the tables.
    Millis poll{0};
    // Called after stop(), if no PostgreSQL answers at the start, or if the set-up is wrong.
    std::function<void(const Status&)> on_end;
  };
  struct Figures {
    Survey survey;  // The last one that succeeded.
    bool database_up = false;
    std::uint64_t relayed = 0;
    std::set<std::string> queues;  // The first ones for which it has found rows.
  };

  // The tables must outlive the worker.
  Relay(Loop& loop, Worker& worker, client::Client& client, Tables& tables, Options options);

  void start();
  // Gives open batches a moment to finish, and frees the lease for another relay.
  void stop();
  // Notes the limit that a manager has stated. The next renewal of the lease records it.
  void set_payload_limit(std::uint64_t bytes_max);
  [[nodiscard]] bool is_active() const { return loop_.now() < lease_end_; }
  [[nodiscard]] const Figures& figures() const { return figures_; }
  // While the relay cannot see every row, returns the longest time that a row may have waited.
  [[nodiscard]] Duration oldest_row_age() const;

 private:
  // The work on one batch of a queue.
  struct Job {
    std::string queue;
    Batch batch;  // Its rows move to the delivery.
    bool frees_keys = false;
    Millis key_window = Millis::max();
    std::unique_ptr<Delivery> delivery;
  };
  using JobPtr = std::shared_ptr<Job>;

  // Makes the first connection. It gives up at `deadline` unless a server has answered by then.
  void connect(MonoTime deadline);
  void ask_for_greeting();
  void renew_lease();
  void on_survey(const Survey& survey, MonoTime asked_at);
  void drop_jobs();
  // Frees the lease for a moment, since another relay may still reach the cluster.
  void yield_lease(const Status& why);
  void release_lease();
  void on_database_error(const Status& error);
  void scan();
  void start_jobs(const std::vector<std::string>& queues);

  // The steps of a job, in order.
  void look_at_queue(const JobPtr& job);
  void on_queue(const JobPtr& job, const Result<client::QueueDetail>& queue);
  void take(const JobPtr& job, std::uint64_t rows_max);
  void on_read(const JobPtr& job, Result<Batch> batch);
  void check_rows(const JobPtr& job, std::size_t next);
  void deliver(const JobPtr& job);
  void on_delivered(const JobPtr& job, const Status& status);
  void settle(const JobPtr& job);
  void retry_later(const JobPtr& job, const Status& why, const char* kind = "waiting");
  void end_job(const JobPtr& job);

  // Returns a callback that runs `step`, unless the job was dropped or the lease has ended.
  template <class Step>
  auto next_step(const JobPtr& job, Step step);
  // Prints a warning, unless one of this kind was printed for the queue in the last minutes.
  void warn(const Job& job, const char* kind, const std::string& text);
  void announce(const std::string& state);

  Loop& loop_;
  client::Client& client_;
  const Options options_;
  DatabaseCalls database_;

  std::map<std::string, JobPtr> jobs_;  // By queue.
  std::vector<std::unique_ptr<client::Producer>> idle_producers_;
  std::string scan_from_;  // Queues take turns if there are too many for one scan.
  bool scanning_ = false;
  bool renewing_ = false;
  bool yielding_ = false;
  bool stopping_ = false;
  // It is shared with a callback that may outlive the relay.
  const std::shared_ptr<bool> awaits_greeting_ = std::make_shared<bool>(false);
  std::uint64_t payload_bytes_max_ = 0;  // 0 until a manager has stated it.
  MonoTime lease_end_{};
  Loop::TimerId renewal_timer_ = 0;
  Loop::TimerId lease_timer_ = 0;
  Loop::TimerId scan_timer_ = 0;

  Figures figures_;
  MonoTime saw_all_rows_at_;  // The relay's start, until it has seen them.
  bool has_surveyed_ = false;
  std::string state_;  // As last announced.
  std::set<std::string> warned_;
  std::set<std::string> hidden_queues_;  // The relay may not look at these.
  MonoTime clear_warnings_at_{};
};

}  // namespace baton::outbox
