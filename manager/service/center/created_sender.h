// CreatedSender: reports the stored tasks of one shard to the ledger, in order and without gaps.
// CreatedReporter decides what to send; this class sends it and reads the log.
#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "manager/core/created_reporter.h"
#include "manager/service/center/center_link.h"
#include "manager/service/service_context.h"
#include "manager/storage/log_store.h"

namespace baton::manager {

// The ledger's decision on a record that waited for it.
struct LedgerVerdict {
  Offset offset;
  TaskId task;  // Unset if the record was refused with `code`.
  ErrorCode code = ErrorCode::kOk;
  bool duplicate = false;  // The idempotency key already named this task.
  v1::TaskState state = v1::STATE_NONE;
};

class CreatedSender {
 public:
  struct Events {
    // Reports the ledger's created_hi. A waiting record below it has an unknown outcome unless this
    // call or an earlier one contained its verdict.
    std::function<void(ShardId, Offset created_hi, const std::vector<LedgerVerdict>&)> on_reported;
    // The ledger keeps refusing reports. The shard must be registered again.
    std::function<void()> on_stuck;
    // Confirmed but unreported tasks cannot be read, and the sender cannot continue. Damaged
    // records do not cause this; they are reported to the ledger as unreadable.
    std::function<void(const Status&)> on_failed;
  };

  CreatedSender(ServiceContext& context, CenterLink& link, Events events);

  // Switches to reporting the tasks of `log`. REQUIRES: nothing was appended since `log` was
  // opened.
  void open(LogStore& log) { open(log, log.epoch(), false); }
  // Like open(log), for a sealed shard, which is reported under the epoch that the ledger knows.
  // `ledger_forgot` says that the ledger was restored since the shard was assigned.
  void open(LogStore& log, Epoch epoch, bool ledger_forgot);
  // Like open(), for a copy of another manager's shard, whose tasks below `end` are reported.
  void keep(LogStore& log, Epoch epoch, Offset end, bool ledger_forgot);
  void registered(Offset created_hi);
  void channel_closed();
  // Sends the unreported tasks again, each in a report of its own, because the ledger refuses a
  // report as a whole. Returns false if that was already tried since open().
  // REQUIRES: nothing is appended to the log.
  bool retry_one_by_one();

  // Queues a durable run of the open log. REQUIRES: see CreatedReporter::stored().
  void stored(ReportRun&& run);
  // Sends as much as possible. Call it after a group of stored() calls.
  void pump();

  // Returns null before the first open().
  [[nodiscard]] const CreatedReporter* reporter() const { return reporter_.get(); }

  // Returns an error unless the ledger will accept and honor all of `options`. Check this before
  // storing a task, because a confirmed task can never be refused.
  [[nodiscard]] Status check_options(const TaskOptions& options) const;
  // Returns false if a delay must be stored and reported as its end on the wall clock.
  [[nodiscard]] bool takes_delays() const { return needs::kRealDelays.is_met_at(link_.level()); }
  // Returns false if a record must not have the option tombstone, so that its name has to decide.
  [[nodiscard]] bool takes_tombstone_flags() const {
    return need_since(kTaskOptionOf<&TaskOptions::tombstone>.since).is_met_at(link_.level());
  }
  // Returns false if a record must not name its user, because older versions may yet read it.
  [[nodiscard]] bool takes_users() const { return needs::kCatalog.is_met_at(link_.level()); }

 private:
  void send(const CreatedBatch& batch);
  void on_outcome(std::uint64_t batch, Offset end, const Status& status,
                  const v1::ChannelOutcomes& outcomes);
  void on_created(std::uint64_t batch, const v1::CreatedOutcome& outcome);
  void scan();
  void on_scanned(Offset from, Result<std::vector<StoredRun>> found);
  void alarm_unreadable(const StoredRun& run);
  void pause();

  ServiceContext& context_;
  CenterLink& link_;
  Events events_;
  LogStore* log_ = nullptr;
  Epoch epoch_;
  bool ledger_forgot_ = false;
  bool keeps_ = false;
  bool one_by_one_ = false;
  std::unique_ptr<CreatedReporter> reporter_;
  std::uint64_t opens_ = 0;       // Incremented to invalidate a pending scan.
  std::uint64_t turn_ = 0;        // Incremented to invalidate pending callbacks.
  bool postponed_ = false;        // Whether the center is postponing reports (logged once).
  v1::ChannelCommands commands_;  // Reused to avoid allocations.
};

}  // namespace baton::manager
