#include "manager/service/center/created_sender.h"

#include <algorithm>
#include <utility>

#include "common/base/limits.h"
#include "manager/service/center/report_run.h"
#include "manager/service/wire.h"

namespace baton::manager {
namespace {

// A center that is low on disk space or memory refuses reports for a while.
constexpr Duration kPauseAfterRefusal = std::chrono::milliseconds(200);
constexpr Duration kPauseAfterReadError = std::chrono::seconds(1);

ReportRun to_report(const StoredRun& run) {
  if (run.unreadable || run.dropped) {
    ReportRun report;
    report.first = run.first;
    report.count = run.count;
    report.unreadable = run.unreadable;
    report.is_void = run.dropped;
    report.queue = kLostAndFoundQueue;
    return report;
  }
  ReportRun report = report_run(run.attributes, run.content_hash);
  report.first = run.first;
  report.crc_last = run.crc_last;
  report.stored_at = run.stored_at;
  return report;
}

// A center without the feature "task_search" refuses reports that contain a type or a name.
void drop_titles(CreatedBatch& batch) {
  for (ReportRun& run : batch.runs) {
    run.options.type.clear();
    run.options.name.clear();
  }
}

}  // namespace

CreatedSender::CreatedSender(ServiceContext& context, CenterLink& link, Events events)
    : context_(context), link_(link), events_(std::move(events)) {}

void CreatedSender::open(LogStore& log, Epoch epoch, bool ledger_forgot) {
  keep(log, epoch, log.next_offset(), ledger_forgot);
  keeps_ = false;
}

void CreatedSender::keep(LogStore& log, Epoch epoch, Offset end, bool ledger_forgot) {
  ++turn_;
  ++opens_;
  keeps_ = true;
  one_by_one_ = false;
  ledger_forgot_ = ledger_forgot;
  log_ = &log;
  epoch_ = epoch;
  reporter_ = std::make_unique<CreatedReporter>(
      end, CreatedReporter::Options{.ledger_forgot = ledger_forgot});
}

void CreatedSender::registered(Offset created_hi) {
  ++turn_;
  // A repeated registration may get the answer to the first one, so never move created_hi back.
  reporter_->start(std::max(created_hi, reporter_->created_hi()));
  events_.on_reported(log_->shard(), reporter_->created_hi(), {});
  pump();
}

void CreatedSender::channel_closed() {
  ++turn_;
  if (reporter_) reporter_->stop();
}

bool CreatedSender::retry_one_by_one() {
  if (std::exchange(one_by_one_, true)) return false;
  ++opens_;
  const Offset created_hi = reporter_->created_hi();
  reporter_ = std::make_unique<CreatedReporter>(
      reporter_->stored_end(),
      CreatedReporter::Options{.batch_tasks_max = 1, .ledger_forgot = ledger_forgot_});
  registered(created_hi);
  return true;
}

Status CreatedSender::check_options(const TaskOptions& options) const {
  BATON_RETURN_IF_ERROR(validate_task_options(options));
  return link_.require(need_of(options));
}

void CreatedSender::stored(ReportRun&& run) { reporter_->stored(std::move(run)); }

void CreatedSender::pump() {
  if (!reporter_) return;
  while (auto batch = reporter_->next_batch()) {
    if (!link_.features().meet(needs::kTitles)) drop_titles(*batch);
    send(*batch);
  }
  scan();
}

void CreatedSender::send(const CreatedBatch& batch) {
  commands_.Clear();
  v1::Created& created = *commands_.add_command()->mutable_created();
  created.set_shard(log_->shard().value());
  created.set_epoch(epoch_.value());
  to_wire(batch, *reporter_, context_.machine_time(), takes_delays(), created);
  link_.send(commands_, [this, id = batch.id, end = batch.end, turn = turn_](
                            const Status& status, const v1::ChannelOutcomes& outcomes) {
    if (turn == turn_) on_outcome(id, end, status, outcomes);
  });
}

void CreatedSender::on_outcome(std::uint64_t batch, Offset end, const Status& status,
                               const v1::ChannelOutcomes& outcomes) {
  if (status.ok() && outcomes.outcome_size() == 1) {
    on_created(batch, outcomes.outcome(0).created());
  } else if (status.code() == ErrorCode::kDenied) {
    events_.on_stuck();
  } else if (link_.is_open()) {
    context_.logger.warn("created refused", {kv("status", status), kv("end", end)});
    pause();
  }
}

void CreatedSender::on_created(std::uint64_t batch, const v1::CreatedOutcome& outcome) {
  for (const v1::QueueIdentity& queue : outcome.queue()) {
    reporter_->learn_queue(queue.name(), QueueId(queue.id()));
  }
  // The center has no room. The ledger has not seen the batch, so send it again later.
  if (outcome.code() == v1::RETRY_LATER) {
    if (!std::exchange(postponed_, true)) {
      context_.logger.warn("the center postpones new tasks: no consumer gets them yet",
                           {kv("hint",
                               "a center's disk is nearly full, or it is short of memory; see "
                               "docs/runbooks/disk-full.md or docs/runbooks/memory-full.md")});
    }
    return pause();
  }
  if (std::exchange(postponed_, false)) context_.logger.info("the center takes new tasks again");
  const Offset before = reporter_->created_hi();
  const Offset created_hi(outcome.created_hi());
  if (outcome.code() == v1::OK) {
    reporter_->accepted(batch, created_hi);
  } else {
    reporter_->refused(batch, created_hi);
  }
  if (reporter_->stuck()) return events_.on_stuck();
  context_.metrics.tasks_reported += reporter_->created_hi().value() - before.value();

  std::vector<LedgerVerdict> verdicts;
  for (const v1::Winner& winner : outcome.winner()) {
    verdicts.push_back({Offset(winner.offset()), TaskId(winner.task()), from_wire(winner.code()),
                        winner.duplicate(), winner.state()});
  }
  events_.on_reported(log_->shard(), reporter_->created_hi(), verdicts);
  pump();
}

void CreatedSender::scan() {
  const auto wanted = reporter_->next_scan();
  if (!wanted) return;
  const Offset from = wanted->from;
  auto done = context_.guarded([this, opens = opens_, from](Result<std::vector<StoredRun>> found) {
    if (opens == opens_) on_scanned(from, std::move(found));
  });
  const auto dropped = ledger_forgot_ ? log_->next_dropped(from) : std::nullopt;
  const Offset to = std::min(reporter_->stored_end(), Offset(from.value() + wanted->tasks_max));
  if (!dropped || dropped->from > from)
    return log_->scan(from, to.value() - from.value(), std::move(done));
  log_->scan_collected(from, std::min(dropped->to, to), std::move(done));
}

void CreatedSender::on_scanned(Offset from, Result<std::vector<StoredRun>> found) {
  const Status status = found.ok() && found.value().empty()
                            ? Status(ErrorCode::kDataLoss, "the log does not contain them")
                            : found.status();
  std::vector<ReportRun> runs;
  if (status.ok()) {
    for (StoredRun& run : found.value()) {
      if (run.unreadable && run.first >= reporter_->created_hi()) alarm_unreadable(run);
      if (ledger_forgot_ && run.stored_at == WallTime()) run.stored_at = context_.loop.wall_now();
      // Another machine's clock says nothing of how much of a delay has passed.
      const MachineTime now = context_.machine_time();
      if (keeps_ && run.attributes.taken.boot != now.boot) run.attributes.taken = now;
      runs.push_back(to_report(run));
    }
  }
  reporter_->scanned(std::move(runs));
  // If the ledger acknowledged these tasks during the scan, a failed scan loses nothing.
  if (status.ok() || from < reporter_->created_hi()) return pump();
  if (ledger_forgot_ && status.code() == ErrorCode::kConflict) return pump();  // Just collected.
  if (status.code() == ErrorCode::kUnavailable) {
    context_.logger.warn(
        "log cannot be read now",
        {kv("status", status), kv("hint", "if this repeats, check this manager's disk")});
    context_.call_after(kPauseAfterReadError, [this] { pump(); });
    return;
  }
  // Stop the manager: continuing would leave tasks unreported that their producers believe to be
  // safe.
  events_.on_failed(Status(status.code(), "tasks of shard " +
                                              std::to_string(log_->shard().value()) +
                                              " from offset " + std::to_string(from.value()) +
                                              " on were confirmed, but the center has not heard "
                                              "of them and they cannot be read: " +
                                              status.message()));
}

// Logs confirmed tasks whose records were damaged before the ledger learned of them.
void CreatedSender::alarm_unreadable(const StoredRun& run) {
  context_.logger.error("records damaged before they were reported",
                        {kv("shard", log_->shard()), kv("from", run.first), kv("tasks", run.count),
                         kv("queue", kLostAndFoundQueue),
                         kv("hint", "check the disk; see docs/runbooks/tasks-quarantined.md")});
}

void CreatedSender::pause() {
  ++turn_;
  reporter_->stop();
  context_.call_after(kPauseAfterRefusal, [this, turn = turn_] {
    if (turn != turn_) return;
    reporter_->start(reporter_->created_hi());
    pump();
  });
}

}  // namespace baton::manager
