#include "client/admin/admin_facade.h"

#include <algorithm>
#include <type_traits>
#include <utility>

#include "client/admin/admin_answers.h"
#include "client/admin/migration.h"
#include "client/admin/reason_groups.h"
#include "client/admin/task_search.h"
#include "common/base/agent_rules.h"
#include "common/base/hashes/hash64.h"
#include "common/base/limits.h"
#include "common/base/text/utf8.h"
#include "common/base/wire/wire_ledger.h"
#include "common/base/wire/wire_lists.h"
#include "common/base/wire/wire_log.h"
#include "common/base/wire/wire_options.h"

namespace baton::client {
namespace {

// Appends the shards after `after` to `shards`, page by page. The engine runs no callback after its end.
void ask_for_shards(QueryEngine& engine, std::uint32_t after, Shards shards, Duration timeout,
                    Admin::Callback<Shards> done) {
  v1::Query query;
  query.mutable_shard_list()->set_after(after);
  engine.ask(std::move(query), timeout,
             [&engine, after, shards = std::move(shards), timeout, done = std::move(done)](
                 const Status& status, const v1::Answer& answer, std::string_view) mutable {
               if (!status.ok()) return done(status);
               const v1::ShardPage& page = answer.shards();
               for (const v1::ShardInfo& shard : page.shard()) shards.push_back(read_shard(shard));
               if (page.next() <= after) return done(std::move(shards));
               ask_for_shards(engine, page.next(), std::move(shards), timeout, std::move(done));
             });
}

}  // namespace

AdminFacade::~AdminFacade() {
  home_->run([this] { engine_->shutdown(); });
}

void AdminFacade::send(v1::Query query, Duration timeout, QueryEngine::Answered answered) {
  home_->post([engine = engine_, query = std::move(query), timeout,
               answered = std::move(answered)]() mutable {
    engine->ask(std::move(query), timeout, std::move(answered));
  });
}

// `read` makes the value from the answer, or from the answer and its payload.
template <class T, class Read>
void AdminFacade::ask(v1::Query query, Duration timeout, Callback<T> done, Read read) {
  send(std::move(query), timeout,
       [done = std::move(done), read = std::move(read)](
           const Status& status, const v1::Answer& answer, std::string_view payload) {
         if (!status.ok()) {
           done(status);
         } else if constexpr (std::is_invocable_v<Read, const v1::Answer&>) {
           done(read(answer));
         } else {
           done(read(answer, payload));
         }
       });
}

void AdminFacade::ask_for_ok(v1::Query query, Duration timeout,
                             std::function<void(const Status&)> done) {
  send(std::move(query), timeout,
       [done = std::move(done)](const Status& status, const v1::Answer&, std::string_view) {
         done(status);
       });
}

void AdminFacade::task(TaskId task, Duration timeout, Callback<TaskInfo> done) {
  v1::Query query;
  query.mutable_task_show()->set_task(task.value());
  ask<TaskInfo>(std::move(query), timeout, std::move(done), read_task);
}

void AdminFacade::find_key(std::string queue, std::string key, Duration timeout,
                           Callback<TaskId> done) {
  v1::Query query;
  query.mutable_key_find()->set_queue(std::move(queue));
  query.mutable_key_find()->set_key(std::move(key));
  ask<TaskId>(std::move(query), timeout, std::move(done),
              [](const v1::Answer& answer, std::string_view) { return TaskId(answer.found()); });
}

void AdminFacade::task_result(TaskId task, Duration timeout, Callback<TaskResult> done) {
  v1::Query query;
  query.mutable_task_result()->set_task(task.value());
  ask<TaskResult>(std::move(query), timeout, std::move(done), read_task_result);
}

void AdminFacade::task_payload(TaskId task, Duration timeout, Callback<std::string> done) {
  task_payload_start(task, 0, timeout, std::move(done));
}

void AdminFacade::task_payload_start(TaskId task, std::uint32_t bytes_max, Duration timeout,
                                     Callback<std::string> done) {
  task_content(task, bytes_max, timeout, [done = std::move(done)](Result<TaskContent> content) {
    content.ok() ? done(std::move(content.value().payload)) : done(content.status());
  });
}

void AdminFacade::task_content(TaskId task, std::uint32_t bytes_max, Duration timeout,
                               Callback<TaskContent> done) {
  v1::Query query;
  query.mutable_task_payload()->set_task(task.value());
  query.mutable_task_payload()->set_bytes_max(bytes_max);
  // An older manager sends it all.
  ask<TaskContent>(std::move(query), timeout, std::move(done),
                   [bytes_max](const v1::Answer& answer, std::string_view payload) {
                     if (bytes_max != 0) payload = payload.substr(0, bytes_max);
                     return TaskContent{std::string(payload), answer.headers()};
                   });
}

void AdminFacade::task_checkpoint(TaskId task, Duration timeout, Callback<std::string> done) {
  checkpoint_piece(task, 0, Token(), timeout, std::move(done));
}

void AdminFacade::checkpoint_piece(TaskId task, std::uint64_t offset, Token token, Duration timeout,
                                   Callback<std::string> done) {
  v1::Query query;
  query.mutable_task_checkpoint()->set_task(task.value());
  query.mutable_task_checkpoint()->set_offset(offset);
  query.mutable_task_checkpoint()->set_token(token.value());
  ask<std::string>(
      std::move(query), timeout, std::move(done),
      [](const v1::Answer&, std::string_view payload) { return std::string(payload); });
}

void AdminFacade::task_workflow(TaskId task, Token token, Duration timeout,
                                Callback<WorkflowInfo> done) {
  v1::Query query;
  query.mutable_task_workflow()->set_task(task.value());
  query.mutable_task_workflow()->set_token(token.value());
  ask<WorkflowInfo>(std::move(query), timeout, std::move(done),
                    [](const v1::Answer& answer, std::string_view) {
                      return baton::from_wire<WorkflowInfo>(answer.workflow());
                    });
}

void AdminFacade::task_log(LogRequest request, Duration timeout, Callback<LogPage> done) {
  v1::Query query;
  baton::to_wire(request, query.mutable_task_log());
  ask<LogPage>(std::move(query), timeout + request.wait, std::move(done),
               [](const v1::Answer& answer, std::string_view text) {
                 return log_page_from_wire(answer.log(), text);
               });
}

void AdminFacade::wait_task(TaskId task, Duration timeout, Callback<TaskInfo> done) {
  v1::Query query;
  query.mutable_task_wait()->set_task(task.value());
  ask<TaskInfo>(std::move(query), timeout, std::move(done), read_task);
}

void AdminFacade::explain_task(TaskId task, Duration timeout, Callback<Explanation> done) {
  v1::Query query;
  query.mutable_task_explain()->set_task(task.value());
  ask<Explanation>(std::move(query), timeout, std::move(done), read_explanation);
}

void AdminFacade::act(TaskAction action, std::vector<TaskId> tasks, std::string reason,
                      Duration timeout, Callback<std::vector<ActOutcome>> done) {
  const auto refuse = [&](const char* why) {
    home_->post([done, why] { done(Status(ErrorCode::kInvalidArgument, why)); });
  };
  if (tasks.empty() || tasks.size() > kBatchItemsMax)
    return refuse("an action takes 1 to 1,024 tasks");
  if (is_migration(action)) return refuse("use migrate() to migrate a task");
  if (action == TaskAction::kSignal) return refuse("use signal() to send a signal");
  if (action == TaskAction::kMessage) return refuse("use send_message() to send a message");
  reason.resize(utf8_cut(reason, kReasonBytesMax).size());
  send_act({action, std::move(tasks), std::move(reason)}, timeout, std::move(done));
}

void AdminFacade::signal(TaskId task, Signal signal, Duration timeout, Callback<TaskState> done) {
  set_signal(task, std::move(signal), {}, timeout,
             [done = std::move(done)](const Result<ActOutcome>& acted) {
               acted.ok() ? done(acted.value().state) : done(acted.status());
             });
}

void AdminFacade::set_signal(TaskId task, Signal signal, std::string_view id, Duration timeout,
                             Callback<ActOutcome> done) {
  const Status valid = validate_signal(signal);
  // A caller may give one id to several signals.
  Hash64 hash;
  for (const std::string_view part : {id, {signal.name}, {signal.value}}) hash.add(part);
  act_on_one(valid,
             {.action = TaskAction::kSignal,
              .tasks = {task},
              .reason = {},
              .signal = std::move(signal),
              .signal_id = id.empty() ? 0 : hash.value()},
             timeout, std::move(done));
}

void AdminFacade::send_message(TaskId task, TaskMessage message, Duration timeout,
                               Callback<ActOutcome> done) {
  const Status valid = validate_message(message);
  act_on_one(valid,
             {.action = TaskAction::kMessage,
              .tasks = {task},
              .reason = {},
              .message = std::move(message)},
             timeout, std::move(done));
}

void AdminFacade::act_on_one(const Status& valid, const ActOn& request, Duration timeout,
                             Callback<ActOutcome> done) {
  if (!valid.ok()) {
    home_->post([done = std::move(done), valid] { done(valid); });
    return;
  }
  send_act(request, timeout,
           [done = std::move(done)](const Result<std::vector<ActOutcome>>& acted) {
             if (!acted.ok()) return done(acted.status());
             const ActOutcome& outcome = acted.value().front();
             outcome.status.ok() ? done(outcome) : done(outcome.status);
           });
}

void AdminFacade::migrate(TaskId id, MigrateOptions options, Duration timeout,
                          std::function<void(const Status&)> done) {
  if (const Status named = validate_agent_name(options.to); !options.to.empty() && !named.ok()) {
    home_->post([done = std::move(done), named] { done(named); });
    return;
  }
  // Name the claim, or a retry could take the task away from its next holder.
  if (!options.token) {
    return task(id, timeout, [=, this](const Result<TaskInfo>& found) {
      const Result<Token> token = found.ok() ? claim_to_migrate(found.value()) : found.status();
      if (!token.ok()) return done(token.status());
      migrate(id, {options.to, options.now, token.value()}, timeout, done);
    });
  }
  const TaskAction action = options.now ? TaskAction::kMigrateNow : TaskAction::kMigrate;
  send_act({action, {id}, "", std::move(options.to), options.token}, timeout,
           [done = std::move(done)](const Result<std::vector<ActOutcome>>& acted) {
             done(acted.ok() ? acted.value().front().status : acted.status());
           });
}

void AdminFacade::send_act(const ActOn& request, Duration timeout,
                           Callback<std::vector<ActOutcome>> done) {
  v1::Act act;
  to_wire(request, &act);
  QueryEngine::Acted acted = [tasks = request.tasks, done = std::move(done)](
                                 const Status& status, const std::vector<v1::ActedRun>& runs) {
    if (!status.ok()) return done(status);
    done(read_act_outcomes(tasks, runs));
  };
  home_->post(
      [engine = engine_, act = std::move(act), timeout, acted = std::move(acted)]() mutable {
        engine->act(std::move(act), timeout, std::move(acted));
      });
}

void AdminFacade::show_queue(std::string queue, Duration timeout, Callback<QueueDetail> done) {
  v1::Query query;
  query.mutable_queue_show()->set_queue(std::move(queue));
  ask<QueueDetail>(std::move(query), timeout, std::move(done), read_queue_detail);
}

void AdminFacade::set_queue(std::string queue, QueueChange change, Duration timeout,
                            std::function<void(const Status&)> done) {
  v1::Query query;
  query.mutable_queue_set()->set_queue(std::move(queue));
  to_wire(change, query.mutable_queue_set()->mutable_settings());
  ask_for_ok(std::move(query), timeout, std::move(done));
}

void AdminFacade::purge_queue(std::string queue, Duration timeout, Callback<std::uint64_t> done) {
  v1::Query query;
  query.mutable_queue_purge()->set_queue(std::move(queue));
  ask<std::uint64_t>(
      std::move(query), timeout, std::move(done),
      [](const v1::Answer& answer, std::string_view) { return answer.purge().tasks(); });
}

void AdminFacade::remove_queue(std::string queue, Duration timeout,
                               std::function<void(const Status&)> done) {
  v1::Query query;
  query.mutable_queue_remove()->set_queue(std::move(queue));
  ask_for_ok(std::move(query), timeout, std::move(done));
}

void AdminFacade::list_tasks(std::string queue, TaskState state, TaskFilter filter,
                             std::uint32_t limit, std::string cursor, Duration timeout,
                             Callback<TaskPage> done) {
  v1::Query query;
  v1::TaskList& list = *query.mutable_task_list();
  list.set_queue(std::move(queue));
  list.set_state(static_cast<v1::TaskState>(state));
  std::optional<std::string> pattern;
  if (filter.reason_like) pattern = reason_pattern(*filter.reason_like);
  if (pattern && filter.reason_has.empty()) filter.reason_has = common_text(*pattern);
  baton::to_wire(filter, &list);
  TaskSearch search{.limit = limit, .timeout = timeout, .done = std::move(done)};
  // The engine runs no callback after its end.
  search.read = [engine = engine_.get(), query = std::move(query)](
                    std::uint32_t count, const std::string& from, Duration left,
                    Callback<TaskPage> on_page) mutable {
    query.mutable_task_list()->set_limit(count);
    query.mutable_task_list()->set_cursor(from);
    engine->ask(query, left,
                [on_page = std::move(on_page)](const Status& status, const v1::Answer& answer,
                                               std::string_view) {
                  status.ok() ? on_page(read_task_page(answer)) : on_page(status);
                });
  };
  search.keeps = [pattern = std::move(pattern)](const TaskInfo& task) {
    return !pattern || reason_pattern(task.reason) == *pattern;
  };
  home_->post([engine = engine_, search = std::move(search), cursor = std::move(cursor)]() mutable {
    search_tasks(engine->loop(), std::move(search), std::move(cursor));
  });
}

void AdminFacade::list_types(TypeFilter filter, Duration timeout, Callback<TypePage> done) {
  v1::Query query;
  baton::to_wire(filter, query.mutable_type_list());
  ask<TypePage>(std::move(query), timeout, std::move(done), [](const v1::Answer& answer) {
    return baton::from_wire<TypePage>(answer.types());
  });
}

void AdminFacade::announce_worker(std::string name, std::optional<WorkerProfile> profile,
                                  Duration timeout, Done done) {
  v1::Query query;
  query.mutable_worker_announce()->set_name(std::move(name));
  if (profile) baton::to_wire(*profile, query.mutable_worker_announce()->mutable_profile());
  ask_for_ok(std::move(query), timeout, std::move(done));
}

void AdminFacade::show_status(Duration timeout, Callback<StatusReport> done) {
  v1::Query query;
  query.mutable_status_show();
  ask<StatusReport>(std::move(query), timeout, std::move(done), [](const v1::Answer& answer) {
    return baton::from_wire<StatusReport>(answer.report());
  });
}

void AdminFacade::list_queues(std::string prefix, std::uint32_t limit, std::string cursor,
                              Duration timeout, Callback<QueuePage> done) {
  v1::Query query;
  v1::QueueList& list = *query.mutable_queue_list();
  list.set_prefix(std::move(prefix));
  list.set_limit(limit);
  list.set_cursor(std::move(cursor));
  ask<QueuePage>(std::move(query), timeout, std::move(done), read_queue_page);
}

void AdminFacade::list_consumers(std::uint32_t limit, std::string cursor, Duration timeout,
                                 Callback<ConsumerPage> done) {
  v1::Query query;
  query.mutable_consumer_list()->set_limit(limit);
  query.mutable_consumer_list()->set_cursor(std::move(cursor));
  ask<ConsumerPage>(std::move(query), timeout, std::move(done), read_consumer_page);
}

void AdminFacade::list_agents(std::string name, std::uint32_t limit, std::string cursor,
                              Duration timeout, Callback<ConsumerPage> done) {
  v1::Query query;
  v1::ConsumerList& list = *query.mutable_consumer_list();
  list.set_agents_only(true);
  list.set_name(std::move(name));
  list.set_limit(limit);
  list.set_cursor(std::move(cursor));
  ask<ConsumerPage>(std::move(query), timeout, std::move(done), read_consumer_page);
}

void AdminFacade::set_agent(std::string name, AgentAction action, Duration timeout,
                            std::function<void(const Status&)> done) {
  v1::Query query;
  query.mutable_agent_set()->set_name(std::move(name));
  query.mutable_agent_set()->set_action(static_cast<v1::AgentAction>(action));
  ask_for_ok(std::move(query), timeout, std::move(done));
}

void AdminFacade::list_managers(Duration timeout, Callback<std::vector<ManagerInfo>> done) {
  v1::Query query;
  query.mutable_manager_list();
  ask<std::vector<ManagerInfo>>(std::move(query), timeout, std::move(done), read_managers);
}

void AdminFacade::foresee_removal(std::string name, Duration timeout, Callback<RemovalLoss> done) {
  v1::Query query;
  query.mutable_manager_list()->set_foresee_removal(std::move(name));
  ask<RemovalLoss>(std::move(query), timeout, std::move(done), read_removal_loss);
}

void AdminFacade::remove_manager(std::string name, Duration timeout,
                                 std::function<void(const Status&)> done) {
  v1::Query query;
  query.mutable_manager_remove()->set_name(std::move(name));
  ask_for_ok(std::move(query), timeout, std::move(done));
}

void AdminFacade::center_status(Duration timeout, Callback<CenterInfo> done) {
  v1::Query query;
  query.mutable_center_status();
  ask<CenterInfo>(std::move(query), timeout, std::move(done), read_center);
}

void AdminFacade::finalize(Duration timeout, Callback<CenterInfo> done) {
  v1::Query query;
  query.mutable_center_finalize();
  ask<CenterInfo>(std::move(query), timeout, std::move(done), read_center);
}

void AdminFacade::survey_centers(Duration timeout, Callback<Centers> done) {
  v1::Query query;
  query.mutable_center_list()->set_even_without_leader(true);
  ask<Centers>(std::move(query), timeout, std::move(done), read_centers);
}

void AdminFacade::list_centers(Duration timeout, Callback<Centers> done) {
  v1::Query query;
  query.mutable_center_list();
  ask<Centers>(std::move(query), timeout, std::move(done), read_centers);
}

void AdminFacade::change_centers(v1::CenterChange change, Duration timeout,
                                 Callback<Centers> done) {
  v1::Query query;
  *query.mutable_center_change() = std::move(change);
  ask<Centers>(std::move(query), timeout, std::move(done), read_centers);
}

void AdminFacade::add_center(std::string name, std::string address, Duration timeout,
                             Callback<Centers> done) {
  v1::CenterChange change;
  change.set_action(v1::CENTER_ADD);
  change.set_name(std::move(name));
  change.set_address(std::move(address));
  change_centers(std::move(change), timeout, std::move(done));
}

// Changes the centers as `plan` says after a look at them. Each step may take `timeout`.
void AdminFacade::look_and_change(std::function<Result<v1::CenterChange>(const Centers&)> plan,
                                  Duration timeout, Callback<Centers> done) {
  list_centers(timeout, [engine = std::weak_ptr(engine_), plan = std::move(plan), timeout,
                         done = std::move(done)](const Result<Centers>& centers) {
    const auto alive = engine.lock();
    if (!alive) return done(Status(ErrorCode::kUnavailable, "the client is gone"));
    const Result<v1::CenterChange> change = centers.ok() ? plan(centers.value()) : centers.status();
    if (!change.ok()) return done(change.status());
    v1::Query query;
    *query.mutable_center_change() = change.value();
    alive->ask(std::move(query), timeout,
               [done](const Status& status, const v1::Answer& answer, std::string_view) {
                 status.ok() ? done(read_centers(answer)) : done(status);
               });
  });
}

// To a repeated removal, a name that is unknown counts as removed. So it must have been known before.
void AdminFacade::remove_center(std::string name, Duration timeout, Callback<Centers> done) {
  auto plan = [name = std::move(name)](const Centers& centers) -> Result<v1::CenterChange> {
    BATON_RETURN_IF_ERROR(validate_center_name(name));
    if (std::ranges::find(centers, name, &CenterMember::name) == centers.end())
      return Status(ErrorCode::kNotFound, "no center '" + name + "'");
    v1::CenterChange change;
    change.set_action(v1::CENTER_REMOVE);
    change.set_name(name);
    return change;
  };
  look_and_change(std::move(plan), timeout, std::move(done));
}

void AdminFacade::transfer_lead(std::string name, Duration timeout, Callback<Centers> done) {
  v1::CenterChange change;
  change.set_action(v1::CENTER_TRANSFER);
  change.set_name(std::move(name));
  if (!change.name().empty()) return change_centers(std::move(change), timeout, std::move(done));
  // The request is repeated at the next leader, which must not hand over again.
  auto plan = [change](const Centers& centers) mutable -> Result<v1::CenterChange> {
    const auto leader = std::ranges::find(centers, CenterRole::kLeader, &CenterMember::role);
    if (leader != centers.end()) change.set_from(leader->name);
    return change;
  };
  look_and_change(std::move(plan), timeout, std::move(done));
}

void AdminFacade::list_shards(Duration timeout, Callback<Shards> done) {
  home_->post([engine = engine_, timeout, done = std::move(done)]() mutable {
    ask_for_shards(*engine, 0, {}, timeout, std::move(done));
  });
}

void AdminFacade::set_replicas(std::uint32_t replicas, Duration timeout,
                               Callback<CenterInfo> done) {
  v1::Query query;
  query.mutable_center_set()->set_replicas(replicas);
  ask<CenterInfo>(std::move(query), timeout, std::move(done), read_center);
}

void AdminFacade::set_repair_after(Millis repair_after, Duration timeout,
                                   Callback<CenterInfo> done) {
  v1::Query query;
  query.mutable_center_set()->set_repair_after_ms(static_cast<std::uint64_t>(repair_after.count()));
  ask<CenterInfo>(std::move(query), timeout, std::move(done), read_center);
}

void AdminFacade::set_finished_max(std::uint64_t finished_max, Duration timeout,
                                   Callback<CenterInfo> done) {
  v1::Query query;
  query.mutable_center_set()->set_finished_max(finished_max);
  ask<CenterInfo>(std::move(query), timeout, std::move(done), read_center);
}

void AdminFacade::drain_manager(std::string name, bool cancel, Duration timeout, Done done) {
  v1::Query query;
  query.mutable_manager_drain()->set_name(std::move(name));
  query.mutable_manager_drain()->set_cancel(cancel);
  ask_for_ok(std::move(query), timeout, std::move(done));
}

void AdminFacade::recover_shard(ShardId shard, bool dry_run, Duration timeout,
                                Callback<ShardRecovery> done) {
  v1::Query query;
  query.mutable_shard_recover()->set_shard(shard.value());
  query.mutable_shard_recover()->set_dry_run(dry_run);
  ask<ShardRecovery>(std::move(query), timeout, std::move(done), read_recovery);
}

void AdminFacade::task_history(TaskId task, std::uint32_t limit, std::string cursor,
                               Duration timeout, Callback<HistoryPage> done) {
  v1::Query query;
  v1::TaskHistory* asked = query.mutable_task_history();
  asked->set_task(task.value());
  asked->set_limit(limit);
  asked->set_cursor(std::move(cursor));
  ask<HistoryPage>(std::move(query), timeout, std::move(done), read_history_page);
}

void AdminFacade::show_past(std::string queue, PastSpan span, Duration timeout,
                            Callback<Past> done) {
  v1::Query query;
  query.mutable_past_show()->set_queue(std::move(queue));
  query.mutable_past_show()->set_day(span == PastSpan::kDay);
  ask<Past>(std::move(query), timeout, std::move(done), read_past);
}

void AdminFacade::audit_status(Duration timeout, Callback<AuditInfo> done) {
  v1::Query query;
  query.mutable_audit_status();
  ask<AuditInfo>(std::move(query), timeout, std::move(done), read_audit);
}

}  // namespace baton::client
