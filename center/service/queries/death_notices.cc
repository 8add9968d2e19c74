#include "center/service/queries/death_notices.h"

#include "center/service/queries/answers.h"
#include "common/base/limits.h"

namespace baton::center {
namespace {

bool may_consume(const Caller& caller, const std::string& queue) {
  return (caller.rights->on(queue) & right::kConsume) != 0;
}

Millis lease_of(const v1::DeathNoticeTake& query) {
  return query.lease_ms() == 0 ? DeathNotices::kLeaseDefault : Millis(query.lease_ms());
}

Status check_notice_query(const v1::DeathNoticeTake& query) {
  if (query.queue_size() > int{kSessionLinesMax}) return invalid_query("name at most 64 queues");
  if (query.type_size() > int{kBatchItemsMax}) return invalid_query("name at most 1,024 types");
  for (const std::string& queue : query.queue()) BATON_RETURN_IF_ERROR(validate_queue_name(queue));
  return validate_lease(lease_of(query));
}

}  // namespace

void DeathNotices::on_query(const v1::DeathNoticeTake& query, const Caller& caller,
                            QueryReply reply) {
  if (const Status valid = check_notice_query(query); !valid.ok()) return reply.refuse(valid);
  const TaskId kept(query.keep());
  if (may_take(kept, caller)) leases_[kept].until = loop_.now() + lease_of(query);
  const TaskId done(query.done());
  if (!may_take(done, caller)) return hand_out(query, caller, reply);
  proposer_.push_own(EndDeathNotice{done},
                     [this, query, caller, reply](Lsn, const Outcome* outcome) {
                       const Status status = status_of_own(outcome);
                       if (!status.ok()) return reply.refuse(status);
                       leases_.erase(TaskId(query.done()));
                       hand_out(query, caller, reply);
                     });
}

// A notice also ends when its task is redriven or deleted.
void DeathNotices::on_applied(const Effects& effects) {
  if (leases_.empty()) return;
  for (const Transition& step : effects.transitions) {
    if (step.from != TaskState::kDead) continue;
    const TaskId end(step.first.value() + step.count);
    leases_.erase(leases_.lower_bound(step.first), leases_.lower_bound(end));
  }
}

bool DeathNotices::may_take(TaskId task, const Caller& caller) const {
  const Ledger& ledger = host_.ledger();
  return ledger.has_death_notice(task) && may_consume(caller, ledger.find(task).value().queue);
}

void DeathNotices::hand_out(const v1::DeathNoticeTake& query, const Caller& caller,
                            QueryReply reply) {
  const Ledger& ledger = host_.ledger();
  v1::ChannelAnswer answer = client_answer_at(ledger.index());
  const std::vector<std::string> types(query.type().begin(), query.type().end());
  const auto queues = static_cast<std::size_t>(query.queue_size());
  for (std::size_t i = 0; i < queues; ++i) {
    const std::string& queue = query.queue(static_cast<int>((handed_out_ + i) % queues));
    const TaskId task =
        may_consume(caller, queue) ? lease_next(queue, types, lease_of(query)) : TaskId();
    if (!task) continue;
    ++handed_out_;
    TaskView view = ledger.find(task).value();
    view.signals.clear();
    // Of a checkpoint in pieces, the notice has the first, which tells the workflow's last restart.
    if (const std::vector<Piece> pieces = ledger.checkpoint_pieces(task); !pieces.empty()) {
      TaskView first = view;
      first.checkpoint = pieces.front().place;
      first.checkpoint_token = pieces.front().token;
      encode_place(first, v1::RECORD_CHECKPOINT, answer.mutable_checkpoint());
    }
    encode_view(std::move(view), manager_of(task, ledger.managers(/*removed_too=*/true)),
                answer.mutable_answer()->mutable_task());
    break;
  }
  reply(answer);
}

TaskId DeathNotices::lease_next(const std::string& queue, const std::vector<std::string>& types,
                                Millis lease) {
  const MonoTime now = loop_.now();
  for (const TaskId task : host_.ledger().death_notices(queue, types, kOpenMax)) {
    Lease& held = leases_[task];
    if (held.until > now) continue;
    held = {now + lease, held.offers + 1};
    if (held.offers <= kOffersMax) return task;
    logger_.warn("no worker has confirmed the notice of a dead task, so it is dropped",
                 {kv("task", task), kv("queue", queue)});
    proposer_.push_own(EndDeathNotice{task},
                       [this, task](Lsn, const Outcome*) { leases_.erase(task); });
  }
  return {};
}

}  // namespace baton::center
