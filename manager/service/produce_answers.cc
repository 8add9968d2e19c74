#include "manager/service/produce_answers.h"

#include "manager/service/wire.h"

namespace baton::manager {

void ProduceAnswers::send(const ProduceCaller& caller, std::span<const ProduceOutcome> runs,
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
    if (!run.message.empty()) out.set_message(run.message);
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
