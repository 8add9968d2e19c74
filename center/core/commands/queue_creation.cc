#include "center/core/commands/queue_creation.h"

#include "common/base/check.h"
#include "common/base/limits.h"
#include "common/base/options/new_cluster_settings.h"

namespace baton::center {

QueueSettings first_settings(const Work& work, std::string_view name) {
  QueueSettings settings = work.tables.counters.began_at_8 ? kNewClusterSettings : QueueSettings();
  if (work.since(Rules::k5) && name == kKeepingQueue) settings.keep = KeepFinished::kAll;
  return settings;
}

Status check_queue_name(const Work& work, const std::string& name) {
  const bool is_new = work.since(Rules::k6) && !work.tables.queues.find(name);
  return is_new ? validate_new_queue_name(name) : validate_queue_name(name);
}

QueueId find_or_make_queue(Work& work, const std::string& name) {
  QueueTable& queues = work.tables.queues;
  if (const QueueId known = queues.find(name)) return known;
  const bool is_kept =
      work.since(Rules::k5) && queues.ids_left() == 1 && name != kLostAndFoundQueue;
  const QueueId id = is_kept ? QueueId() : queues.intern(name);
  if (id) queues.edit(id).settings = first_settings(work, name);
  return id;
}

QueueId queue_of_confirmed(Work& work, const std::string& name) {
  if (const QueueId id = find_or_make_queue(work, name)) return id;
  const QueueId id = work.tables.queues.intern(kLostAndFoundQueue);
  BATON_CHECK(id);  // Rules::k1 reserves no id, but memory runs out long before the ids do
  return id;
}

}  // namespace baton::center
