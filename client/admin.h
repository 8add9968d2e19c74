// Admin: queries and operator actions for tasks, queues, shards, managers and the center.
//
// If a manager does not answer, the call is retried at the next one until `timeout` has passed. It
// then fails with the last error, or with deadline_exceeded. Each callback runs once, on the
// client's thread.
//
// Calls that return a page take a `limit` of 1 to 1,000 and a `cursor`. Pass an empty cursor for
// the first page, and then the `next` of the previous page.
#pragma once

#include <cstdint>
#include <functional>
#include <future>
#include <string>
#include <string_view>
#include <vector>

#include "client/admin_values.h"
#include "client/schedules.h"
#include "client/task_state.h"
#include "common/base/agent_values.h"
#include "common/base/ids.h"
#include "common/base/log_values.h"
#include "common/base/protocol_enums.h"
#include "common/base/queue_settings.h"
#include "common/base/status.h"
#include "common/base/task_signal.h"
#include "common/base/time.h"
#include "common/base/workflow_values.h"

namespace baton::client {

class Admin {
 public:
  template <class T>
  using Callback = std::function<void(Result<T>)>;
  using Done = std::function<void(const Status&)>;

  virtual ~Admin() = default;
  Admin(const Admin&) = delete;
  Admin& operator=(const Admin&) = delete;

  // Returns a task's state and details. A finished task is found even after its details were
  // dropped. Fails with not_found if the task was never produced.
  virtual void task(TaskId task, Duration timeout, Callback<TaskInfo> done) = 0;
  // Returns the result stored by the ack. Fails with not_found if there is none or it was dropped.
  virtual void task_result(TaskId task, Duration timeout, Callback<TaskResult> done) = 0;
  // Returns the payload. Fails with not_found if it was dropped.
  virtual void task_payload(TaskId task, Duration timeout, Callback<std::string> done) = 0;
  // Like task_payload(), but returns only the first `bytes_max` bytes, or all if that is 0.
  virtual void task_payload_start(TaskId task, std::uint32_t bytes_max, Duration timeout,
                                  Callback<std::string> done);
  // Like task_payload_start(), and with the task's headers.
  virtual void task_content(TaskId task, std::uint32_t bytes_max, Duration timeout,
                            Callback<TaskContent> done);
  // Waits until the task is done, dead, cancelled, quarantined or void. Fails with
  // deadline_exceeded if that takes longer than `timeout`.
  virtual void wait_task(TaskId task, Duration timeout, Callback<TaskInfo> done) = 0;
  // Explains why the task is in its current state.
  virtual void explain_task(TaskId task, Duration timeout, Callback<Explanation> done) = 0;
  // Returns a page of the queue's tasks in `state`. TaskState::kNone selects all states. The page
  // is empty only if no task is left, if searching for the filter's matches took all of `timeout`, or
  // if the filter has `where`.
  virtual void list_tasks(std::string queue, TaskState state, TaskFilter filter,
                          std::uint32_t limit, std::string cursor, Duration timeout,
                          Callback<TaskPage> done) = 0;
  void list_tasks(std::string queue, TaskState state, std::uint32_t limit, std::string cursor,
                  Duration timeout, Callback<TaskPage> done);

  // Applies `action` to 1 to 1,024 tasks and returns one outcome per task, in order. Any other
  // number of tasks fails with invalid_argument. `reason` is shown to people and is truncated to
  // 1,024 bytes. Migrations, signals and messages have their own calls; here they fail with
  // invalid_argument.
  //
  // Repeating an action is safe. If the client had to retry after a lost answer, it reports ok for
  // each task that is already in the state that the action leads to.
  virtual void act(TaskAction action, std::vector<TaskId> tasks, std::string reason,
                   Duration timeout, Callback<std::vector<ActOutcome>> done) = 0;

  // Returns a queue's counters and settings. Fails with not_found if the queue does not exist.
  virtual void show_queue(std::string queue, Duration timeout, Callback<QueueDetail> done) = 0;
  // Changes the settings given in `change`, and creates the queue if necessary. Fails with
  // invalid_argument if a value is out of range.
  virtual void set_queue(std::string queue, QueueChange change, Duration timeout,
                         std::function<void(const Status&)> done) = 0;
  // Cancels the queue's ready, delayed and blocked tasks, and returns their number.
  virtual void purge_queue(std::string queue, Duration timeout, Callback<std::uint64_t> done) = 0;
  // Returns a page of the queues whose names start with `prefix`.
  virtual void list_queues(std::string prefix, std::uint32_t limit, std::string cursor,
                           Duration timeout, Callback<QueuePage> done) = 0;
  virtual void list_managers(Duration timeout, Callback<std::vector<ManagerInfo>> done) = 0;
  // Frees the name of a manager that is drained, or whose store is lost. Fails with conflict if the manager
  // is up and not drained, or a shard with other copies has no majority without it, and with not_found if the name
  // is unknown. After a retry, not_found is reported as ok, because the first try may have succeeded.
  virtual void remove_manager(std::string name, Duration timeout,
                              std::function<void(const Status&)> done) = 0;
  virtual void center_status(Duration timeout, Callback<CenterInfo> done) = 0;
  // Returns a page of the task's history. Fails with not_found if there is no such task.
  // The cursor "@INDEX" starts at that ledger entry; earlier attempts are then not counted.
  virtual void task_history(TaskId task, std::uint32_t limit, std::string cursor, Duration timeout,
                            Callback<HistoryPage> done) = 0;
  virtual void audit_status(Duration timeout, Callback<AuditInfo> done) = 0;
  // Removes an empty, unused queue with its settings, idempotency keys and finished tasks. Using
  // the name again creates a new queue. Fails with conflict if the queue is in use; the message
  // explains how. Handles not_found like remove_manager().
  virtual void remove_queue(std::string queue, Duration timeout,
                            std::function<void(const Status&)> done);
  // Returns a page of the consumers that wait for tasks or hold claims, or did so recently.
  virtual void list_consumers(std::uint32_t limit, std::string cursor, Duration timeout,
                              Callback<ConsumerPage> done);
  // Returns a page of the agents by name, including those that went offline in the last hour. If
  // `name` is not empty, the page has only that agent, or none.
  virtual void list_agents(std::string name, std::uint32_t limit, std::string cursor,
                           Duration timeout, Callback<ConsumerPage> done);
  // Drains, overloads or recovers an agent. Fails with not_found if the name is unknown, and with
  // conflict if the agent is offline.
  virtual void set_agent(std::string name, AgentAction action, Duration timeout,
                         std::function<void(const Status&)> done);
  // Asks the agent that runs the task to hand it over to another agent. Succeeds once the ledger has
  // the request; TaskInfo::migrating is then set until the claim ends. Fails with conflict if no
  // agent runs the task or none can take it. The client's retries never migrate a task twice.
  virtual void migrate(TaskId task, MigrateOptions options, Duration timeout,
                       std::function<void(const Status&)> done);
  // Returns a page of the task's log. `timeout` is in addition to `request.wait`. A task that wrote
  // nothing, or whose log was dropped, has no pieces.
  virtual void task_log(LogRequest request, Duration timeout, Callback<LogPage> done);
  // Raises the cluster's feature level to the highest that its center knows. Older versions of Baton
  // then refuse its data. Repeating it is safe. Fails with conflict while older managers are up.
  virtual void finalize(Duration timeout, Callback<CenterInfo> done);
  // Returns the last hour or day of a queue, or of the cluster if `queue` is empty, as far as the center
  // has seen it since it started. There are no steps for a queue that is not among the 100 most active.
  virtual void show_past(std::string queue, PastSpan span, Duration timeout, Callback<Past> done);
  virtual void list_centers(Duration timeout, Callback<Centers> done);
  // The next three return the centers as they are afterwards, and are safe to repeat.
  // Records a standby, which is promoted when that makes 3 or 5 voters. Fails with conflict if the
  // name has another address, and with unsupported_version before the upgrade is final.
  virtual void add_center(std::string name, std::string address, Duration timeout,
                          Callback<Centers> done);
  // Fails with conflict if no working majority would remain. Treats not_found like remove_manager().
  virtual void remove_center(std::string name, Duration timeout, Callback<Centers> done);
  // Succeeds once that center leads, or for an empty name any other than now. Fails with conflict
  // unless it is a voter that is up.
  virtual void transfer_lead(std::string name, Duration timeout, Callback<Centers> done);
  // Returns all shards. A long list is read in several requests, each of which may take `timeout`.
  virtual void list_shards(Duration timeout, Callback<Shards> done);
  // Records that each shard is to have 1 or 3 copies, and does not wait for them. Repeating it is
  // safe. Fails with conflict for going back to 1, or for 3 while fewer managers are up, and with
  // unsupported_version before the upgrade is final.
  virtual void set_replicas(std::uint32_t replicas, Duration timeout, Callback<CenterInfo> done);
  // Lets the best copy that is up go on alone, and seals the shard where that ends. Confirmed work
  // may be lost. A dry run changes nothing. Fails with not_found, or with conflict if the shard has
  // a majority, which after a retry may be the effect of the first try.
  virtual void recover_shard(ShardId shard, bool dry_run, Duration timeout,
                             Callback<ShardRecovery> done);
  // Returns the caller as its manager sees it, with only the secret that it has shown. Without --auth
  // it has no name and all rights.
  virtual void who_am_i(Duration timeout, Callback<UserInfo> done);
  // Returns all users by name, or only that one. A long list is read like that of shards.
  virtual void list_users(std::string name, Duration timeout, Callback<Users> done);
  // The changes below need the right admin, and fail with unsupported_version before the upgrade is
  // final. They succeed once every manager that is up knows of them, or after a second.
  // Each of `allow` is "admin" or RIGHT[,RIGHT]:PATTERN. Fails with conflict if the user exists.
  virtual void add_user(std::string name, std::vector<std::string> allow, Duration timeout,
                        Done done);
  // Replaces all rights.
  virtual void set_user(std::string name, std::vector<std::string> allow, Duration timeout,
                        Done done);
  // Also removes its secrets. Treats not_found like remove_manager().
  virtual void remove_user(std::string name, Duration timeout, Done done);
  // Makes a secret here, and sends only its hash. If `valid_for` is 0 it never expires.
  virtual void add_secret(std::string user, Millis valid_for, Duration timeout,
                          Callback<NewSecret> done);
  virtual void remove_secret(std::string user, std::string id, Duration timeout, Done done);
  // Returns all exchanges by name, or only that one, without what the caller may not look at. The
  // list has a built-in exchange only if it has bindings. `timeout` is for each 64 bindings.
  virtual void list_exchanges(std::string name, Duration timeout, Callback<Exchanges> done);
  // These two return how many bindings they have removed. After an error, some may be gone.
  virtual void remove_exchange(std::string name, Duration timeout, Callback<std::uint64_t> done);
  // An empty `destination` means any, and so does an unset `key`.
  virtual void unbind(std::string exchange, std::string destination, std::optional<std::string> key,
                      Duration timeout, Callback<std::uint64_t> done);
  // Makes the definitions, so list bindings behind their ends. Returns how many were new or have changed.
  // After an error some may be made, which a dry run before it rules out for wrong ones. Repeating it is
  // safe. `timeout` is for each 256 of them.
  virtual void import_definitions(std::vector<AmqpDefinition> definitions, bool dry_run,
                                  Duration timeout, Callback<std::uint64_t> done);
  // Returns the task that has the idempotency key, or an unset id if the queue does not remember it.
  virtual void find_key(std::string queue, std::string key, Duration timeout,
                        Callback<TaskId> done);
  // Like list_centers(), but if the manager reaches no leader, returns what the centers that it does
  // reach say of themselves. That list has no leader, and may be empty.
  virtual void survey_centers(Duration timeout, Callback<Centers> done);
  // Sends a signal, and returns the task's state afterwards. The task keeps the first signal of each
  // name, so repeating it is safe. Fails with conflict if the task is done or cancelled; after a retry,
  // the first try may have let it finish. Needs feature level 7.
  virtual void signal(TaskId task, Signal signal, Duration timeout, Callback<TaskState> done);
  // Returns the checkpoint that was saved last. Fails with not_found if there is none. Of a checkpoint
  // in pieces, this is only the first: see checkpoint_piece().
  virtual void task_checkpoint(TaskId task, Duration timeout, Callback<std::string> done);
  // Sets, pauses, resumes or removes a schedule. The last three read only its name. Repeating a change
  // is safe; after a retry, `changed` and `created` describe the last try. Needs feature level 7.
  virtual void change_schedule(ScheduleAction action, Schedule schedule, Duration timeout,
                               Callback<ScheduleOutcome> done);
  // Returns a page of the schedules by name, without those whose queue the caller may not look at.
  virtual void list_schedules(ScheduleFilter filter, std::uint32_t limit, std::string cursor,
                              Duration timeout, Callback<SchedulePage> done);
  // Returns a schedule with up to `runs_max` of its newest runs, or fails with not_found. The search
  // for runs ends after 16 pages of the queue's tasks, each of which may take `timeout`.
  virtual void show_schedule(std::string name, std::uint32_t runs_max, Duration timeout,
                             Callback<ScheduleDetail> done);
  // Begins to move all copies off a manager, or with `cancel` puts it back into service. It does not wait:
  // see ManagerInfo::drain. Repeating it is safe. Fails with not_found, or with conflict if fewer managers
  // than copies would be left. Needs feature level 7.
  virtual void drain_manager(std::string name, bool cancel, Duration timeout, Done done);
  // Sets how long a manager may be down before its copies are made anew on others: from a second to 365
  // days, or 0 for never. Needs feature level 7.
  virtual void set_repair_after(Millis repair_after, Duration timeout, Callback<CenterInfo> done);
  // Returns what remove_manager() would give up, or fails as that would. Changes nothing. Fails with
  // unsupported_version if the center is too old to tell.
  virtual void foresee_removal(std::string name, Duration timeout, Callback<RemovalLoss> done);
  // Sets how many finished tasks all queues together keep: from 1 to 50 million. Beyond that, the queue
  // that keeps the most loses its oldest, also those that it has now. Needs feature level 8.
  virtual void set_finished_max(std::uint64_t finished_max, Duration timeout,
                                Callback<CenterInfo> done);
  // Like signal(), but the outcome also tells whether the value was ignored. If you repeat the call with the
  // same `id`, a workflow that has restarted meanwhile does not get the signal again. The id may be empty.
  virtual void set_signal(TaskId task, Signal signal, std::string_view id, Duration timeout,
                          Callback<ActOutcome> done);
  // Adds a message to the task's inbox. Repeating it with the same id is safe for 15 minutes. Fails with
  // retry_later if the inbox is full, and with conflict if the task has ended. This and the next two need
  // feature level 8.
  virtual void send_message(TaskId task, TaskMessage message, Duration timeout,
                            Callback<ActOutcome> done);
  // Returns the task's inbox and the sizes of its checkpoint's pieces. If a token is given, this and the
  // next fail with claim_superseded unless that claim is current.
  virtual void task_workflow(TaskId task, Token token, Duration timeout,
                             Callback<WorkflowInfo> done);
  // Returns the checkpoint from `offset` to the end of the piece that has this byte, and nothing past its end.
  virtual void checkpoint_piece(TaskId task, std::uint64_t offset, Token token, Duration timeout,
                                Callback<std::string> done);
  // Returns the task types that are among the 200 most active or that a worker knows, with their figures.
  virtual void list_types(TypeFilter filter, Duration timeout, Callback<TypePage> done);
  // Tells the cluster what the worker with this consumer name is, or without a profile that it is leaving.
  // The cluster remembers a profile for 35 s, so repeat the call every 10 s.
  virtual void announce_worker(std::string name, std::optional<WorkerProfile> profile,
                               Duration timeout, Done done);
  // Returns what needs attention. A manager answers this even while it reaches no center.
  virtual void show_status(Duration timeout, Callback<StatusReport> done);

  // Blocking versions of the calls above. Do not use them from a callback.
  Result<TaskInfo> task(TaskId task, Duration timeout);
  Result<TaskId> find_key(std::string queue, std::string key, Duration timeout);
  Result<TaskResult> task_result(TaskId task, Duration timeout);
  Result<std::string> task_payload(TaskId task, Duration timeout);
  Result<std::string> task_payload_start(TaskId task, std::uint32_t bytes_max, Duration timeout);
  Result<TaskContent> task_content(TaskId task, std::uint32_t bytes_max, Duration timeout);
  Result<std::string> task_checkpoint(TaskId task, Duration timeout);
  Result<TaskState> signal(TaskId task, Signal signal, Duration timeout);
  Result<TaskInfo> wait_task(TaskId task, Duration timeout);
  Result<Explanation> explain_task(TaskId task, Duration timeout);
  Result<std::vector<ActOutcome>> act(TaskAction action, std::vector<TaskId> tasks,
                                      std::string reason, Duration timeout);
  Result<QueueDetail> show_queue(std::string queue, Duration timeout);
  Status set_queue(std::string queue, QueueChange change, Duration timeout);
  Result<std::uint64_t> purge_queue(std::string queue, Duration timeout);
  Status remove_queue(std::string queue, Duration timeout);
  Result<TaskPage> list_tasks(std::string queue, TaskState state, TaskFilter filter,
                              std::uint32_t limit, std::string cursor, Duration timeout);
  Result<TaskPage> list_tasks(std::string queue, TaskState state, std::uint32_t limit,
                              std::string cursor, Duration timeout);
  Result<QueuePage> list_queues(std::string prefix, std::uint32_t limit, std::string cursor,
                                Duration timeout);
  Result<std::vector<ManagerInfo>> list_managers(Duration timeout);
  Status remove_manager(std::string name, Duration timeout);
  Result<RemovalLoss> foresee_removal(std::string name, Duration timeout);
  Result<CenterInfo> center_status(Duration timeout);
  Result<ConsumerPage> list_consumers(std::uint32_t limit, std::string cursor, Duration timeout);
  Result<HistoryPage> task_history(TaskId task, std::uint32_t limit, std::string cursor,
                                   Duration timeout);
  Result<AuditInfo> audit_status(Duration timeout);
  Result<ConsumerPage> list_agents(std::string name, std::uint32_t limit, std::string cursor,
                                   Duration timeout);
  Status set_agent(std::string name, AgentAction action, Duration timeout);
  Status migrate(TaskId task, MigrateOptions options, Duration timeout);
  Result<LogPage> task_log(LogRequest request, Duration timeout);
  Result<CenterInfo> finalize(Duration timeout);
  Result<Past> show_past(std::string queue, PastSpan span, Duration timeout);
  Result<Centers> list_centers(Duration timeout);
  Result<Centers> survey_centers(Duration timeout);
  Result<Centers> add_center(std::string name, std::string address, Duration timeout);
  Result<Centers> remove_center(std::string name, Duration timeout);
  Result<Centers> transfer_lead(std::string name, Duration timeout);
  Result<Shards> list_shards(Duration timeout);
  Result<CenterInfo> set_replicas(std::uint32_t replicas, Duration timeout);
  Result<ShardRecovery> recover_shard(ShardId shard, bool dry_run, Duration timeout);
  Result<UserInfo> who_am_i(Duration timeout);
  Result<Users> list_users(std::string name, Duration timeout);
  Status add_user(std::string name, std::vector<std::string> allow, Duration timeout);
  Status set_user(std::string name, std::vector<std::string> allow, Duration timeout);
  Status remove_user(std::string name, Duration timeout);
  Result<NewSecret> add_secret(std::string user, Millis valid_for, Duration timeout);
  Status remove_secret(std::string user, std::string id, Duration timeout);
  Result<Exchanges> list_exchanges(std::string name, Duration timeout);
  Result<std::uint64_t> remove_exchange(std::string name, Duration timeout);
  Result<std::uint64_t> unbind(std::string exchange, std::string destination,
                               std::optional<std::string> key, Duration timeout);
  Result<std::uint64_t> import_definitions(std::vector<AmqpDefinition> definitions, bool dry_run,
                                           Duration timeout);
  Result<ScheduleOutcome> change_schedule(ScheduleAction action, Schedule schedule,
                                          Duration timeout);
  Result<SchedulePage> list_schedules(ScheduleFilter filter, std::uint32_t limit,
                                      std::string cursor, Duration timeout);
  Result<ScheduleDetail> show_schedule(std::string name, std::uint32_t runs_max, Duration timeout);
  Status drain_manager(std::string name, bool cancel, Duration timeout);
  Result<CenterInfo> set_repair_after(Millis repair_after, Duration timeout);
  Result<CenterInfo> set_finished_max(std::uint64_t finished_max, Duration timeout);
  Result<TypePage> list_types(TypeFilter filter, Duration timeout);
  Result<StatusReport> show_status(Duration timeout);

 protected:
  Admin() = default;
};

}  // namespace baton::client
