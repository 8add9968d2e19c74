#include "programs/baton/queue_loss.h"

#include <algorithm>
#include <cstdint>

#include "client/admin/foresight.h"
#include "common/base/text/duration_text.h"
#include "programs/baton/kit/give_up.h"

namespace baton::commands {
namespace {

// The cluster tells neither the age nor the size of each finished task.
void add_finished_tasks(LossList& list, const client::QueueDetail& queue,
                        const QueueSettings& wanted) {
  const std::uint64_t kept = queue.finished_kept;
  const std::uint64_t by_count = kept - std::min(kept, wanted.keep_count);
  std::uint64_t by_bytes = 0;
  if (wanted.keep_bytes > 0 && queue.finished_kept_bytes > wanted.keep_bytes) {
    const double share =
        static_cast<double>(wanted.keep_bytes) / static_cast<double>(queue.finished_kept_bytes);
    by_bytes = kept - static_cast<std::uint64_t>(share * static_cast<double>(kept));
  }
  const std::uint64_t surplus = std::max(by_count, by_bytes);
  list.add(surplus, "finished task", "", by_bytes > by_count ? "about" : "");
  if (wanted.keep_age >= queue.settings.keep_age) return;
  list.add(kept - surplus, surplus == 0 ? "finished task" : "more finished task",
           "(those that ended over " + to_text(wanted.keep_age) + " ago)", "at most");
}

}  // namespace

std::string loss_by_purge(const client::QueueDetail& queue) {
  LossList list;
  list.add(client::foresee_purge(queue.info), "waiting task");
  return list.warning("purging queue '" + queue.info.name + "' gives up");
}

std::string loss_by_removal(const client::QueueDetail& queue) {
  LossList list;
  list.add(queue.finished_kept, "finished task");
  list.add(queue.keys, "idempotency key");
  return list.warning("removing queue '" + queue.info.name + "' gives up");
}

bool may_drop_data(const QueueChange& change) {
  return change.keep_age || change.keep_count || change.keep_bytes || change.key_window ||
         change.key_count || change.discard_dead_after;
}

std::string loss_by_change(const client::QueueDetail& queue, const QueueChange& change) {
  const QueueSettings wanted = changed(queue.settings, change);
  LossList list;
  add_finished_tasks(list, queue, wanted);
  const Millis before = queue.settings.discard_dead_after;
  const Millis after = wanted.discard_dead_after;
  if (after != Millis(0) && (before == Millis(0) || after < before))
    list.add(queue.info.dead, "dead task", "(those that died over " + to_text(after) + " ago)",
             "at most");
  const bool is_shorter = wanted.key_window < queue.settings.key_window;
  if (is_shorter || wanted.key_count < queue.settings.key_count) {
    const std::uint64_t safe = is_shorter ? 0 : std::min(queue.keys, wanted.key_count);
    list.add(queue.keys - safe, "idempotency key", "", "at most");
  }
  return list.warning("with these settings, queue '" + queue.info.name + "' gives up");
}

}  // namespace baton::commands
