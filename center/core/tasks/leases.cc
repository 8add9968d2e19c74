#include "center/core/tasks/leases.h"

#include <algorithm>
#include <limits>

#include "center/core/tasks/task_facts.h"

namespace baton::center {
namespace {

constexpr std::int64_t kNoEnd = std::numeric_limits<std::int64_t>::max();

// Never shortens the lease.
void set_lease_end(Work& work, std::uint32_t slot, std::int64_t deadline_ms) {
  TaskRow& row = work.tables.rows.edit(slot);
  if (deadline_ms <= row.deadline_ms) return;
  row.deadline_ms = deadline_ms;
  work.tables.lease_ends.set(row.queue, slot, {deadline_ms, row.token});
}

// Returns the lease time at which the task's own timeouts end the claim, or kNoEnd.
std::int64_t own_end_ms(const Tables& tables, const TaskRow& row) {
  const std::int64_t timeout = limits_of(tables, row).attempt_timeout_ms;
  const std::int64_t attempt = timeout == 0 ? kNoEnd : row.claimed_at_ms + timeout;
  const std::int64_t total =
      row.options == kNoSlot ? 0 : tables.task_options[row.options].total_at_for_claims();
  return total == 0 ? attempt : std::min(attempt, total);
}

// Cuts a bearer's lease to the task's attempt timeout. Other sessions time the lease they asked for
// on their own clocks, so they must not get less.
Millis cut_for_bearer(const Tables& tables, const TaskRow& row, Millis lease) {
  if (!tables.sessions[row.session].bearer) return lease;
  const std::int64_t timeout = limits_of(tables, row).attempt_timeout_ms;
  if (timeout == 0) return lease;
  return std::min(lease, Millis(row.claimed_at_ms + timeout - tables.counters.lease_ms));
}

}  // namespace

Millis lease_of(const Tables& tables, const TaskRow& row, Millis asked) {
  const std::int64_t left = own_end_ms(tables, row) - row.claimed_at_ms;
  return cut_for_bearer(tables, row, std::min(asked, std::max(kLeaseMin, Millis(left))));
}

std::int64_t attempt_end_ms(const Tables& tables, const TaskRow& row) {
  const bool has_own = limits_of(tables, row).attempt_timeout_ms != 0;
  const std::int64_t of_queue =
      row.claimed_at_ms + tables.queues[row.queue].settings.attempt_timeout.count();
  return std::min(has_own ? kNoEnd : of_queue, own_end_ms(tables, row));
}

Millis time_limit_of(const Tables& tables, const TaskRow& row) {
  if (tables.counters.rules < Rules::k6) return Millis(0);
  return Millis(std::max<std::int64_t>(1, attempt_end_ms(tables, row) - row.claimed_at_ms));
}

void extend_claim(Work& work, std::uint32_t slot, Millis asked) {
  const Millis lease = cut_for_bearer(work.tables, work.tables.rows[slot], asked);
  set_lease_end(work, slot, work.now_ms() + lease.count() + kTickCap.count());
}

void renew_claim(Work& work, std::uint32_t slot, Millis grace) {
  const TaskRow& row = work.tables.rows[slot];
  const std::int64_t wanted = work.now_ms() + row.lease_ms;
  const std::int64_t latest = attempt_end_ms(work.tables, row);
  const std::int64_t end = wanted < latest ? wanted : latest + grace.count();
  set_lease_end(work, slot, end + kTickCap.count());
}

}  // namespace baton::center
