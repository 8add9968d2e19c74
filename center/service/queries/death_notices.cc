#include "center/service/queries/death_notices.h"

#include "center/service/queries/answers.h"
#include "common/base/limits.h"

namespace baton::center {
namespace {

bool may_consume(const Caller& caller, const std::string& queue) {
  return (caller.rights->on(queue) & right::kConsume) != 0;
}

Status check_notice_query(const v1::DeathNoticeTake& query) {
  if (query.queue_size() > int{kSessionLinesMax}) return invalid_query("name at most 64 queues");
  for (const std::string& queue : query.queue()) BATON_RETURN_IF_ERROR(validate_queue_name(queue));
  return query.lease_ms() == 0 ? Status() : validate_lease(Millis(query.lease_ms()));
}

}  // namespace

void DeathNotices::on_query(const v1::DeathNoticeTake& query, const Caller& caller,
                            QueryReply reply) {
  if (const Status valid = check_notice_query(query); !valid.ok()) return reply.refuse(valid);
  const TaskId done(query.done());
  const Result<TaskView> found = host_.ledger().find(done);
  if (!found.ok() || !may_consume(caller, found.value().queue) ||
      !host_.ledger().has_death_notice(found.value().queue, done))
    return hand_out(query, caller, reply);
  proposer_.push_own(EndDeathNotice{found.value().queue, done},
                     [this, done, query, caller, reply](Lsn, const Outcome* outcome) {
                       const Status status = status_of_own(outcome);
                       if (!status.ok()) return reply.refuse(status);
                       leases_.erase(done);
                       hand_out(query, caller, reply);
                     });
}

void DeathNotices::hand_out(const v1::DeathNoticeTake& query, const Caller& caller,
                            QueryReply reply) {
  const Ledger& ledger = host_.ledger();
  v1::ChannelAnswer answer = client_answer_at(ledger.index());
  const Millis lease = query.lease_ms() == 0 ? kLeaseDefault : Millis(query.lease_ms());
  for (const std::string& queue : query.queue()) {
    const TaskId task = may_consume(caller, queue) ? lease_next(queue, lease) : TaskId();
    if (!task) continue;
    TaskView view = ledger.find(task).value();
    view.signals.clear();
    encode_view(std::move(view), manager_of(task, ledger.managers(/*removed_too=*/true)),
                answer.mutable_answer()->mutable_task());
    break;
  }
  forget_stale_leases();
  reply(answer);
}

TaskId DeathNotices::lease_next(const std::string& queue, Millis lease) {
  const MonoTime now = loop_.now();
  for (const TaskId task : host_.ledger().death_notices(queue, kOpenMax)) {
    Lease& held = leases_[task];
    if (held.until > now) continue;
    held = {queue, now + lease, held.offers + 1};
    if (held.offers <= kOffersMax) return task;
    proposer_.push_own(EndDeathNotice{queue, task},
                       [this, task](Lsn, const Outcome*) { leases_.erase(task); });
  }
  return {};
}

// A notice also ends when its task is redriven or deleted.
void DeathNotices::forget_stale_leases() {
  if (leases_.size() <= 2 * swept_size_) return;
  std::erase_if(leases_, [this](const auto& lease) {
    return !host_.ledger().has_death_notice(lease.second.queue, lease.first);
  });
  swept_size_ = leases_.size();
}

}  // namespace baton::center
