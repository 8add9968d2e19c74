#include "programs/baton/outbox/relay.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <utility>

#include "client/admin.h"
#include "common/base/messages.h"
#include "common/base/queue_settings.h"
#include "programs/baton/outbox/connection_failure.h"
#include "programs/baton/outbox/earlier_task.h"

namespace baton::outbox {
namespace {

constexpr std::size_t kJobsMax = 128;
constexpr std::size_t kNamedQueuesMax = 1000;
constexpr std::uint64_t kBatchRowsMax = 4096;
// With several requests in flight, the relay, the manager and the center work at the same time.
constexpr std::size_t kRequestRowsMax = 256;
constexpr int kRenewalsPerLease = 10;
constexpr Duration kRetryPause = std::chrono::seconds(1);
// Every other relay asks for the lease several times in this time.
constexpr Duration kYieldPause = 3 * kRetryPause;
constexpr Duration kFirstAnswerWait = std::chrono::seconds(5);
constexpr Duration kSurveyAgeMax = std::chrono::seconds(5);
constexpr Duration kStopGrace = std::chrono::seconds(2);
constexpr Duration kWarningPause = std::chrono::minutes(10);

std::string in_seconds(Millis time) { return std::to_string(time.count() / 1000) + " s"; }

bool is_lock(const Status& database_error) {
  return database_error.code() == ErrorCode::kRetryLater;
}

}  // namespace

Relay::Relay(Loop& loop, Worker& worker, client::Client& client, Tables& tables, Options options)
    : loop_(loop),
      client_(client),
      options_(std::move(options)),
      database_(loop, worker, tables, options_.timeout),
      saw_all_rows_at_(loop.now()) {}

template <class Step>
auto Relay::next_step(const JobPtr& job, Step step) {
  return [this, weak = std::weak_ptr(job), step](auto&&... values) {
    if (const JobPtr alive = weak.lock(); alive && is_active())
      step(alive, std::forward<decltype(values)>(values)...);
  };
}

void Relay::start() {
  ask_for_greeting();
  connect(loop_.now() + kFirstAnswerWait);
}

void Relay::connect(MonoTime deadline) {
  if (stopping_) return;
  const auto on_result = [this, deadline](const Status& status) {
    if (stopping_) return;
    if (status.ok()) return renew_lease();
    const ConnectionFailure failure = connection_failure_of(status.message());
    const MonoTime next_deadline =
        failure == ConnectionFailure::kNotNow ? MonoTime::max() : deadline;
    if (failure == ConnectionFailure::kWrongSetUp || loop_.now() >= next_deadline)
      return options_.on_end(status);
    announce("this relay is trying again: " + status.message());
    loop_.call_after(kRetryPause, [this, next_deadline] { connect(next_deadline); });
  };
  database_.run_first([](Tables& tables) { return tables.connect(); }, on_result);
}

Duration Relay::oldest_row_age() const {
  const Duration unseen = loop_.now() - saw_all_rows_at_;
  const bool is_current =
      figures_.database_up && !figures_.survey.may_miss_rows && unseen < kSurveyAgeMax;
  return figures_.survey.oldest_age + (is_current ? Duration(0) : unseen);
}

// ---- the payload limit --------------------------------------------------------------------------

// A manager states its limit when it greets a connection, and any request keeps a connection open.
// Without this, an idle relay would not learn of a higher limit, and the old limit would keep it idle.
void Relay::ask_for_greeting() {
  if (std::exchange(*awaits_greeting_, true)) return;
  client_.admin().who_am_i(options_.timeout,
                           [awaits = awaits_greeting_](const auto&) { *awaits = false; });
}

void Relay::set_payload_limit(std::uint64_t bytes_max) {
  if (std::exchange(payload_bytes_max_, bytes_max) != bytes_max && is_active()) renew_lease();
}

// ---- the lease ----------------------------------------------------------------------------------

void Relay::renew_lease() {
  if (stopping_ || yielding_ || std::exchange(renewing_, true)) return;
  loop_.cancel(renewal_timer_);
  const std::uint64_t limit = payload_bytes_max_;
  database_.run_first([limit](Tables& tables) { return tables.renew_lease(limit); },
                      [this, limit, asked_at = loop_.now()](const Result<Survey>& survey) {
                        renewing_ = false;
                        const Duration pause =
                            std::min<Duration>(options_.timeout / kRenewalsPerLease, kRetryPause);
                        renewal_timer_ =
                            loop_.call_after(limit == payload_bytes_max_ ? pause : Duration(0),
                                             [this] { renew_lease(); });
                        if (!survey.ok()) return on_database_error(survey.status());
                        on_survey(survey.value(), asked_at);
                      });
}

void Relay::on_survey(const Survey& survey, MonoTime asked_at) {
  if (!std::exchange(has_surveyed_, true) && survey.schema_is_old) {
    print_message(
        "note: the outbox has the schema of 0.4.0, which lets invalid tasks commit; `baton outbox "
        "init` upgrades it");
  }
  if (survey.may_miss_rows && !figures_.survey.may_miss_rows) {
    print_message(
        "warning: row-level security may hide some rows of baton.outbox, so the relay never "
        "reports "
        "that no row waits. " +
        std::string(kHowToSeeAllRows));
  }
  figures_.survey = survey;
  figures_.relayed = survey.relayed;
  figures_.database_up = true;
  if (!survey.may_miss_rows) saw_all_rows_at_ = loop_.now();
  if (yielding_) return;  // The lease is freed after this renewal.
  // After a gap in the lease, another relay may have finished these jobs long ago.
  if (!survey.has_lease || !is_active()) drop_jobs();
  announce(survey.has_lease ? "this relay is active" : "standing by: another relay has the lease");
  if (!survey.has_lease) return;
  lease_end_ = asked_at + options_.timeout;
  loop_.cancel(lease_timer_);
  lease_timer_ = loop_.call_at(lease_end_, [this] {
    announce("the lease ended before it was renewed; raise --timeout if this happens often");
    drop_jobs();
  });
  if (loop_.now() >= clear_warnings_at_) {
    warned_.clear();
    hidden_queues_.clear();
    clear_warnings_at_ = loop_.now() + kWarningPause;
  }
  for (const auto& [queue, job] : jobs_) settle(job);  // A full queue takes only a part.
  ask_for_greeting();
  scan();
}

void Relay::drop_jobs() {
  loop_.cancel(lease_timer_);
  lease_end_ = {};
  jobs_.clear();
  database_.drop_reads();
}

void Relay::yield_lease(const Status& why) {
  announce("offering the lease to other relays, because Baton cannot be used: " + why.message());
  yielding_ = true;
  release_lease();
}

void Relay::stop() {
  stopping_ = true;
  loop_.call_after(jobs_.empty() ? Duration(0) : kStopGrace, [this] { release_lease(); });
}

void Relay::release_lease() {
  for (const auto& [queue, job] : jobs_) settle(job);
  drop_jobs();
  // If this fails, the lease runs out by itself.
  database_.run([](Tables& tables) { return tables.release_lease(); },
                [this](const Status&) {
                  if (stopping_) return options_.on_end(Status());
                  loop_.call_after(kYieldPause, [this] {
                    yielding_ = false;
                    renew_lease();
                  });
                });
}

void Relay::on_database_error(const Status& error) {
  drop_jobs();
  figures_.database_up = false;
  if (is_lock(error)) {
    return announce(
        "this relay waits for a lock that another transaction holds on its lease or on one of its "
        "tables, so all queues wait");
  }
  // Once the tables have worked, every error may pass, unless a table or a right was taken away.
  const bool is_lasting = has_surveyed_ ? error.code() == ErrorCode::kDenied ||
                                              error.cause() == ErrorCause::kMissingTable
                                        : error.code() != ErrorCode::kUnavailable;
  if (is_lasting) return options_.on_end(error);
  announce("trying again: " + error.message());
}

// ---- finding work -------------------------------------------------------------------------------

void Relay::scan() {
  if (scanning_ || stopping_ || !is_active()) return;
  scanning_ = true;
  loop_.cancel(scan_timer_);
  database_.run([first = scan_from_](Tables& tables) { return tables.queues_from(first); },
                [this](const Result<std::vector<std::string>>& queues) {
                  scanning_ = false;
                  if (!queues.ok()) return on_database_error(queues.status());
                  scan_timer_ = loop_.call_after(options_.poll, [this] { scan(); });
                  if (is_active() && !stopping_) start_jobs(queues.value());
                });
}

void Relay::start_jobs(const std::vector<std::string>& queues) {
  for (const std::string& queue : queues) {
    if (jobs_.size() == kJobsMax) return;
    scan_from_ = queue + '\1';  // The next possible name.
    JobPtr& job = jobs_[queue];
    if (job) continue;
    job = std::make_shared<Job>();
    job->queue = queue;
    if (figures_.queues.size() < kNamedQueuesMax) figures_.queues.insert(queue);
    look_at_queue(job);
  }
  if (queues.size() < Tables::kQueuesPerScan) scan_from_.clear();
}

// ---- the steps of a job -------------------------------------------------------------------------

void Relay::look_at_queue(const JobPtr& job) {
  if (hidden_queues_.contains(job->queue)) return take(job, kBatchRowsMax);
  client_.admin().show_queue(job->queue, options_.timeout,
                             next_step(job, std::bind_front(&Relay::on_queue, this)));
}

void Relay::on_queue(const JobPtr& job, const Result<client::QueueDetail>& queue) {
  if (!queue.ok()) {
    const ErrorCode code = queue.status().code();
    if (code == ErrorCode::kDenied) {
      hidden_queues_.insert(job->queue);
      warn(*job, "hidden", "cannot watch its window for keys: " + queue.status().message());
    } else if (code != ErrorCode::kNotFound && code != ErrorCode::kInvalidArgument) {
      return yield_lease(queue.status());
    }
    return take(job, kBatchRowsMax);
  }
  const QueueSettings& settings = queue.value().settings;
  job->frees_keys = settings.failed_keys == FailedKeys::kFree;
  job->key_window = queue.value().info.key_window;
  if (job->key_window < settings.key_window) {
    warn(*job, "window",
         "its window for keys has shrunk from " + in_seconds(settings.key_window) + " to " +
             in_seconds(job->key_window) +
             ", because it has too many keys. A row that is sent again after its key is forgotten "
             "makes a second task");
  }
  // A batch must not push its own keys out of the window, and leaves room for other producers.
  take(job, std::clamp<std::uint64_t>(settings.key_count / 2, 1, kBatchRowsMax));
}

void Relay::take(const JobPtr& job, std::uint64_t rows_max) {
  database_.read(
      [queue = job->queue, rows_max](Tables& tables, std::size_t bytes_max) {
        return tables.take(queue, rows_max, bytes_max);
      },
      next_step(job, std::bind_front(&Relay::on_read, this)));
}

void Relay::on_read(const JobPtr& job, Result<Batch> batch) {
  if (is_lock(batch.status())) return retry_later(job, batch.status(), "locked");
  if (!batch.ok()) return on_database_error(batch.status());
  if (batch.value().unread) {
    return database_.read(
        [queue = job->queue, part = std::move(batch).value()](Tables& tables,
                                                              std::size_t bytes_max) mutable {
          return tables.read_more(queue, std::move(part), bytes_max);
        },
        next_step(job, std::bind_front(&Relay::on_read, this)));
  }
  job->batch = std::move(batch).value();
  if (job->frees_keys && job->batch.age != Millis(0)) return check_rows(job, 0);
  deliver(job);
}

void Relay::check_rows(const JobPtr& job, std::size_t next) {
  std::vector<Row>& rows = job->batch.rows;
  while (next < rows.size() && !rows[next].options.ok()) ++next;
  if (next == rows.size()) return deliver(job);
  check_earlier_task(client_.admin(), job->queue, std::move(rows[next]), options_.timeout,
                     next_step(job, [this, next](const JobPtr& same, Result<Row> row) {
                       if (!row.ok()) return retry_later(same, row.status());
                       same->batch.rows[next] = std::move(row).value();
                       check_rows(same, next + 1);
                     }));
}

void Relay::deliver(const JobPtr& job) {
  Batch& batch = job->batch;
  if (batch.rows.empty()) return end_job(job);
  if (batch.age > job->key_window) {
    warn(*job, "late",
         "repeating unconfirmed rows from " + in_seconds(batch.age) +
             " ago, but its keys reach back only " + in_seconds(job->key_window) + ". Up to " +
             std::to_string(batch.rows.size()) + " tasks may be created twice");
  }
  if (idle_producers_.empty())
    idle_producers_.push_back(client_.make_producer(
        {.timeout = 2 * Delivery::kTimeLimit, .batch_items_max = kRequestRowsMax}));
  job->delivery = std::make_unique<Delivery>(
      loop_, std::move(idle_producers_.back()), job->queue, std::move(batch.rows),
      next_step(job, std::bind_front(&Relay::settle, this)),
      next_step(job, std::bind_front(&Relay::on_delivered, this)));
  idle_producers_.pop_back();
}

void Relay::on_delivered(const JobPtr& job, const Status& status) {
  settle(job);
  if (!status.ok()) return retry_later(job, status);
  idle_producers_.push_back(job->delivery->take_producer());
  end_job(job);  // The worker deletes these rows before it takes the next ones.
  scan();
}

void Relay::settle(const JobPtr& job) {
  Outcomes outcomes = job->delivery ? job->delivery->take_outcomes() : Outcomes();
  if (!outcomes.refused.empty()) {
    // A reason may quote the row, so it stays in the database.
    warn(*job, "refused",
         "a row was refused; see why with: SELECT key, reason FROM baton.outbox_refused WHERE id "
         "= " +
             outcomes.refused.front().first.number);
  } else if (outcomes.confirmed.empty()) {
    return;
  }
  database_.run([queue = job->queue, batch = job->batch.id, outcomes = std::move(outcomes)](
                    Tables& tables) { return tables.settle(queue, batch, outcomes); },
                [this](const Result<std::uint64_t>& relayed) {
                  if (is_lock(relayed.status())) return;  // The queue's next job tries again.
                  if (!relayed.ok()) return on_database_error(relayed.status());
                  figures_.relayed = relayed.value();
                });
}

void Relay::retry_later(const JobPtr& job, const Status& why, const char* kind) {
  warn(*job, kind, "its rows wait: " + why.message());
  hidden_queues_.erase(job->queue);  // The next look tells whether the cluster answers at all.
  loop_.call_after(kRetryPause, next_step(job, std::bind_front(&Relay::end_job, this)));
}

void Relay::end_job(const JobPtr& job) {
  jobs_.erase(job->queue);
  if (stopping_ && jobs_.empty()) release_lease();
}

// ---- messages -----------------------------------------------------------------------------------

void Relay::warn(const Job& job, const char* kind, const std::string& text) {
  if (warned_.insert(job.queue + ' ' + kind).second)
    print_message("warning: queue " + job.queue + ": " + text);
}

void Relay::announce(const std::string& state) {
  if (std::exchange(state_, state) != state) print_message("note: " + state);
}

}  // namespace baton::outbox
