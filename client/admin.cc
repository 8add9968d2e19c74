// The blocking forms of Admin's calls, and the defaults of its optional methods.
#include "client/admin.h"

#include <future>
#include <memory>
#include <utility>

namespace baton::client {
namespace {

// All results pass through one type of promise, because each further type takes long to compile.
struct AnyResult {
  virtual ~AnyResult() = default;
};
template <class T>
struct TypedResult final : AnyResult {
  explicit TypedResult(Result<T>&& given) : result(std::move(given)) {}
  Result<T> result;
};

// Starts an asynchronous call and blocks until its callback has run.
template <class T, class Ask>
Result<T> wait_for(Ask ask) {
  auto promise = std::make_shared<std::promise<std::unique_ptr<AnyResult>>>();
  auto future = promise->get_future();
  ask([promise](Result<T> result) {
    promise->set_value(std::unique_ptr<AnyResult>(new TypedResult<T>(std::move(result))));
  });
  return std::move(static_cast<TypedResult<T>&>(*future.get()).result);
}

template <class Ask>
Status wait_for_ok(Ask ask) {
  auto promise = std::make_shared<std::promise<Status>>();
  auto future = promise->get_future();
  ask([promise](const Status& status) { promise->set_value(status); });
  return future.get();
}

Status knows_no_users() { return {ErrorCode::kUnsupportedVersion, "this Admin knows no users"}; }
Status knows_no_schedules() {
  return {ErrorCode::kUnsupportedVersion, "this Admin knows no schedules"};
}

}  // namespace

Result<TaskInfo> Admin::task(TaskId id, Duration timeout) {
  return wait_for<TaskInfo>([&](auto done) { task(id, timeout, std::move(done)); });
}

Result<TaskResult> Admin::task_result(TaskId id, Duration timeout) {
  return wait_for<TaskResult>([&](auto done) { task_result(id, timeout, std::move(done)); });
}

Result<std::string> Admin::task_payload(TaskId id, Duration timeout) {
  return wait_for<std::string>([&](auto done) { task_payload(id, timeout, std::move(done)); });
}

// NOLINTNEXTLINE(performance-unnecessary-value-param): the overrides keep them
void Admin::task_payload_start(TaskId, std::uint32_t, Duration, Callback<std::string> done) {
  done(Status(ErrorCode::kUnsupportedVersion, "this Admin cannot read the start of a payload"));
}

Result<std::string> Admin::task_payload_start(TaskId id, std::uint32_t bytes_max,
                                              Duration timeout) {
  return wait_for<std::string>(
      [&](auto done) { task_payload_start(id, bytes_max, timeout, std::move(done)); });
}

// NOLINTNEXTLINE(performance-unnecessary-value-param): overriders keep it
void Admin::task_content(TaskId, std::uint32_t, Duration, Callback<TaskContent> done) {
  done(Status(ErrorCode::kUnsupportedVersion, "this Admin cannot read headers"));
}

Result<TaskContent> Admin::task_content(TaskId id, std::uint32_t bytes_max, Duration timeout) {
  return wait_for<TaskContent>(
      [&](auto done) { task_content(id, bytes_max, timeout, std::move(done)); });
}

// NOLINTNEXTLINE(performance-unnecessary-value-param): the overrides keep them
void Admin::find_key(std::string, std::string, Duration, Callback<TaskId> done) {
  done(Status(ErrorCode::kUnsupportedVersion, "this Admin cannot find keys"));
}

Result<TaskId> Admin::find_key(std::string queue, std::string key, Duration timeout) {
  return wait_for<TaskId>(
      [&](auto done) { find_key(std::move(queue), std::move(key), timeout, std::move(done)); });
}

// NOLINTNEXTLINE(performance-unnecessary-value-param): the overrides keep them
void Admin::signal(TaskId, Signal, Duration, Callback<TaskState> done) {
  done(Status(ErrorCode::kUnsupportedVersion, "this Admin cannot send signals"));
}

// NOLINTNEXTLINE(performance-unnecessary-value-param): the overrides keep them
void Admin::set_signal(TaskId, Signal, std::string_view, Duration, Callback<ActOutcome> done) {
  done(Status(ErrorCode::kUnsupportedVersion, "this Admin cannot send signals"));
}

// NOLINTNEXTLINE(performance-unnecessary-value-param): the overrides keep them
void Admin::send_message(TaskId, TaskMessage, Duration, Callback<ActOutcome> done) {
  done(Status(ErrorCode::kUnsupportedVersion, "this Admin cannot send messages"));
}

// NOLINTNEXTLINE(performance-unnecessary-value-param): the overrides keep it
void Admin::task_workflow(TaskId, Token, Duration, Callback<WorkflowInfo> done) {
  done(Status(ErrorCode::kUnsupportedVersion, "this Admin cannot read workflows"));
}

// NOLINTNEXTLINE(performance-unnecessary-value-param): the overrides keep it
void Admin::checkpoint_piece(TaskId, std::uint64_t, Token, Duration, Callback<std::string> done) {
  done(Status(ErrorCode::kUnsupportedVersion, "this Admin cannot read workflows"));
}

// NOLINTNEXTLINE(performance-unnecessary-value-param): the overrides keep them
void Admin::list_types(TypeFilter, Duration, Callback<TypePage> done) {
  done(Status(ErrorCode::kUnsupportedVersion, "this Admin cannot list types"));
}

// NOLINTNEXTLINE(performance-unnecessary-value-param): the overrides keep them
void Admin::announce_worker(std::string, std::optional<WorkerProfile>, Duration, Done done) {
  done(Status(ErrorCode::kUnsupportedVersion, "this Admin cannot announce a worker"));
}

// NOLINTNEXTLINE(performance-unnecessary-value-param): the overrides keep them
void Admin::show_status(Duration, Callback<StatusReport> done) {
  done(Status(ErrorCode::kUnsupportedVersion, "this Admin cannot show the status"));
}

Result<TaskState> Admin::signal(TaskId id, Signal sent, Duration timeout) {
  return wait_for<TaskState>(
      [&](auto done) { signal(id, std::move(sent), timeout, std::move(done)); });
}

// NOLINTNEXTLINE(performance-unnecessary-value-param): the overrides keep it
void Admin::task_checkpoint(TaskId, Duration, Callback<std::string> done) {
  done(Status(ErrorCode::kUnsupportedVersion, "this Admin cannot read checkpoints"));
}

Result<std::string> Admin::task_checkpoint(TaskId id, Duration timeout) {
  return wait_for<std::string>([&](auto done) { task_checkpoint(id, timeout, std::move(done)); });
}

Result<LogPage> Admin::task_log(LogRequest request, Duration timeout) {
  return wait_for<LogPage>([&](auto done) { task_log(request, timeout, std::move(done)); });
}

Result<TaskInfo> Admin::wait_task(TaskId id, Duration timeout) {
  return wait_for<TaskInfo>([&](auto done) { wait_task(id, timeout, std::move(done)); });
}

Result<Explanation> Admin::explain_task(TaskId id, Duration timeout) {
  return wait_for<Explanation>([&](auto done) { explain_task(id, timeout, std::move(done)); });
}

Result<std::vector<ActOutcome>> Admin::act(TaskAction action, std::vector<TaskId> tasks,
                                           std::string reason, Duration timeout) {
  return wait_for<std::vector<ActOutcome>>([&](auto done) {
    act(action, std::move(tasks), std::move(reason), timeout, std::move(done));
  });
}

Result<QueueDetail> Admin::show_queue(std::string queue, Duration timeout) {
  return wait_for<QueueDetail>(
      [&](auto done) { show_queue(std::move(queue), timeout, std::move(done)); });
}

Status Admin::set_queue(std::string queue, QueueChange change, Duration timeout) {
  return wait_for_ok(
      [&](auto done) { set_queue(std::move(queue), std::move(change), timeout, std::move(done)); });
}

Result<std::uint64_t> Admin::purge_queue(std::string queue, Duration timeout) {
  return wait_for<std::uint64_t>(
      [&](auto done) { purge_queue(std::move(queue), timeout, std::move(done)); });
}

void Admin::remove_queue(std::string, Duration, std::function<void(const Status&)> done) {
  done(Status(ErrorCode::kInvalidArgument, "this Admin cannot remove queues"));
}

Status Admin::remove_queue(std::string queue, Duration timeout) {
  return wait_for_ok([&](auto done) { remove_queue(std::move(queue), timeout, std::move(done)); });
}

void Admin::list_tasks(std::string queue, TaskState state, std::uint32_t limit, std::string cursor,
                       Duration timeout, Callback<TaskPage> done) {
  list_tasks(std::move(queue), state, TaskFilter(), limit, std::move(cursor), timeout,
             std::move(done));
}

Result<TaskPage> Admin::list_tasks(std::string queue, TaskState state, TaskFilter filter,
                                   std::uint32_t limit, std::string cursor, Duration timeout) {
  return wait_for<TaskPage>([&](auto done) {
    list_tasks(std::move(queue), state, std::move(filter), limit, std::move(cursor), timeout,
               std::move(done));
  });
}

Result<TaskPage> Admin::list_tasks(std::string queue, TaskState state, std::uint32_t limit,
                                   std::string cursor, Duration timeout) {
  return list_tasks(std::move(queue), state, TaskFilter(), limit, std::move(cursor), timeout);
}

Result<QueuePage> Admin::list_queues(std::string prefix, std::uint32_t limit, std::string cursor,
                                     Duration timeout) {
  return wait_for<QueuePage>([&](auto done) {
    list_queues(std::move(prefix), limit, std::move(cursor), timeout, std::move(done));
  });
}

void Admin::list_consumers(std::uint32_t, std::string, Duration, Callback<ConsumerPage> done) {
  done(Status(ErrorCode::kUnsupportedVersion, "this Admin cannot list consumers"));
}

Result<ConsumerPage> Admin::list_consumers(std::uint32_t limit, std::string cursor,
                                           Duration timeout) {
  return wait_for<ConsumerPage>(
      [&](auto done) { list_consumers(limit, std::move(cursor), timeout, std::move(done)); });
}

void Admin::list_agents(std::string, std::uint32_t, std::string, Duration,
                        Callback<ConsumerPage> done) {
  done(Status(ErrorCode::kUnsupportedVersion, "this Admin cannot list agents"));
}

Result<ConsumerPage> Admin::list_agents(std::string name, std::uint32_t limit, std::string cursor,
                                        Duration timeout) {
  return wait_for<ConsumerPage>([&](auto done) {
    list_agents(std::move(name), limit, std::move(cursor), timeout, std::move(done));
  });
}

void Admin::set_agent(std::string, AgentAction, Duration, std::function<void(const Status&)> done) {
  done(Status(ErrorCode::kUnsupportedVersion, "this Admin cannot change agents"));
}

Status Admin::set_agent(std::string name, AgentAction action, Duration timeout) {
  return wait_for_ok(
      [&](auto done) { set_agent(std::move(name), action, timeout, std::move(done)); });
}

void Admin::migrate(TaskId, MigrateOptions, Duration, std::function<void(const Status&)> done) {
  done(Status(ErrorCode::kUnsupportedVersion, "this Admin cannot migrate tasks"));
}

Status Admin::migrate(TaskId id, MigrateOptions options, Duration timeout) {
  return wait_for_ok([&](auto done) { migrate(id, std::move(options), timeout, std::move(done)); });
}

Result<std::vector<ManagerInfo>> Admin::list_managers(Duration timeout) {
  return wait_for<std::vector<ManagerInfo>>(
      [&](auto done) { list_managers(timeout, std::move(done)); });
}

Status Admin::remove_manager(std::string name, Duration timeout) {
  return wait_for_ok([&](auto done) { remove_manager(std::move(name), timeout, std::move(done)); });
}

Result<CenterInfo> Admin::center_status(Duration timeout) {
  return wait_for<CenterInfo>([&](auto done) { center_status(timeout, std::move(done)); });
}

Result<HistoryPage> Admin::task_history(TaskId id, std::uint32_t limit, std::string cursor,
                                        Duration timeout) {
  return wait_for<HistoryPage>(
      [&](auto done) { task_history(id, limit, std::move(cursor), timeout, std::move(done)); });
}

Result<AuditInfo> Admin::audit_status(Duration timeout) {
  return wait_for<AuditInfo>([&](auto done) { audit_status(timeout, std::move(done)); });
}

void Admin::task_log(LogRequest, Duration, Callback<LogPage> done) {
  done(Status(ErrorCode::kUnsupportedVersion, "this Admin cannot read logs"));
}

// NOLINTNEXTLINE(performance-unnecessary-value-param): the overrides keep them
void Admin::show_past(std::string, PastSpan, Duration, Callback<Past> done) {
  done(Status(ErrorCode::kUnsupportedVersion, "this Admin cannot show the past"));
}

Result<Past> Admin::show_past(std::string queue, PastSpan span, Duration timeout) {
  return wait_for<Past>(
      [&](auto done) { show_past(std::move(queue), span, timeout, std::move(done)); });
}

void Admin::finalize(Duration, Callback<CenterInfo> done) {
  done(Status(ErrorCode::kUnsupportedVersion, "this Admin cannot finalize an upgrade"));
}

Result<CenterInfo> Admin::finalize(Duration timeout) {
  return wait_for<CenterInfo>([&](auto done) { finalize(timeout, std::move(done)); });
}

// NOLINTBEGIN(performance-unnecessary-value-param): the overrides keep them
void Admin::list_centers(Duration, Callback<Centers> done) {
  done(Status(ErrorCode::kUnsupportedVersion, "this Admin knows only one center"));
}

void Admin::add_center(std::string, std::string, Duration timeout, Callback<Centers> done) {
  Admin::list_centers(timeout, std::move(done));
}

void Admin::remove_center(std::string, Duration timeout, Callback<Centers> done) {
  Admin::list_centers(timeout, std::move(done));
}

void Admin::transfer_lead(std::string, Duration timeout, Callback<Centers> done) {
  Admin::list_centers(timeout, std::move(done));
}

void Admin::list_shards(Duration, Callback<Shards> done) {
  done(Status(ErrorCode::kUnsupportedVersion, "this Admin cannot list shards"));
}

void Admin::set_replicas(std::uint32_t, Duration, Callback<CenterInfo> done) {
  done(Status(ErrorCode::kUnsupportedVersion, "this Admin cannot set the number of copies"));
}

void Admin::recover_shard(ShardId, bool, Duration, Callback<ShardRecovery> done) {
  done(Status(ErrorCode::kUnsupportedVersion, "this Admin cannot recover shards"));
}

void Admin::foresee_removal(std::string, Duration, Callback<RemovalLoss> done) {
  done(Status(ErrorCode::kUnsupportedVersion, "this Admin cannot foresee a removal"));
}

Result<RemovalLoss> Admin::foresee_removal(std::string name, Duration timeout) {
  return wait_for<RemovalLoss>(
      [&](auto done) { foresee_removal(std::move(name), timeout, std::move(done)); });
}

void Admin::who_am_i(Duration, Callback<UserInfo> done) { done(knows_no_users()); }
void Admin::list_users(std::string, Duration, Callback<Users> done) { done(knows_no_users()); }
void Admin::add_user(std::string, std::vector<std::string>, Duration, Done done) {
  done(knows_no_users());
}
void Admin::set_user(std::string, std::vector<std::string>, Duration, Done done) {
  done(knows_no_users());
}
void Admin::remove_user(std::string, Duration, Done done) { done(knows_no_users()); }
void Admin::add_secret(std::string, Millis, Duration, Callback<NewSecret> done) {
  done(knows_no_users());
}
void Admin::remove_secret(std::string, std::string, Duration, Done done) { done(knows_no_users()); }

void Admin::list_exchanges(std::string, Duration, Callback<Exchanges> done) {
  done(Status(ErrorCode::kUnsupportedVersion, "this Admin cannot list exchanges"));
}
void Admin::remove_exchange(std::string, Duration, Callback<std::uint64_t> done) {
  done(Status(ErrorCode::kUnsupportedVersion, "this Admin cannot change exchanges"));
}
void Admin::import_definitions(std::vector<AmqpDefinition>, bool, Duration,
                               Callback<std::uint64_t> done) {
  done(Status(ErrorCode::kUnsupportedVersion, "this Admin cannot change exchanges"));
}

void Admin::unbind(std::string, std::string, std::optional<std::string>, Duration,
                   Callback<std::uint64_t> done) {
  done(Status(ErrorCode::kUnsupportedVersion, "this Admin cannot change exchanges"));
}
// NOLINTEND(performance-unnecessary-value-param)

void Admin::survey_centers(Duration timeout, Callback<Centers> done) {
  list_centers(timeout, std::move(done));
}

Result<Centers> Admin::survey_centers(Duration timeout) {
  return wait_for<Centers>([&](auto done) { survey_centers(timeout, std::move(done)); });
}

Result<Centers> Admin::list_centers(Duration timeout) {
  return wait_for<Centers>([&](auto done) { list_centers(timeout, std::move(done)); });
}

Result<Centers> Admin::add_center(std::string name, std::string address, Duration timeout) {
  return wait_for<Centers>([&](auto done) {
    add_center(std::move(name), std::move(address), timeout, std::move(done));
  });
}

Result<Centers> Admin::remove_center(std::string name, Duration timeout) {
  return wait_for<Centers>(
      [&](auto done) { remove_center(std::move(name), timeout, std::move(done)); });
}

Result<Centers> Admin::transfer_lead(std::string name, Duration timeout) {
  return wait_for<Centers>(
      [&](auto done) { transfer_lead(std::move(name), timeout, std::move(done)); });
}

Result<Shards> Admin::list_shards(Duration timeout) {
  return wait_for<Shards>([&](auto done) { list_shards(timeout, std::move(done)); });
}

Result<CenterInfo> Admin::set_replicas(std::uint32_t replicas, Duration timeout) {
  return wait_for<CenterInfo>([&](auto done) { set_replicas(replicas, timeout, std::move(done)); });
}

Result<ShardRecovery> Admin::recover_shard(ShardId shard, bool dry_run, Duration timeout) {
  return wait_for<ShardRecovery>(
      [&](auto done) { recover_shard(shard, dry_run, timeout, std::move(done)); });
}

Result<UserInfo> Admin::who_am_i(Duration timeout) {
  return wait_for<UserInfo>([&](auto done) { who_am_i(timeout, std::move(done)); });
}

Result<Users> Admin::list_users(std::string name, Duration timeout) {
  return wait_for<Users>([&](auto done) { list_users(std::move(name), timeout, std::move(done)); });
}

Result<Exchanges> Admin::list_exchanges(std::string name, Duration timeout) {
  return wait_for<Exchanges>(
      [&](auto done) { list_exchanges(std::move(name), timeout, std::move(done)); });
}
Result<std::uint64_t> Admin::remove_exchange(std::string name, Duration timeout) {
  return wait_for<std::uint64_t>(
      [&](auto done) { remove_exchange(std::move(name), timeout, std::move(done)); });
}
Result<std::uint64_t> Admin::import_definitions(std::vector<AmqpDefinition> definitions,
                                                bool dry_run, Duration timeout) {
  return wait_for<std::uint64_t>([&](auto done) {
    import_definitions(std::move(definitions), dry_run, timeout, std::move(done));
  });
}

Result<std::uint64_t> Admin::unbind(std::string exchange, std::string destination,
                                    std::optional<std::string> key, Duration timeout) {
  return wait_for<std::uint64_t>([&](auto done) {
    unbind(std::move(exchange), std::move(destination), std::move(key), timeout, std::move(done));
  });
}

Status Admin::add_user(std::string name, std::vector<std::string> allow, Duration timeout) {
  return wait_for_ok(
      [&](auto done) { add_user(std::move(name), std::move(allow), timeout, std::move(done)); });
}

Status Admin::set_user(std::string name, std::vector<std::string> allow, Duration timeout) {
  return wait_for_ok(
      [&](auto done) { set_user(std::move(name), std::move(allow), timeout, std::move(done)); });
}

Status Admin::remove_user(std::string name, Duration timeout) {
  return wait_for_ok([&](auto done) { remove_user(std::move(name), timeout, std::move(done)); });
}

Result<NewSecret> Admin::add_secret(std::string user, Millis valid_for, Duration timeout) {
  return wait_for<NewSecret>(
      [&](auto done) { add_secret(std::move(user), valid_for, timeout, std::move(done)); });
}

Status Admin::remove_secret(std::string user, std::string id, Duration timeout) {
  return wait_for_ok(
      [&](auto done) { remove_secret(std::move(user), std::move(id), timeout, std::move(done)); });
}

// NOLINTBEGIN(performance-unnecessary-value-param): the overrides keep them
void Admin::change_schedule(ScheduleAction, Schedule, Duration, Callback<ScheduleOutcome> done) {
  done(knows_no_schedules());
}
void Admin::list_schedules(ScheduleFilter, std::uint32_t, std::string, Duration,
                           Callback<SchedulePage> done) {
  done(knows_no_schedules());
}
void Admin::show_schedule(std::string, std::uint32_t, Duration, Callback<ScheduleDetail> done) {
  done(knows_no_schedules());
}

void Admin::drain_manager(std::string, bool, Duration, Done done) {
  done(Status(ErrorCode::kUnsupportedVersion, "this Admin cannot drain managers"));
}

void Admin::set_repair_after(Millis, Duration, Callback<CenterInfo> done) {
  done(Status(ErrorCode::kUnsupportedVersion, "this Admin cannot set repair_after"));
}

void Admin::set_finished_max(std::uint64_t, Duration, Callback<CenterInfo> done) {
  done(Status(ErrorCode::kUnsupportedVersion, "this Admin cannot set finished_max"));
}
// NOLINTEND(performance-unnecessary-value-param)

Result<ScheduleOutcome> Admin::change_schedule(ScheduleAction action, Schedule schedule,
                                               Duration timeout) {
  return wait_for<ScheduleOutcome>(
      [&](auto done) { change_schedule(action, std::move(schedule), timeout, std::move(done)); });
}

Result<SchedulePage> Admin::list_schedules(ScheduleFilter filter, std::uint32_t limit,
                                           std::string cursor, Duration timeout) {
  return wait_for<SchedulePage>([&](auto done) {
    list_schedules(std::move(filter), limit, std::move(cursor), timeout, std::move(done));
  });
}

Result<ScheduleDetail> Admin::show_schedule(std::string name, std::uint32_t runs_max,
                                            Duration timeout) {
  return wait_for<ScheduleDetail>(
      [&](auto done) { show_schedule(std::move(name), runs_max, timeout, std::move(done)); });
}

Status Admin::drain_manager(std::string name, bool cancel, Duration timeout) {
  return wait_for_ok(
      [&](auto done) { drain_manager(std::move(name), cancel, timeout, std::move(done)); });
}

Result<CenterInfo> Admin::set_repair_after(Millis repair_after, Duration timeout) {
  return wait_for<CenterInfo>(
      [&](auto done) { set_repair_after(repair_after, timeout, std::move(done)); });
}

Result<CenterInfo> Admin::set_finished_max(std::uint64_t finished_max, Duration timeout) {
  return wait_for<CenterInfo>(
      [&](auto done) { set_finished_max(finished_max, timeout, std::move(done)); });
}

Result<TypePage> Admin::list_types(TypeFilter filter, Duration timeout) {
  return wait_for<TypePage>(
      [&](auto done) { list_types(std::move(filter), timeout, std::move(done)); });
}

Result<StatusReport> Admin::show_status(Duration timeout) {
  return wait_for<StatusReport>([&](auto done) { show_status(timeout, std::move(done)); });
}

}  // namespace baton::client
