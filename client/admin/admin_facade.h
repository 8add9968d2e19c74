// AdminFacade: implements Admin. It builds each request and passes it to a QueryEngine on the loop.
#pragma once

#include <memory>

#include "client/admin.h"
#include "client/admin/query_engine.h"
#include "client/threads.h"
#include "common/base/ledger_values.h"

namespace baton::client {

class AdminFacade final : public Admin {
 public:
  AdminFacade(std::shared_ptr<Home> home, std::shared_ptr<QueryEngine> engine)
      : home_(std::move(home)), engine_(std::move(engine)) {}
  ~AdminFacade() override;

  void task(TaskId task, Duration timeout, Callback<TaskInfo> done) override;
  void task_result(TaskId task, Duration timeout, Callback<TaskResult> done) override;
  void task_payload(TaskId task, Duration timeout, Callback<std::string> done) override;
  void task_payload_start(TaskId task, std::uint32_t bytes_max, Duration timeout,
                          Callback<std::string> done) override;
  void find_key(std::string queue, std::string key, Duration timeout,
                Callback<TaskId> done) override;
  void task_content(TaskId task, std::uint32_t bytes_max, Duration timeout,
                    Callback<TaskContent> done) override;
  void task_checkpoint(TaskId task, Duration timeout, Callback<std::string> done) override;
  void signal(TaskId task, Signal signal, Duration timeout, Callback<TaskState> done) override;
  void set_signal(TaskId task, Signal signal, std::string_view id, Duration timeout,
                  Callback<ActOutcome> done) override;
  void send_message(TaskId task, TaskMessage message, Duration timeout,
                    Callback<ActOutcome> done) override;
  void task_workflow(TaskId task, Token token, Duration timeout,
                     Callback<WorkflowInfo> done) override;
  void checkpoint_piece(TaskId task, std::uint64_t offset, Token token, Duration timeout,
                        Callback<std::string> done) override;
  void task_log(LogRequest request, Duration timeout, Callback<LogPage> done) override;
  void wait_task(TaskId task, Duration timeout, Callback<TaskInfo> done) override;
  void explain_task(TaskId task, Duration timeout, Callback<Explanation> done) override;
  void list_tasks(std::string queue, TaskState state, TaskFilter filter, std::uint32_t limit,
                  std::string cursor, Duration timeout, Callback<TaskPage> done) override;
  void act(TaskAction action, std::vector<TaskId> tasks, std::string reason, Duration timeout,
           Callback<std::vector<ActOutcome>> done) override;
  void show_queue(std::string queue, Duration timeout, Callback<QueueDetail> done) override;
  void set_queue(std::string queue, QueueChange change, Duration timeout,
                 std::function<void(const Status&)> done) override;
  void purge_queue(std::string queue, Duration timeout, Callback<std::uint64_t> done) override;
  void remove_queue(std::string queue, Duration timeout,
                    std::function<void(const Status&)> done) override;
  void list_queues(std::string prefix, std::uint32_t limit, std::string cursor, Duration timeout,
                   Callback<QueuePage> done) override;
  void list_managers(Duration timeout, Callback<std::vector<ManagerInfo>> done) override;
  void remove_manager(std::string name, Duration timeout,
                      std::function<void(const Status&)> done) override;
  void center_status(Duration timeout, Callback<CenterInfo> done) override;
  void finalize(Duration timeout, Callback<CenterInfo> done) override;
  void list_centers(Duration timeout, Callback<Centers> done) override;
  void survey_centers(Duration timeout, Callback<Centers> done) override;
  void add_center(std::string name, std::string address, Duration timeout,
                  Callback<Centers> done) override;
  void remove_center(std::string name, Duration timeout, Callback<Centers> done) override;
  void transfer_lead(std::string name, Duration timeout, Callback<Centers> done) override;
  void list_shards(Duration timeout, Callback<Shards> done) override;
  void set_replicas(std::uint32_t replicas, Duration timeout, Callback<CenterInfo> done) override;
  void set_repair_after(Millis repair_after, Duration timeout, Callback<CenterInfo> done) override;
  void set_finished_max(std::uint64_t finished_max, Duration timeout,
                        Callback<CenterInfo> done) override;
  void drain_manager(std::string name, bool cancel, Duration timeout, Done done) override;
  void foresee_removal(std::string name, Duration timeout, Callback<RemovalLoss> done) override;
  void recover_shard(ShardId shard, bool dry_run, Duration timeout,
                     Callback<ShardRecovery> done) override;
  void task_history(TaskId task, std::uint32_t limit, std::string cursor, Duration timeout,
                    Callback<HistoryPage> done) override;
  void show_past(std::string queue, PastSpan span, Duration timeout, Callback<Past> done) override;
  void audit_status(Duration timeout, Callback<AuditInfo> done) override;
  void list_consumers(std::uint32_t limit, std::string cursor, Duration timeout,
                      Callback<ConsumerPage> done) override;
  void list_agents(std::string name, std::uint32_t limit, std::string cursor, Duration timeout,
                   Callback<ConsumerPage> done) override;
  void set_agent(std::string name, AgentAction action, Duration timeout,
                 std::function<void(const Status&)> done) override;
  void migrate(TaskId task, MigrateOptions options, Duration timeout,
               std::function<void(const Status&)> done) override;
  void who_am_i(Duration timeout, Callback<UserInfo> done) override;
  void list_users(std::string name, Duration timeout, Callback<Users> done) override;
  void add_user(std::string name, std::vector<std::string> allow, Duration timeout,
                Done done) override;
  void set_user(std::string name, std::vector<std::string> allow, Duration timeout,
                Done done) override;
  void remove_user(std::string name, Duration timeout, Done done) override;
  void add_secret(std::string user, Millis valid_for, Duration timeout,
                  Callback<NewSecret> done) override;
  void remove_secret(std::string user, std::string id, Duration timeout, Done done) override;
  void list_exchanges(std::string name, Duration timeout, Callback<Exchanges> done) override;
  void remove_exchange(std::string name, Duration timeout, Callback<std::uint64_t> done) override;
  void import_definitions(std::vector<AmqpDefinition> definitions, bool dry_run, Duration timeout,
                          Callback<std::uint64_t> done) override;
  void unbind(std::string exchange, std::string destination, std::optional<std::string> key,
              Duration timeout, Callback<std::uint64_t> done) override;
  void change_schedule(ScheduleAction action, Schedule schedule, Duration timeout,
                       Callback<ScheduleOutcome> done) override;
  void list_schedules(ScheduleFilter filter, std::uint32_t limit, std::string cursor,
                      Duration timeout, Callback<SchedulePage> done) override;
  void show_schedule(std::string name, std::uint32_t runs_max, Duration timeout,
                     Callback<ScheduleDetail> done) override;
  void list_types(TypeFilter filter, Duration timeout, Callback<TypePage> done) override;
  void announce_worker(std::string name, std::optional<WorkerProfile> profile, Duration timeout,
                       Done done) override;
  void show_status(Duration timeout, Callback<StatusReport> done) override;

 private:
  using OnSchedules = std::function<void(const Status&, const v1::SchedulePage&)>;

  // Sends the query only if `valid` is ok.
  void ask_about_schedules(const Status& valid, v1::Query query, Duration timeout,
                           OnSchedules done);
  void change_user(v1::UserChange change, Duration timeout, Done done);
  void change_centers(v1::CenterChange change, Duration timeout, Callback<Centers> done);
  void look_and_change(std::function<Result<v1::CenterChange>(const Centers&)> plan,
                       Duration timeout, Callback<Centers> done);
  // Acts on one task unless `valid` is an error, and turns a refusal into an error.
  void act_on_one(const Status& valid, const ActOn& request, Duration timeout,
                  Callback<ActOutcome> done);
  void send_act(const ActOn& request, Duration timeout, Callback<std::vector<ActOutcome>> done);
  void send(v1::Query query, Duration timeout, QueryEngine::Answered answered);
  void ask_for_ok(v1::Query query, Duration timeout, std::function<void(const Status&)> done);
  template <class T, class Read>
  void ask(v1::Query query, Duration timeout, Callback<T> done, Read read);

  const std::shared_ptr<Home> home_;
  const std::shared_ptr<QueryEngine> engine_;
};

}  // namespace baton::client
