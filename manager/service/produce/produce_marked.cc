// The part of ProduceService that stores this manager's own marked tasks.
#include <algorithm>
#include <utility>

#include "manager/service/produce/produce_service.h"

namespace baton::manager {

Result<std::size_t> ProduceService::store_marked(const std::string& queue, const std::string& user,
                                                 std::span<const MarkedTask> tasks,
                                                 MarkedDone done) {
  ProduceRequest request;
  request.queue = queue;
  request.is_marked = true;
  request.options.resize(1);
  request.caller.arrived = request.caller.confirm_from = context_.loop.now();
  for (const MarkedTask& task : tasks) request.payloads.push_back(task.payload);
  read_rule(request);
  if (const ProduceOutcome refused = refusal(request); refused.code != ErrorCode::kOk)
    return Status(refused.code, refused.message, refused.cause);
  BATON_RETURN_IF_ERROR(check_memory());
  if (request.queue_limited) {
    if (!rules_.may_ever_take(queue, tasks.front().payload.size()))
      return Status(ErrorCode::kTooLarge, rules_.final_refusal(queue));
    std::size_t count = 0;
    while (count < tasks.size() && rules_.take(queue, tasks[count].payload.size())) ++count;
    tasks = tasks.first(count);
    if (tasks.empty()) return rules_.refusal(queue);
  }
  WhenDurable stored{.caller = request.caller,
                     .shard = log_->shard(),
                     .bytes = request.bytes(),
                     .is_marked = true};
  stored.reports.reserve(tasks.size());
  TaskAttributes attributes;
  attributes.queue = queue;
  attributes.user = user;
  attributes.waits = true;
  for (const MarkedTask& task : tasks) {
    attributes.options = task.options;
    attributes.taken = task.options.delay > Millis(0) ? context_.machine_time() : MachineTime();
    attributes.mark = task.mark;
    const LogWriter::Appended appended = log_->append_tasks(attributes, {&task.payload, 1});
    if (request.queue_limited)
      rules_.stored(queue, appended.first.next(), {1, task.payload.size()});
    note_appended(attributes, appended, stored);
  }
  marked_[stored.reports.back().first] = std::bind_front(std::move(done), tasks.size());
  enqueue(std::move(stored));
  return tasks.size();
}

// Each mark follows the one before, so the verdict on the last is the one that matters.
void ProduceService::end_marked(Offset below, const std::vector<LedgerVerdict>& verdicts) {
  while (!marked_.empty() && marked_.begin()->first < below) {
    auto last = marked_.extract(marked_.begin());
    const auto verdict = std::ranges::lower_bound(verdicts, last.key(), {}, &LedgerVerdict::offset);
    const bool created =
        verdict != verdicts.end() && verdict->offset == last.key() && verdict->task;
    context_.post([done = std::move(last.mapped()), created] { done(created); });
  }
}

}  // namespace baton::manager
