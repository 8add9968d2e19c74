#include "center/service/queries/query_service.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <string>

#include "center/service/queries/declared_queues.h"
#include "center/service/queries/manager_queries.h"
#include "center/service/queries/type_list.h"
#include "center/storage/command_codec.h"
#include "common/base/generations.h"
#include "common/base/limits.h"
#include "common/base/wire/wire_application.h"
#include "common/base/wire/wire_status.h"
#include "common/compat/needs.h"

namespace baton::center {
namespace {

std::optional<TaskId> queried_task(const v1::Query& query) {
  switch (query.what_case()) {
    case v1::Query::kTaskShow:
      return TaskId(query.task_show().task());
    case v1::Query::kTaskResult:
      return TaskId(query.task_result().task());
    case v1::Query::kTaskCheckpoint:
      return TaskId(query.task_checkpoint().task());
    case v1::Query::kTaskWorkflow:
      return TaskId(query.task_workflow().task());
    case v1::Query::kTaskHistory:
      return TaskId(query.task_history().task());
    case v1::Query::kTaskWait:
      return TaskId(query.task_wait().task());
    case v1::Query::kTaskExplain:
      return TaskId(query.task_explain().task());
    case v1::Query::kTaskLog:
      return TaskId(query.task_log().task());
    case v1::Query::kTaskPayload:
      return TaskId(query.task_payload().task());
    default:
      return std::nullopt;
  }
}

// Only the first page of a list waits: the later pages continue the list that it began.
bool needs_fresh_view(const v1::Query& query) {
  switch (query.what_case()) {
    case v1::Query::kTaskList:
      return query.task_list().cursor().empty();
    case v1::Query::kQueueList:
      return query.queue_list().cursor().empty();
    case v1::Query::kQueueShow:
    case v1::Query::kTypeList:
    case v1::Query::kQueuePurge:
    case v1::Query::kQueueRemove:
    case v1::Query::kCenterStatus:
    case v1::Query::kManagerRemove:  // so that no manager counts as up which has just fallen silent
      return true;
    default:
      return false;
  }
}

// Returns a command without a kind if the query changes nothing.
Result<v1::Command> requested_change(const Ledger& ledger, const v1::Query& query,
                                     const std::string& user) {
  if (query.has_queue_remove()) return plan_queue_removal(ledger, query.queue_remove().queue());
  v1::Command wire;
  if (query.has_manager_remove()) wire.mutable_remove()->set_name(query.manager_remove().name());
  if (query.has_queue_purge()) {
    wire.mutable_purge()->set_queue(query.queue_purge().queue());
    wire.mutable_purge()->set_user(user);
  }
  if (query.has_manager_drain()) {
    wire.mutable_set_manager()->set_name(query.manager_drain().name());
    wire.mutable_set_manager()->set_draining(!query.manager_drain().cancel());
  }
  if (query.has_center_set()) *wire.mutable_set_replicas() = query.center_set();
  if (query.has_agent_set()) *wire.mutable_set_agent() = query.agent_set();
  if (query.has_queue_set()) {
    wire.mutable_set_queue()->set_queue(query.queue_set().queue());
    v1::QueueSettings& change = *wire.mutable_set_queue()->mutable_settings();
    change = query.queue_set().settings();
    const bool has_end = change.has_paused_for_ms() || change.paused_until_wall_ms() != 0;
    if (has_end && !change.has_paused()) change.set_paused(true);
  }
  return wire;
}

}  // namespace

// Another center may lead by now, and have a later ledger. If so, this one soon closes the connection.
template <class Read>
void QueryService::while_leading(Read read) {
  if (!host_.log().has_rivals()) return read();
  host_.barrier([read = gate_.on_loop(std::move(read))](const Status& status) {
    if (status.ok()) read();
  });
}

void QueryService::answer_manager(Incarnation asker, const v1::ChannelQuery& query,
                                  QueryReply reply) {
  v1::ChannelAnswer answer = answer_manager_query(host_.ledger(), answered_, asker, query);
  if (answer.has_members()) {
    v1::HelloOk hello;
    centers_.introduce(hello);
    *answer.mutable_members()->mutable_center() = hello.center();
    calendar_.tell(*answer.mutable_members());
    *answer.mutable_members()->mutable_room() = room_.summary();
  }
  reply(answer);
}

void QueryService::on_query(Incarnation asker, const v1::ChannelQuery& query, QueryReply reply) {
  // A manager deletes on these answers. The others follow its registration, or are only hints.
  if (query.has_settle() || query.has_live())
    return while_leading([this, asker, query, reply] { answer_manager(asker, query, reply); });
  if (query.has_freed()) return reply(host_.freed().answer(query.freed()));
  if (query.has_catalog_write()) return catalog_.write(query.catalog_write(), reply);
  if (!query.has_query()) return answer_manager(asker, query, reply);
  const v1::Query& asked = query.query();
  if (asked.has_center_finalize()) return finalize(reply);
  // The type depends on the level, whatever else the list needs of a program.
  const Need& need = asked.task_list().type().empty() ? need_of_query(asked) : needs::kListsByType;
  if (const Status possible = check_level(host_.level(), need); !possible.ok())
    return reply.refuse(possible);
  const Millis timeout =
      query.timeout_ms() == 0 ? kTimeoutDefault : std::min(Millis(query.timeout_ms()), kTimeoutMax);
  const MonoTime now = loop_.now();
  Caller caller = access_.named(query.user());
  if (asked.has_worker_announce()) return announce(asked.worker_announce(), caller, reply);
  if (const std::optional<TaskId> task = queried_task(asked)) {
    const Permit permit =
        query.link() == v1::LINK_NONE ? permit_for(asked) : permit_for(query.link());
    TaskQuestion question{asked, *task, now, now + timeout, reply};
    question.rights = caller.rights;
    if (asked.has_task_explain()) question.sees = caller.sight();
    if (!caller.has_everywhere(permit)) question.unchecked.emplace(std::move(caller), permit);
    return tasks_.ask(std::move(question));
  }
  while_leading([this, asked, caller = std::move(caller), deadline = now + timeout, reply] {
    answer_client(asked, caller, deadline, reply);
  });
}

void QueryService::answer_client(const v1::Query& asked, const Caller& caller, MonoTime deadline,
                                 QueryReply reply) {
  if (asked.has_center_change()) return change_centers(asked, deadline, reply);
  if (asked.has_shard_recover()) return recover_shard(asked, reply);
  if (const std::string& name = asked.manager_list().foresee_removal(); !name.empty())
    return foresee_removal(name, deadline, reply);
  if (asked.has_death_notice_take())
    return death_notices_.on_query(asked.death_notice_take(), caller, reply);
  if (asked.has_schedule_list() || asked.has_schedule_change())
    return schedules_(asked, caller, reply);
  // A refusal needs no fresh view, and its sender would wait for a second one.
  const Subjects subjects = subjects_of_query(asked);
  if (!needs_fresh_view(asked) ||
      (!subjects.empty() && order_.is_overtaken(asked.stamp(), subjects)))
    return read_or_change(asked, reply, caller);
  if (!fresh_.wait(deadline,
                   [this, asked, caller, reply] { read_or_change(asked, reply, caller); }))
    reply.refuse(Status(ErrorCode::kRetryLater, "too many queries are waiting"));
}

void QueryService::read_or_change(const v1::Query& query, QueryReply reply, const Caller& caller) {
  v1::ChannelAnswer answer = client_answer_at(host_.ledger().index());
  const Result<v1::Command> requested = requested_change(host_.ledger(), query, caller.user);
  if (!requested.ok()) return reply.refuse(requested.status());
  const v1::Command& change = requested.value();
  if (query.has_shard_list()) {
    shards_.list(query.shard_list(), *answer.mutable_answer()->mutable_shards());
  } else if (query.has_type_list()) {
    show_types(query.type_list(), caller, answer);
  } else if (change.kind_case() == v1::Command::KIND_NOT_SET) {
    lists_.fill(query, caller, *answer.mutable_answer());
    shards_.amend(*answer.mutable_answer());
    set_status(status_from_wire(answer.answer()), &answer);
  } else {
    // Use the decoder of replay, so that the log never gets a command that cannot be read back.
    const Result<Command> command = decode_command(change);
    Status possible = command.ok() ? shards_.check(query) : command.status();
    if (possible.ok()) possible = room_.check_queue(change);
    const Status admitted =
        possible.ok() ? order_.admit(query.stamp(), subjects_of_query(query)) : possible;
    if (admitted.ok()) return propose(command.value(), reply);
    if (possible.ok()) answer.mutable_answer()->set_revision(order_.revision());
    set_client_status(admitted, answer);
  }
  reply(answer);
}

void QueryService::propose(const Command& command, QueryReply reply) {
  proposer_.push_own(command, [this, command, reply](Lsn, const Outcome* outcome) {
    v1::ChannelAnswer answer = client_answer_at(host_.ledger().index());
    Status status = status_of_own(outcome);
    if (const auto* purged = std::get_if<PurgeOutcome>(outcome)) {
      status = purged->status;
      answer.mutable_answer()->mutable_purge()->set_tasks(purged->tasks);
    }
    // A changed queue or agent is shown as it is afterwards.
    if (const auto* set = std::get_if<SetQueue>(&command); set != nullptr && status.ok())
      lists_.show_queue(set->queue, *answer.mutable_answer());
    if (const auto* set = std::get_if<SetAgent>(&command); set != nullptr && status.ok())
      lists_.show_agent(set->name, *answer.mutable_answer());
    if (std::holds_alternative<SetReplicas>(command) && status.ok()) return show_status(reply);
    set_client_status(status, answer);
    reply(answer);
  });
}

// A late copy of the request does no harm: by then the shard has a majority again.
void QueryService::recover_shard(const v1::Query& query, QueryReply reply) {
  v1::ChannelAnswer answer = client_answer_at(host_.ledger().index());
  const Result<RecoverShard> command = shards_.plan_recovery(
      ShardId(query.shard_recover().shard()), *answer.mutable_answer()->mutable_recovery());
  if (!command.ok()) return reply.refuse(command.status());
  if (query.shard_recover().dry_run()) return reply(answer);
  proposer_.push_own(command.value(), [answer, reply](Lsn, const Outcome* outcome) {
    const Status status = status_of_own(outcome);
    status.ok() ? reply(answer) : reply.refuse(status);
  });
}

// An incomplete count is better than a late one, which would keep the manager from being removed.
void QueryService::foresee_removal(const std::string& name, MonoTime deadline, QueryReply reply) {
  const auto begin = [this, name, deadline, reply] {
    const Result<v1::RemovalLoss> loss = shards_.foresee_removal(name);
    if (!loss.ok()) return reply.refuse(loss.status());
    const MonoTime now = loop_.now();
    count_loss(std::make_shared<LossCount>(host_.ledger(), loss.value()),
               now + (deadline - now) / 2, reply);
  };
  if (!fresh_.wait(deadline, begin))
    reply.refuse(Status(ErrorCode::kRetryLater, "too many queries are waiting"));
}

void QueryService::count_loss(const std::shared_ptr<LossCount>& count, MonoTime until,
                              QueryReply reply) {
  if (!reply.is_open()) return;
  count->step(host_.ledger());
  if (count->loss().incomplete() && loop_.now() < until) {
    return loop_.post_last(
        gate_.on_loop([this, count, until, reply] { count_loss(count, until, reply); }));
  }
  v1::ChannelAnswer answer = client_answer_at(host_.ledger().index());
  *answer.mutable_answer()->mutable_managers()->mutable_loss() = count->loss();
  reply(answer);
}

void QueryService::change_centers(const v1::Query& query, MonoTime deadline, QueryReply reply) {
  if (const Status admitted = order_.admit(query.stamp(), subjects_of_query(query)); !admitted.ok())
    return reply.refuse_overtaken(admitted, host_.ledger().index(), order_.revision());
  centers_.change(query.center_change(), deadline, [this, reply](const Status& status) {
    if (!status.ok()) return reply.refuse(status);
    v1::Query show;
    show.mutable_center_list();
    read_or_change(show, reply);
  });
}

void QueryService::announce(const v1::WorkerAnnounce& query, const Caller& caller,
                            QueryReply reply) {
  std::optional<client::WorkerProfile> profile;
  if (query.has_profile()) profile = from_wire<client::WorkerProfile>(query.profile());
  v1::ChannelAnswer answer = client_answer_at(host_.ledger().index());
  set_client_status(profiles_.announce(caller, query.name(), std::move(profile), loop_.now()),
                    answer);
  reply(answer);
}

void QueryService::show_types(const v1::TypeList& query, const Caller& caller,
                              v1::ChannelAnswer& answer) {
  const Status valid = query.queue().empty() ? Status() : validate_queue_name(query.queue());
  if (!valid.ok()) return set_client_status(valid, answer);
  const MonoTime now = loop_.now();
  const TypeCoverage coverage(host_.ledger(), profiles_, now);
  client::TypePage page =
      list_types(host_.ledger(), host_.types(), coverage, from_wire<client::TypeFilter>(query),
                 caller.sight(), host_.figures().type_time(now));
  page.end = loop_.wall_now();
  baton::to_wire(page, answer.mutable_answer()->mutable_types());
}

void QueryService::finalize(QueryReply reply) {
  finalizer_.finalize([this, reply](const Status& status) {
    status.ok() ? show_status(reply) : reply.refuse(status);
  });
}

void QueryService::show_status(QueryReply reply) {
  v1::Query show;
  show.mutable_center_status();
  read_or_change(show, reply);
}

void QueryService::on_applied(const Effects& effects) {
  fresh_.on_applied();
  tasks_.on_applied(effects);
  death_notices_.on_applied(effects);
}

void QueryService::on_beat(Incarnation manager, const v1::ChannelBeat& beat) {
  catalog_.on_beat(manager, beat.catalog_version());
  if (beat.shard() == 0) return;
  const ShardId shard(beat.shard());
  const Offset durable_end(beat.durable_end());
  answered_.on_beat(beat);
  if (beat.asked() != 0) {
    FreshView::Ends ends{{shard, durable_end}};
    for (const v1::CopyBeat& copy : beat.copy()) {
      const bool leads = copy.progress_size() > 0;
      if (leads && !is_topic_shard(ShardId(copy.shard())))
        ends.emplace(copy.shard(), copy.committed());
    }
    fresh_.on_beat(manager, beat.asked(), ends);
  }
  tasks_.on_durable_end(shard, durable_end);
}

}  // namespace baton::center
