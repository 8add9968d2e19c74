// Consumer: claims tasks from one or more queues and passes them to a handler.
//
// Each task arrives as a Claim, the exclusive right to work on it. The consumer keeps the claim
// alive with heartbeats, across lost connections and failed managers, until the handler ends it
// with ack, nack or release. A claim can still be lost, for example if the process was suspended or
// the center was unreachable for too long. The consumer then calls `on_superseded`, and another
// consumer may get the task.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "common/base/agent_values.h"
#include "common/base/ids.h"
#include "common/base/limits.h"
#include "common/base/log_values.h"
#include "common/base/protocol_enums.h"
#include "common/base/queue_settings.h"
#include "common/base/status.h"
#include "common/base/task_options.h"
#include "common/base/task_signal.h"
#include "common/base/time.h"

namespace baton::client {

struct Delivery {
  TaskId task;
  std::string queue;
  std::uint32_t attempt = 0;  // starts at 1
  Token token;                // the fencing token; pass it to stores that reject stale writers
  Millis lease{0};
  std::string payload;
  std::string manager;  // the name of the manager that delivered the task
  // The producer's options. Only priority, type, name, keys, parent, retry_of, headers, tombstone and
  // uid are filled in.
  TaskOptions options;
  // The number of earlier attempts that expired. They may have done some or all of the work.
  std::uint32_t expiries = 0;
  // The checkpoint and progress that earlier attempts saved last. Empty or unset if there are none.
  std::string checkpoint;
  std::optional<std::uint32_t> percent;
  std::string progress;
  // How long the attempt may run: its attempt timeout, or the rest of the total timeout if that is
  // less. The cluster may end the claim from then on. To keep it while the work stops, call extend()
  // shortly before, and then time_out(). 0 if the cluster is below feature level 6.
  Millis time_limit{0};
  std::uint32_t failures = 0;  // of earlier attempts; 0 below feature level 7
  WallTime created{};          // only for claims over REST
  // All signals that the task had received when it was claimed, ordered by name.
  std::vector<Signal> signals{};
  std::uint32_t attempt_limit = 0;  // only for claims over REST, from feature level 8
  std::uint64_t uid_base = 0;       // see uid()
  // Not 0 for a task of `app.workflow`, whose checkpoint is not delivered: see Admin::checkpoint_piece().
  std::uint32_t checkpoint_pieces = 0;

  // Returns the identity to deduplicate by. Unlike `task`, it is not repeated in another cluster. It is the
  // same in all attempts, also after a restore. Empty if the cluster is below feature level 8.
  [[nodiscard]] std::string uid() const;
  // Returns true if a subscription has made the task of an event that deletes its entity.
  [[nodiscard]] bool is_tombstone() const {
    return is_tombstone_task(options.tombstone, options.name);
  }
};

// Options for Claim::nack(). By default the task is retried after the queue's backoff.
struct NackOptions {
  std::optional<Millis> delay = {};  // replaces the backoff; at most 10 years
  bool dead = false;                 // make the task dead instead of retrying it
  // The work crashed or was stopped, so nobody knows what it did. From feature level 7, a queue with
  // on_uncertain=hold then holds the task.
  bool cut_off = false;
  // What this failure has in common with others of the same cause, such as the exception's class. Dead
  // tasks are grouped by it. UTF-8, truncated to 200 bytes, and ignored below feature level 8.
  std::string fingerprint = {};
};

struct AckOptions {
  std::string content_type = {};  // the type of the result; UTF-8, at most 200 bytes
  // What happens to this task if one of its children fails. kDefault uses the task's own policy.
  FailurePolicy on_failed_child = FailurePolicy::kDefault;
  // These two mark the task as not whole. A cluster below feature level 6 ignores the marks.
  bool result_cut = false;     // The result was shortened, so `content_type` is dropped.
  bool writer_killed = false;  // A process that was still at work was killed at the end.
};

// The data that Claim::save() stores with a running task.
struct Progress {
  std::optional<std::uint32_t> percent = {};  // 0 to 100
  std::string text = {};                      // shown to people; UTF-8, at most 200 bytes
  // Data for the next attempt, at most 1 MiB. An empty string removes the saved checkpoint.
  std::optional<std::string> checkpoint = {};
  // The checkpoint records a finished step, and must not be empty. The task's failures and expiries
  // are reset. If such a checkpoint is lost, the task becomes dead. Needs feature level 7.
  bool step = false;
  // If not 0, the save is ignored unless this is above the numbers of the claim's earlier saves.
  // Needs feature level 7.
  std::uint64_t number = 0;
};

// What Claim::suspend() waits for: a delay, a signal, the first of these two, or the children.
struct SuspendOptions {
  std::optional<Millis> delay = {};  // at most 10 years
  std::string signal = {};           // the signal's name
  bool children = false;             // until all of the task's children have ended
  Progress saved = {};               // may be empty
};

// The outcome of an operation on a claim. The main errors are:
// - claim_superseded: the claim was already lost, and the operation had no effect.
// - unavailable: the consumer ended before the answer arrived, so the effect is unknown.
//   (An operation that was started after the consumer ended has no effect.)
struct OperationResult {
  Status status;
  // True if `status` is ok and the task is finished, but the cluster has forgotten which claim
  // finished it.
  bool finished_unknown = false;
  std::uint64_t news = 0;  // only after a workflow has saved a piece over REST
};
using OperationCallback = std::function<void(const OperationResult&)>;

// The right to work on one task. A Claim is a handle and is cheap to copy.
//
// The first ack, nack or release ends the claim; later operations fail with conflict. If the last
// copy is destroyed while the claim is open, the claim is released as if by release(true).
//
// Callbacks are optional. Each runs exactly once on the client's thread, never inside the call.
class Claim {
 public:
  class State;
  explicit Claim(std::shared_ptr<State> state) : state_(std::move(state)) {}

  [[nodiscard]] const Delivery& delivery() const;

  // Completes the task and stores `result` with it. A result over 1 MiB fails with too_large and
  // leaves the claim open.
  void ack(std::string result = {}, OperationCallback done = {}) const;
  void ack(std::string result, AckOptions options, OperationCallback done) const;
  // Reports that the attempt failed. The task is retried after a backoff, or becomes dead if it has
  // failed too often. `reason` is truncated to 1,024 bytes.
  void nack(std::string reason, OperationCallback done = {}) const;
  void nack(std::string reason, NackOptions options, OperationCallback done) const;
  // Gives the task back without a failure; it is ready again immediately. The attempt counts only
  // if `started` is true.
  void release(bool started = true, OperationCallback done = {}) const;
  // Like release(true), for work that may still go on elsewhere. A queue with on_uncertain=hold holds
  // the task.
  void abandon(OperationCallback done = {}) const;
  // Gives the task back for `delay`. That counts neither a failure nor an attempt, and does not
  // lengthen a later backoff. Needs feature level 7.
  void postpone(Millis delay, OperationCallback done = {}) const;
  // Saves and postpones in one step. The task is delivered again when its wait is over, which may be
  // at once. Children that were produced with_completion start now. Needs feature level 7.
  void suspend(SuspendOptions options, OperationCallback done = {}) const;
  // Extends the lease to `lease` from now. Heartbeats renew the lease automatically, so this is
  // needed only before work that will keep them from being sent.
  void extend(Millis lease, OperationCallback done = {}) const;
  // Saves progress or a checkpoint and keeps the claim open. The data is durable once `done`
  // reports ok, and the task's next delivery includes it. A value outside its limits fails with
  // invalid_argument or too_large, and nothing is sent.
  void save(Progress progress, OperationCallback done = {}) const;
  // Marks the task as started (TaskInfo::started). This is optional and costs a ledger entry, so
  // use it only for longer work. Fails with unsupported_version if the cluster is too old.
  void report_start(OperationCallback done = {}) const;
  // For agents: ends the claim so that another agent continues from the last confirmed checkpoint.
  // Stop the work first. Counts neither as a failure nor as an expiry. If no other agent has room,
  // the task may come back with a new token. For a consumer that is no agent, this is
  // release(true).
  void hand_over(OperationCallback done = {}) const;
  // Ends the claim as an expiry with the reason "timeout after 2 s", once `limit` has passed. Stop
  // the work first. Needs feature level 6.
  void time_out(Millis limit, OperationCallback done = {}) const;
  // Appends to the task's log. The text is sent in batches, and always before the claim ends. It is
  // dropped if the claim has ended or is lost, or if the cluster is too old.
  //
  // `ready` runs when there is room for more. A writer that waits for it loses nothing while the
  // cluster answers, and is held up for at most 3 s when it does not. If too much is unsent, the
  // middle is omitted.
  void write_log(LogStream stream, std::string bytes, std::function<void()> ready = {}) const;

  // Returns true once the claim is known to be lost. A claim that the handler has ended counts as
  // lost only if that operation failed with claim_superseded.
  [[nodiscard]] bool superseded() const;
  // Returns why the claim was lost, or nullopt if it is not lost or the cause is unknown.
  [[nodiscard]] std::optional<LostCause> lost_cause() const;

 private:
  std::shared_ptr<State> state_;
};

// How a consumer chooses the manager from which it requests the next task.
enum class Pick : std::uint8_t {
  kStay,        // use one manager until it fails
  kRoundRobin,  // use the managers in turn
  kRandom,      // choose a random manager for each task
};

struct ConsumerOptions {
  // 1 to 64 distinct queue names. When several queues have tasks, they share the claims according
  // to their `weight` setting (docs/reference/settings.md). The options below apply to all queues together.
  std::vector<std::string> queues = {};

  // How long a claim lasts without a heartbeat: 3 s to 12 h, or 0 to use the queue's setting. The
  // consumer sends a heartbeat after an eighth of the lease, and then every third.
  Millis lease{0};

  // Maximum number of claims that the handler has open at the same time.
  std::size_t concurrency = 1;
  // Maximum number of additional tasks to claim in advance, so that the handler need not wait for
  // the next one. Up to this limit, the consumer prefetches as many tasks as were finished in the
  // last 100 ms. If one of them has waited for 1 s, all are given back for other consumers, which
  // does not count as an attempt. Use 0 for long tasks. concurrency + prefetch_max must not exceed
  // 1,024.
  std::size_t prefetch_max = 0;

  // The consumer ends after passing this many tasks to the handler. 0 means no limit.
  std::uint64_t tasks_max = 0;
  // The consumer ends if it has room for a task and none arrives for this long. If unset, it waits
  // forever. Values below 500 ms are raised to 500 ms to give a ready task time to arrive.
  // Those 500 ms begin with the first attach, which gets at least 2 s.
  std::optional<Duration> wait_max = {};
  // If set, the consumer claims only this task. `queues` must then contain exactly its queue.
  TaskId task = {};

  Pick pick = Pick::kStay;

  // What happens to an open claim when the cluster has not answered for so long that the lease may
  // have expired. The consumer cannot know whether the task went to another consumer or the center
  // is down for everyone. If unset, the queue's `cut_off` setting applies.
  //
  // With kStop the claim is treated as lost. With kFinish the handler continues, the claim is lost
  // only if the cluster reports that, and its ack, nack or release is retried until it is answered.
  // Use the fencing token to protect the handler's writes in the meantime.
  std::optional<CutOff> cut_off = {};
  // If set, the consumer is the agent called ClientOptions::name, and gets only tasks that fit. Set
  // `concurrency` to its slots; `pick` must be kStay. A `lease` of 0 means 6 s. While another agent
  // has the name, the consumer keeps trying and calls `on_cut_off`.
  std::optional<AgentProfile> agent = {};
};

enum class ConsumerEnd : std::uint8_t {
  kTasksMax,     // `tasks_max` tasks were handled
  kNothingCame,  // no task arrived within `wait_max`
  kStopped,      // stop() was called
  kRefused,      // a manager refused the consumer permanently; `status` gives the reason
};

struct ConsumerSummary {
  ConsumerEnd end = ConsumerEnd::kStopped;
  // Not ok if the consumer was refused, or if its wait ended while the cluster was unreachable, so
  // that no task could have arrived.
  Status status;
  std::uint64_t handled = 0;  // the number of tasks passed to the handler
};

// All handlers run on the client's thread.
struct ConsumerHandlers {
  // Called for each task. Keep the claim, or a copy of it, until the work is done.
  std::function<void(Claim)> on_task = {};
  // Called when an open claim is lost; lost_cause() gives the reason. Stop the work and end the
  // claim anyway. That fails with claim_superseded, but it frees the handler for the next task.
  std::function<void(const Claim&)> on_superseded = {};
  // Called after all operations were answered or abandoned. Only kRefused may leave claims open.
  std::function<void(const ConsumerSummary&)> on_end = {};
  // Called with the last error when the consumer could not attach to any manager for 3 s, once per
  // outage. The consumer keeps trying.
  std::function<void(const Status&)> on_cut_off = {};
  // With CutOff::kFinish, called when the lease of an open claim may have expired, once per outage.
  // If the claim turns out to be lost, `on_superseded` follows.
  std::function<void(const Claim&)> on_uncertain = {};
  // For agents: returns the load to send with a heartbeat. After stop() the library sets `draining`.
  std::function<AgentLoad()> measure_load = {};
  // For agents: called with the ledger's first orders, and whenever they change. `hand_over` names
  // only claims that are open.
  std::function<void(const AgentOrders&)> on_orders = {};
  // Called when the cluster keeps answering retry_later, at most once a minute for each connection.
  // For example, a full disk takes no results. The consumer keeps trying.
  std::function<void(const Status&)> on_retrying = {};
};

class Consumer {
 public:
  // Disconnects immediately; no handler runs afterwards. The handler's open claims stay claimed
  // until their leases expire. Call stop() first to give them back.
  virtual ~Consumer() = default;
  Consumer(const Consumer&) = delete;
  Consumer& operator=(const Consumer&) = delete;

  enum class StopMode : std::uint8_t {
    kFinish,   // release prefetched tasks, and let the handler finish its open claims
    kRelease,  // release the handler's open claims too
  };
  // Stops taking tasks and eventually calls `on_end`. Once the handler has ended all its claims,
  // the consumer waits up to `patience` for answers; operations still unanswered then fail with
  // unavailable. A second call can only shorten `patience` or switch to kRelease.
  virtual void stop(StopMode mode, Duration patience = std::chrono::seconds(5)) = 0;
  // From now on, the handler gets a task only while it has fewer than `claims` open. So 0 pauses the
  // consumer, and ConsumerOptions::concurrency or more lifts the limit. Open claims stay open. Tasks
  // that arrive beyond the limit are given back, which does not count as an attempt. Time at the
  // limit does not count towards `wait_max`.
  //
  // It is not pure virtual, so that existing test doubles still compile.
  virtual void limit(std::size_t /*claims*/) {}

 protected:
  Consumer() = default;
};

}  // namespace baton::client
