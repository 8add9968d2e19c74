#include "manager/service/produce/produce_answers.h"

#include <chrono>

#include "common/base/wire/wire_status.h"
#include "manager/service/wire.h"

namespace baton::manager {
namespace {

// Held answers that fall due within this time leave in one turn.
constexpr Duration kHeldTogether = std::chrono::milliseconds(2);
constexpr Duration kWarnOfPacingEvery = std::chrono::minutes(1);

}  // namespace

void ProduceAnswers::send(const ProduceCaller& caller, std::span<const ProduceOutcome> runs,
                          ShardId shard) {
  std::size_t confirmed = 0;
  for (const ProduceOutcome& run : runs) confirmed += run.code == ErrorCode::kOk ? run.count : 0;
  if (confirmed == 0 || caller.confirm_from <= context_.loop.now())
    return send_now(caller, runs, shard);
  context_.metrics.tasks_paced += confirmed;
  if (caller.arrived >= warn_from_) {
    warn_from_ = caller.arrived + kWarnOfPacingEvery;
    context_.logger.warn("overloaded, producers are paced",
                         {kv("hint",
                             "confirmations are delayed so that workers keep up (--surplus-max); "
                             "see docs/runbooks/slow-cluster.md")});
  }
  held_.push_back({caller, {runs.begin(), runs.end()}, shard});
  if (held_.size() == 1) send_due_later();
}

void ProduceAnswers::send_due_later() {
  context_.loop.call_at(held_.front().caller.confirm_from + kHeldTogether,
                        context_.guarded([this] { send_due(context_.loop.now()); }));
}

void ProduceAnswers::send_due(MonoTime now) {
  for (; !held_.empty() && held_.front().caller.confirm_from <= now; held_.pop_front())
    send_now(held_.front().caller, held_.front().runs, held_.front().shard);
  if (!held_.empty()) send_due_later();
}

void ProduceAnswers::send_now(const ProduceCaller& caller, std::span<const ProduceOutcome> runs,
                              ShardId shard) {
  if (!caller.reply.is_open()) return;
  const Duration took = context_.loop.now() - caller.arrived;
  answer_.Clear();
  answer_.set_shard(shard.value());
  for (const ProduceOutcome& run : runs) {
    v1::ProducedRun& out = *answer_.add_run();
    out.set_count(static_cast<std::uint32_t>(run.count));
    out.set_code(to_wire(run.code));
    out.set_first_task(run.first.value());
    if (!run.message.empty()) {
      set_cause(run.cause, &out);
      out.set_message(run.message);
    }
    out.set_retry_after_ms(run.retry_after_ms);
    out.set_duplicate(run.duplicate);
    out.set_state(run.state);
    if (run.code == ErrorCode::kOk) {
      context_.metrics.tasks_confirmed += run.count;
      context_.metrics.confirm.add(took, run.count);
    } else {
      context_.metrics.tasks_refused += run.count;
    }
  }
  caller.reply(answer_);
}

}  // namespace baton::manager
