#include "center/core/decisions/series_jobs.h"

#include <algorithm>
#include <cstdint>
#include <string>

#include "center/core/tasks/series.h"
#include "center/core/tasks/task_facts.h"
#include "center/core/tasks/transition.h"

namespace baton::center {
namespace {

// Releases the keys that dead tasks hold, starting at `name`. Returns false if the budget ran out.
bool release_from(Work& work, QueueId queue, std::string& name) {
  Tables& tables = work.tables;
  while (tables.queues[queue].settings.on_dead != OnDead::kHoldKey) {
    const std::uint32_t slot = tables.order_keys.first_from(queue, name);
    if (slot == kNoSlot) return true;
    if (!work.spend()) return false;
    name = tables.order_keys[slot].name + '\0';
    const TaskId holder = tables.order_keys[slot].holder;
    if (!holder || facts_of(tables, holder).state != TaskState::kDead) continue;
    if (const TaskId next = pass_key(work, slot, holder)) unblock(work, next, Cause::kUnblocked);
  }
  return true;
}

}  // namespace

void release_dead(Work& work, QueueId queue) { work.tables.jobs.dead_keys[queue].clear(); }

void continue_series_jobs(Work& work) {
  Tables& tables = work.tables;
  JobTable& jobs = tables.jobs;
  while (!jobs.free_keys.empty() && work.budget > 0) {
    const std::uint32_t slot = jobs.free_keys.front();
    // Below level 6 the slot may have been freed, or reused, since the job was queued.
    if (tables.order_keys.in_use(slot) && !tables.order_keys[slot].holder) {
      if (!choose_holder(work, slot)) {
        if (work.since(Rules::k8)) std::ranges::rotate(jobs.free_keys, jobs.free_keys.begin() + 1);
        return;
      }
      if (const TaskId next = tables.order_keys[slot].holder)
        unblock(work, next, Cause::kUnblocked);
    }
    jobs.free_keys.pop_front();
  }
  work.share_budget(jobs.dead_keys,
                    [&](auto& job) { return release_from(work, job.first, job.second); });
  while (!jobs.sweep_series.empty() && work.budget > 0) {
    const auto& [queue, name] = *jobs.sweep_names.begin();
    const std::uint32_t slot = work.since(Rules::k6) ? tables.order_keys.find(queue, name)
                                                     : jobs.sweep_series.begin()->first;
    if (sweep_series(work, slot, jobs.sweep_series.at(slot))) end_sweep(tables, slot);
  }
}

}  // namespace baton::center
