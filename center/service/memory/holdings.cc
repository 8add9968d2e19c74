#include "center/service/memory/holdings.h"

#include <algorithm>
#include <array>
#include <utility>

namespace baton::center {
namespace {

// Typical sizes. They decide only the reserve for results and the choice of the advice.
constexpr std::uint64_t kBytesPerUnfinished = 128;
constexpr std::uint64_t kBytesPerEnded = 256;
constexpr std::uint64_t kBytesPerKey = 64;

// A waiting task may take less than a byte. Once it has failed, it has a row and a reason.
constexpr std::uint64_t kBytesPerFailed = 350;

// Returns how many more finished tasks the queue would keep.
std::uint64_t room_for_results(const QueueDetailView& queue) {
  constexpr std::uint64_t kDoneToTell = 1000;
  const bool stores_no_results = queue.settings.keep == KeepFinished::kResults &&
                                 queue.queue.done >= kDoneToTell && queue.finished_kept == 0;
  if (queue.settings.keep == KeepFinished::kNone || stores_no_results) return 0;
  return queue.settings.keep_count - std::min(queue.settings.keep_count, queue.finished_kept);
}

}  // namespace

std::uint64_t Holdings::reserved_bytes() const { return results_to_come * kBytesPerEnded; }

std::uint64_t Holdings::failure_bytes() const { return without_row * kBytesPerFailed; }

std::uint64_t Holdings::failed_bytes() const {
  return (unfinished - without_row + dead) * kBytesPerFailed;
}

std::string Holdings::explain(std::uint64_t used) const {
  struct Kind {
    std::uint64_t bytes;
    const char* advice;
  };
  const std::array kinds{
      Kind{unfinished * kBytesPerUnfinished, "add workers, or cancel or purge waiting tasks"},
      Kind{dead * kBytesPerEnded, "redrive or purge dead tasks"},
      Kind{(finished + results_to_come) * kBytesPerEnded, "lower the queues' keep_count"},
      Kind{keys * kBytesPerKey, "lower the queues' key_count"}};
  const std::uint64_t largest = std::ranges::max(kinds, {}, &Kind::bytes).bytes;
  std::string advice;
  for (const Kind& kind : kinds) {
    if (kind.bytes >= largest / 4) advice += std::string(kind.advice) + ", or ";
  }
  // If no kind explains this much, something else takes the memory.
  if (largest < used / 32)
    advice = "restart the center to free what an earlier backlog has left, or ";
  return "it holds " + std::to_string(unfinished) + " unfinished tasks, " + std::to_string(dead) +
         " dead tasks, " + std::to_string(finished) + " finished tasks and " +
         std::to_string(keys) + " idempotency keys; " + advice +
         "raise the center's memory limit or --memory-max";
}

void HoldingsCounter::count_more(const Ledger& ledger, std::size_t queues) {
  if (cursor_.empty() && std::exchange(began_at_, ledger.index()) == ledger.index()) return;
  const QueuePage page = ledger.list_queues("", cursor_, queues);
  for (const QueueView& queue : page.queues) {
    const QueueDetailView detail = ledger.find_queue(queue.name).value();
    const std::uint64_t unfinished =
        queue.ready + queue.delayed + queue.claimed + queue.held + queue.blocked;
    partial_.unfinished += unfinished;
    ended_rows_ += queue.dead + detail.finished_kept + detail.kept_for_parents;
    partial_.dead += queue.dead + queue.quarantined;
    partial_.finished += detail.finished_kept;
    // Keys above a lowered limit go only as new keys come, so they must not keep those out.
    partial_.keys += std::min(detail.keys, detail.settings.key_count);
    partial_.results_to_come += std::min(unfinished, room_for_results(detail));
  }
  cursor_ = page.next;
  if (!cursor_.empty()) return;
  last_ = std::exchange(partial_, {});
  const std::uint64_t with_row =
      ledger.rows() - std::min(ledger.rows(), std::exchange(ended_rows_, 0));
  last_.without_row = last_.unfinished - std::min(last_.unfinished, with_row);
  const std::uint64_t finished_max = ledger.finished_max();
  last_.results_to_come =
      std::min(last_.results_to_come, finished_max - std::min(finished_max, last_.finished));
}

}  // namespace baton::center
