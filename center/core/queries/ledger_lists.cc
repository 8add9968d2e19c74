// Lists tasks by queue and state, and queues by name, one page at a time.
#include <algorithm>
#include <map>
#include <optional>

#include "center/core/commands/apply_queues.h"
#include "center/core/ledger.h"
#include "center/core/tables/tables.h"
#include "center/core/tasks/finished_rows.h"
#include "center/core/tasks/task_facts.h"
#include "center/core/tasks/task_keys.h"
#include "center/core/tasks/task_sieve.h"
#include "center/core/tasks/task_view.h"
#include "common/base/text/plain_text.h"

namespace baton::center {
namespace {

// A page ends early after this many steps, so that a query cannot stall the event loop.
constexpr std::uint64_t kStepsOfListMax = std::uint64_t{1} << 16;

// The cursor of a task list is the id of the next task to examine.
std::optional<TaskId> parse_cursor(std::string_view cursor) {
  if (cursor.empty()) return TaskId(ShardId(1), Offset(1));
  const auto value = parse_integer<std::uint64_t>(cursor);
  return value ? std::optional(TaskId(*value)) : std::nullopt;
}

// Fills the page, and returns its cursor.
std::string list_from(const Tables& tables, TaskSieve& sieve, TaskId from, std::size_t limit,
                      TaskPage& page) {
  for (const Shard& shard : tables.members.shards()) {
    if (shard.id < from.shard()) continue;
    Offset at = std::max(shard.id == from.shard() ? from.offset() : Offset(), Offset(1));
    while (at && at < shard.created_hi()) {
      if (sieve.steps() >= kStepsOfListMax) return to_string(TaskId(shard.id, at));
      if (!sieve.seek(shard, at, /*backwards=*/false)) continue;
      const TaskId task(shard.id, at);
      if (page.tasks.size() >= limit) return to_string(task);
      const TaskSieve::Fit fit = sieve.fit(task);
      if (fit == TaskSieve::Fit::kYes) page.tasks.push_back(task_view(tables, task));
      // Skip a uniform page in one step.
      at = fit == TaskSieve::Fit::kNoneAlike ? shard.tasks.same_until(at) : at.next();
    }
  }
  return "";
}

// If a level has more lanes than this, only those with the next turns are examined.
constexpr std::size_t kLanesLookedAtMax = 256;

// Within a lane the first task of each shard is its oldest.
void visit_oldest(const Tables& tables, const Queue& queue, const Ledger::VisitReady& visit) {
  if (queue.ready == 0) return;
  const auto look_at = [&](const Lane& lane) {
    for (const ReadyShard& ready : lane.shards) {
      if (ready.offsets.empty()) continue;
      const TaskId task(ready.shard, Offset(ready.offsets.front()));
      visit(task, age_of(tables, task));
    }
  };
  for (const Level& level : queue.levels) {
    look_at(level.plain);
    if (level.fair.size() <= kLanesLookedAtMax) {
      for (auto at = level.fair.begin(); !at.done(); ++at) look_at(at->second);
      continue;
    }
    for (const Shelf& shelf : level.shelves) {
      std::size_t left = kLanesLookedAtMax;
      for (auto at = shelf.turns.begin(); !at.done() && left > 0; ++at, --left)
        look_at(level.lane(at->second));
    }
  }
}

Millis oldest_ready(const Tables& tables, const Queue& queue) {
  Millis oldest(queue.ready == 0 ? 0 : 1);
  visit_oldest(tables, queue, [&](TaskId, Millis age) { oldest = std::max(oldest, age); });
  return oldest;
}

QueueView view_of(const Tables& tables, const Queue& queue) {
  QueueView view;
  view.name = queue.name;
  view.id = queue.id;
  view.ready = queue.ready;
  view.delayed = queue.delayed;
  view.retrying = queue.retrying;
  view.claimed = queue.claimed;
  view.dead = queue.dead;
  view.quarantined = queue.quarantined;
  view.done = queue.done;
  view.created = queue.created;
  view.waiting = queue.waiting;
  view.held = queue.held;
  view.blocked = queue.blocked + queue.pending;
  view.cancelled = queue.cancelled;
  view.bytes = queue.bytes;
  view.paused = queue.settings.paused;
  view.acked = queue.acked;
  view.suspended = queue.suspended;
  view.died = queue.died;
  view.oldest_ready = oldest_ready(tables, queue);
  view.key_window = Millis(tables.keys.effective_window_ms(queue.id, tables.counters.led_ms(),
                                                           key_limits(tables, queue.id)));
  view.key_window_ratio =
      std::chrono::duration<double>(view.key_window) / queue.settings.key_window;
  if (tables.counters.rules >= Rules::k8)
    std::tie(view.results_reach, view.results_limit) = results_reach(tables, queue);
  return view;
}

}  // namespace

void Ledger::visit_oldest_ready(QueueId queue, const VisitReady& visit) const {
  visit_oldest(*tables_, tables_->queues[queue], visit);
}

TaskPage Ledger::list_tasks(std::string_view queue, TaskState state, const TaskFilter& filter,
                            std::string_view cursor, std::size_t limit) const {
  const QueueId id = tables_->queues.find(queue);
  const std::optional<TaskId> from = parse_cursor(cursor);
  if (!id || !from || !from->shard() || limit == 0) return {};
  TaskSieve sieve(*tables_, id, state, filter);
  TaskPage page;
  page.next = list_from(*tables_, sieve, *from, limit, page);
  page.steps = sieve.steps();
  return page;
}

QueuePage Ledger::list_queues(std::string_view prefix, std::string_view cursor,
                              std::size_t limit) const {
  const QueueTable& queues = tables_->queues;
  QueuePage page;
  if (limit == 0) return page;
  const std::string from(cursor.empty() ? prefix : cursor);
  for (auto at = queues.by_name().lower_bound(from); !at.done() && at->first.starts_with(prefix);
       ++at) {
    const Queue& queue = queues[at->second];
    if (!queue.is_shown()) continue;
    if (page.queues.size() == limit) {
      page.next = queue.name;
      break;
    }
    page.queues.push_back(view_of(*tables_, queue));
  }
  return page;
}

SharedUse Ledger::shared_use() const {
  return {tables_->queues.by_name().size(), tables_->keys.size(), tables_->catalog.bytes(),
          tables_->signals.bytes(), tables_->workflows.message_bytes()};
}

std::size_t Ledger::count_queues() const {
  std::size_t count = 0;
  for (auto at = tables_->queues.by_name().begin(); !at.done(); ++at)
    count += tables_->queues[at->second].is_shown() ? 1 : 0;
  return count;
}

bool Ledger::has_working_consumer(QueueId queue) const {
  std::uint32_t left = tables_->lines.count(queue);
  for (std::uint32_t slot = 0; left > 0 && slot < tables_->lines.slots(); ++slot) {
    const Line& line = tables_->lines[slot];
    if (!line.id || line.queue != queue) continue;
    if (!tables_->sessions[line.session].claims.empty()) return true;
    --left;
  }
  return false;
}

bool Ledger::waits_for_rate(TaskId task) const {
  const TaskFacts facts = facts_of(*tables_, task);
  if (facts.state != TaskState::kReady) return false;
  if (facts.fair_key != kNoSlot && tables_->fair_keys[facts.fair_key].throttled) return true;
  const Queue& queue = tables_->queues[facts.queue];
  return queue.settings.max_rate_period > kRatePeriodMin && queue.is_at_rate();
}

bool Ledger::knows_queue_name(std::string_view name) const {
  return static_cast<bool>(tables_->queues.find(name));
}

bool Ledger::are_keys_used_up() const {
  const std::size_t excess = tables_->keys.excess();
  return rules() >= Rules::k7 && spare_keys(*tables_, excess).size() < excess;
}

CatalogVersion Ledger::catalog_version() const { return tables_->counters.catalog_version; }

const std::string* Ledger::catalog_value(const std::string& name) const {
  const CatalogTable::Stored* stored = tables_->catalog.by_name().find(name);
  return stored == nullptr ? nullptr : &stored->value;
}

PositionView Ledger::position_of(const std::string& item, std::string_view queue) const {
  const CatalogTable::Stored* stored = tables_->catalog.by_name().find(item);
  if (stored == nullptr) return {};
  const QueueId id = tables_->queues.find(queue);
  if (!id) return {stored->version, stored->position, stored->lost, 0, 0, stored->run_ends};
  const Queue& fed = tables_->queues[id];
  // Suspended tasks leave room, because they may be waiting for a later event.
  return {stored->version, stored->position, stored->lost,
          fed.unfinished() - fed.suspended - fed.sleeping, fed.blocked - fed.acked - fed.suspended};
}

TaskId Ledger::holder_of(std::string_view queue, const std::string& order_key) const {
  const std::uint32_t slot = tables_->order_keys.find(tables_->queues.find(queue), order_key);
  return slot == kNoSlot ? TaskId() : tables_->order_keys[slot].holder;
}

CatalogPage Ledger::list_catalog(const std::string& cursor, std::size_t bytes) const {
  CatalogPage page;
  auto at = tables_->catalog.by_name().lower_bound(cursor);
  for (std::size_t listed = 0; !at.done() && listed < bytes; ++at) {
    page.items.push_back({at->first, at->second.version, at->second.value, 0, at->second.shard});
    listed += sizeof(CatalogItem) + at->first.size() + at->second.value.size();
  }
  if (!at.done()) page.next = at->first;
  return page;
}

Result<QueueDetailView> Ledger::find_queue(std::string_view name) const {
  const Tables& tables = *tables_;
  const QueueId id = tables.queues.find(name);
  if (!id || !tables.queues[id].is_shown())
    return Status(ErrorCode::kNotFound, "no queue '" + std::string(name) + "'");
  const Queue& queue = tables.queues[id];
  QueueDetailView view;
  view.queue = view_of(tables, queue);
  view.settings = queue.settings;
  view.settings.paused_until = paused_until(tables, queue);
  view.keys = tables.keys.list(id).size + tables.keys.list(id).outlasting;
  view.order_keys = tables.order_keys.count(id);
  view.fair_keys = tables.fair_keys.count(id);
  view.finished_kept = queue.finished.size;
  view.finished_kept_bytes = queue.done_bytes;
  view.kept_for_parents = queue.kept_for_parents;
  view.ready_bytes = queue.ready_bytes;
  return view;
}

std::vector<TaskId> Ledger::find_surplus(std::string_view name, std::uint64_t tasks_max,
                                         std::uint64_t bytes_max) const {
  std::vector<TaskId> surplus;
  const QueueId id = tables_->queues.find(name);
  if (!id) return surplus;
  const Queue& queue = tables_->queues[id];
  std::uint64_t bytes = queue.ready_bytes;
  const auto wants_more = [&] {
    return surplus.size() < kBatchItemsMax &&
           (queue.ready - surplus.size() > tasks_max || bytes > bytes_max);
  };
  for (auto level = queue.levels.begin(); level != queue.levels.end() && wants_more(); ++level) {
    // Merges copies of the ready sets, which share their pages, by the rank of their first tasks.
    std::multimap<std::uint64_t, ReadyShard> heads;
    const auto add = [&](ReadyShard ready) {
      if (ready.offsets.empty()) return;
      const std::uint64_t rank = order_of(*tables_, {ready.shard, Offset(ready.offsets.front())});
      heads.emplace(rank, std::move(ready));
    };
    std::ranges::for_each(level->plain.shards, add);
    for (auto lane = level->fair.begin(); !lane.done() && heads.size() < kEntryTasksMax; ++lane)
      std::ranges::for_each(lane->second.shards, add);
    while (!heads.empty() && wants_more()) {
      ReadyShard oldest = std::move(heads.extract(heads.begin()).mapped());
      bytes -= payload_bytes(*tables_,
                             surplus.emplace_back(oldest.shard, Offset(oldest.offsets.front())));
      oldest.offsets.pop_front();
      add(std::move(oldest));
    }
  }
  return surplus;
}

RulePage Ledger::list_rules(std::string_view cursor, std::size_t limit) const {
  const QueueTable& queues = tables_->queues;
  RulePage page;
  for (auto at = queues.by_name().lower_bound(std::string(cursor)); !at.done(); ++at) {
    const QueueRule rule = rule_of(queues[at->second]);
    if (!rule.ordered && !rule.limits_tasks && rule.max_bytes == 0) continue;
    if (page.rules.size() == limit) {
      page.next = rule.queue;
      break;
    }
    page.rules.push_back(rule);
  }
  return page;
}

}  // namespace baton::center
