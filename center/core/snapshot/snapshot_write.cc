// LedgerSnapshot: encodes a copy of the tables, one page at a time.
#include <functional>
#include <optional>
#include <utility>

#include "center/core/snapshot/snapshot.h"
#include "center/core/snapshot/snapshot_completions.h"
#include "center/core/snapshot/snapshot_fields.h"
#include "common/base/hashes/crc32c.h"
#include "common/compat/formats.h"

namespace baton::center {
namespace {

// No item is added to a page of this size, so even the largest item keeps it within 64 KiB.
constexpr std::size_t kPageFullBytes = std::size_t{32} << 10;

// Writes the next item. Returns false if none is left.
using NextItem = std::function<bool(SnapshotWriter&)>;

struct Section {
  SnapshotSection id;
  NextItem next_item;
};

template <class Value>
void extend_runs(std::vector<EqualRun<Value>>& runs, Value value, std::uint32_t count = 1) {
  if (runs.empty() || runs.back().value != value) runs.push_back({0, value});
  runs.back().count += count;
}

std::vector<NumberRun> runs_of(const TaskPages::Column& column) {
  if (!column) return {{TaskPages::kPageTasks, 0}};
  std::vector<NumberRun> runs;
  for (const auto& numbers : *column) {
    const std::uint32_t count = numbers.is_uniform() ? TaskPages::kRunTasks : 1;
    for (std::size_t at = 0; at < TaskPages::kRunTasks; at += count)
      extend_runs(runs, numbers[at], count);
  }
  return runs;
}

}  // namespace

class LedgerSnapshot::Pages {
 public:
  explicit Pages(const Tables& tables) : t_(tables) {
    add_members();
    add_tasks();
    add_completions();
    add_sessions();
    add_agents();
    add_producers();
    add_wishes();
    add_families();
    add_titles();
    add_jobs();
    add_map(SnapshotSection::kCatalog, t_.catalog.by_name());
    add_each(SnapshotSection::kTopics, t_.topics, [](SnapshotWriter& ar, const auto& topic) {
      ar.write(topic.second, /*end=*/Offset());
    });
    add(SnapshotSection::kEnd, 1,
        [this](SnapshotWriter& ar, std::uint32_t) { return ar(pages_), true; });
  }

  std::optional<std::string> next_page() {
    while (at_ < sections_.size()) {
      std::string items;
      SnapshotWriter ar(items, t_.counters.rules);
      std::uint32_t count = 0;
      while (items.size() < kPageFullBytes && sections_[at_].next_item(ar)) ++count;
      if (count > 0) return page_of(sections_[at_].id, count, items);
      ++at_;
    }
    return std::nullopt;
  }

 private:
  // Iterates over the indexes [0, count). `write(ar, i)` returns false for an unused index.
  template <class Write>
  void add(SnapshotSection id, std::size_t count, const Write& write) {
    auto next = [count, write, i = std::uint32_t{0}](SnapshotWriter& ar) mutable {
      while (i < count) {
        if (write(ar, i++)) return true;
      }
      return false;
    };
    sections_.push_back({id, next});
  }

  // Adds one item per element of a PagedMap or a standard container, which must be part of `t_`.
  template <class Elements, class Write>
  void add_each(SnapshotSection id, const Elements& elements, Write write) {
    auto next = [write, at = elements.begin(), left = elements.size()](SnapshotWriter& ar) mutable {
      if (left == 0) return false;
      --left;
      write(ar, *at);
      ++at;
      return true;
    };
    sections_.push_back({id, next});
  }

  template <class Map>
  void add_map(SnapshotSection id, const Map& map) {
    add_each(id, map,
             [](SnapshotWriter& ar, const auto& item) { ar.write(item.first, item.second); });
  }

  // Adds one item per row that is in use.
  template <class Table>
  void add_slots(SnapshotSection id, const Table& table) {
    add(id, table.slots(), [&table](SnapshotWriter& ar, std::uint32_t slot) {
      if (table[slot].in_use()) ar.write(slot, table[slot]);
      return table[slot].in_use();
    });
  }

  void add_members() {
    add(SnapshotSection::kCounters, 1, [this](SnapshotWriter& ar, std::uint32_t) {
      ar.write(t_.counters);
      ar.write(Loose{t_.lines.last_turn(), t_.members.last_incarnation(), t_.finished.all(),
                     t_.fair_keys.last_serial()});
      return true;
    });
    add_each(SnapshotSection::kManagers, t_.members.managers(),
             [](SnapshotWriter& ar, const Manager& manager) { ar.write(manager); });
    add_each(SnapshotSection::kShards, t_.members.shards(),
             [](SnapshotWriter& ar, const Shard& shard) { ar.write(shard, shard.created_hi()); });
    add_pages(SnapshotSection::kTaskPages, write_task_page);
  }

  // Adds at most one item per task page. `write` returns false if it skips the page.
  template <class Write>
  void add_pages(SnapshotSection id, Write write) {
    auto next = [this, write, at = std::size_t{0},
                 page = std::size_t{0}](SnapshotWriter& ar) mutable {
      for (; at < t_.members.shards().size(); ++at, page = 0) {
        const Shard& shard = t_.members.shards()[at];
        while (page < shard.tasks.pages().size()) {
          const TaskPages::NumberedPage& one = shard.tasks.pages()[page++];
          if (write(ar, shard.id, one.number, *one.page)) return true;
        }
      }
      return false;
    };
    sections_.push_back({id, next});
  }

  void add_titles() {
    add(SnapshotSection::kTitles, t_.titles.last(), [this](SnapshotWriter& ar, std::uint32_t i) {
      if (t_.titles.exists(i + 1)) ar.write(t_.titles.item(i + 1));
      return t_.titles.exists(i + 1);
    });
    add_pages(SnapshotSection::kTitleRuns, write_title_runs);
    // They refer to titles.
    for (const Shard& shard : t_.members.shards()) {
      add_each(SnapshotSection::kSingleTasks, shard.tasks.singles(),
               [id = shard.id](SnapshotWriter& ar, const auto& single) {
                 ar.write(TaskId(id, single.first), single.second);
               });
    }
  }

  static bool write_title_runs(SnapshotWriter& ar, ShardId shard, std::uint64_t number,
                               const TaskPages::Page& page) {
    if (page.titles) ar.write(TitleRunsItem{shard, number, runs_of(page.titles)});
    return static_cast<bool>(page.titles);
  }

  static bool write_task_page(SnapshotWriter& ar, ShardId shard, std::uint64_t number,
                              const TaskPages::Page& page) {
    TaskPageItem item;
    item.shard = shard;
    item.number = number;
    item.has_values = static_cast<bool>(page.values);
    if (item.has_values) {
      for (const TaskValue value : *page.values) extend_runs(item.values, value);
    }
    item.extras = runs_of(page.extras);
    if (page.keys) item.keys = runs_of(page.keys);
    item.bytes = runs_of(page.bytes);
    for (std::size_t run = 0; run < TaskPages::kRuns; ++run) {
      if (page.steps[run]) item.steps[run] = *page.steps[run];
    }
    ar.write(item, page);
    return true;
  }

  void add_tasks() {
    add(SnapshotSection::kQueues, t_.queues.size(), [this](SnapshotWriter& ar, std::uint32_t i) {
      const QueueId id(i + 1);
      Queue queue = t_.queues[id];
      queue.id = id;
      queue.name = t_.queues.name(id);
      ar.write(queue);
      return true;
    });
    add_slots(SnapshotSection::kRows, t_.rows);
    add_map(SnapshotSection::kReasons, t_.reasons);
  }

  void add_completions() {
    if (t_.counters.rules >= Rules::k5) {
      return add(SnapshotSection::kCompletionRuns, t_.completions.slots() / CompletionRing::kBlock,
                 [this](SnapshotWriter& ar, std::uint32_t i) {
                   return write_completion_runs(ar, t_.completions, i);
                 });
    }
    add(SnapshotSection::kCompletions, t_.completions.slots(),
        [this](SnapshotWriter& ar, std::uint32_t i) {
          CompletionRing::Item item = t_.completions.item(i);
          if (item.token) ar.write(item);
          return static_cast<bool>(item.token);
        });
  }

  void add_sessions() {
    add(SnapshotSection::kSessions, t_.sessions.slots(),
        [this](SnapshotWriter& ar, std::uint32_t slot) {
          if (!t_.sessions.used(slot)) return false;
          const Session& session = t_.sessions[slot];
          SessionItem item{
              slot, t_.sessions.idle().deadline(slot), session.outcomes.answered_through(), {}};
          item.outcomes.assign(session.outcomes.begin(), session.outcomes.end());
          ar.write(item, session);
          return true;
        });
    add_slots(SnapshotSection::kLines, t_.lines);
    add_map(SnapshotSection::kBars, t_.bars.all());
  }

  void add_agents() {
    add_each(SnapshotSection::kAgents, t_.agents.by_name(),
             [this](SnapshotWriter& ar, const auto& named) { ar.write(t_.agents[named.second]); });
    add_map(SnapshotSection::kMigrations, t_.migrations);
  }

  void add_producers() {
    add_each(SnapshotSection::kProducers, t_.producers.all(),
             [](SnapshotWriter& ar, const auto& item) { ar.write(*item.second); });
    sections_.push_back(
        {SnapshotSection::kMovedNumbers,
         [at = t_.producers.all().begin(), i = std::size_t{0}](SnapshotWriter& ar) mutable {
           for (; !at.done(); ++at, i = 0) {
             if (i == at->second->moved.size()) continue;
             ar.write(at->first, at->second->moved[i++]);
             return true;
           }
           return false;
         }});
  }

  // Adds task options, ordering keys, fairness keys and idempotency keys.
  void add_wishes() {
    add_slots(SnapshotSection::kTaskOptions, t_.task_options);
    sections_.push_back(
        {SnapshotSection::kOrderKeys,
         [this, slot = std::uint32_t{0}, from = TaskSeries::Place{0}](SnapshotWriter& ar) mutable {
           return write_order_key(ar, slot, from);
         }});
    add(SnapshotSection::kFairKeys, t_.fair_keys.slots(),
        [this](SnapshotWriter& ar, std::uint32_t slot) { return write_fair_key(ar, slot); });
    auto write_key = [this, queue = 0U, slot = kNoSlot,
                      rest = t_.keys.outlasting().begin()](SnapshotWriter& ar) mutable {
      while (slot == kNoSlot && queue < t_.keys.queues())
        slot = t_.keys.list(QueueId(queue++)).first;
      if (slot == kNoSlot && rest.done()) return false;
      KeyTable::Item item = t_.keys.item(slot == kNoSlot ? rest->second : slot);
      if (item.outlasts) ++rest;
      if (!item.outlasts) slot = t_.keys.next_slot(slot);
      ar.write(item);
      return true;
    };
    sections_.push_back({SnapshotSection::kKeys, write_key});
  }

  // Writes an ordering key with the next part of its series.
  bool write_order_key(SnapshotWriter& ar, std::uint32_t& slot, TaskSeries::Place& from) const {
    constexpr std::size_t kPart = 1024;
    while (slot < t_.order_keys.slots() && !t_.order_keys.in_use(slot)) ++slot;
    if (slot >= t_.order_keys.slots()) return false;
    const OrderKey& key = t_.order_keys[slot];
    const TaskSeries::Place end = key.series().next_place();
    OrderItem item{slot, key, end, {}};
    if (from == 0) from = key.series().empty() ? end : key.series().first_place();
    key.series().for_each_from(from, [&](TaskId task, TaskSeries::Place at) {
      item.series.emplace_back(task, at);
      from = at + 1;
      return item.series.size() < kPart;
    });
    ar.write(item);
    if (from != end && item.series.size() == kPart) return true;
    ++slot;
    from = 0;
    return true;
  }

  bool write_fair_key(SnapshotWriter& ar, std::uint32_t slot) const {
    if (!t_.fair_keys.in_use(slot)) return false;
    const FairKey& key = t_.fair_keys[slot];
    std::vector<LaneItem> lanes;
    for (const Level& level : t_.queues[key.queue].levels) {
      const Lane* lane = level.fair.find(slot);
      if (lane != nullptr)
        lanes.push_back({level.priority, lane->overtaken, lane->pass, lane->in_turn});
    }
    ar.write(slot, key, lanes);
    return true;
  }

  void add_families() {
    add_map(SnapshotSection::kFamilies, t_.families.families);
    add_map(SnapshotSection::kPendingChildren, t_.families.pending);
    add_map(SnapshotSection::kDependents, t_.families.dependents);
    add_map(SnapshotSection::kCheckpoints, t_.checkpoints);
    add_map(SnapshotSection::kSaveNumbers, t_.save_numbers);
    add_map(SnapshotSection::kSuspensions, t_.suspensions);
    add_map(SnapshotSection::kSignals, t_.signals.all());
    add_map(SnapshotSection::kKeptChildren, t_.families.kept);
    add_map(SnapshotSection::kSparedDead, t_.families.spared);
    add_map(SnapshotSection::kToReconsider, t_.families.to_reconsider);
    add_map(SnapshotSection::kDeathNotices, t_.death_notices);
    add_map(SnapshotSection::kWorkflows, t_.workflows.rows);
    add_map(SnapshotSection::kMessages, t_.workflows.all_messages());
    add_map(SnapshotSection::kMessageIds, t_.workflows.id_ends());
    add_map(SnapshotSection::kCancelRequests, t_.workflows.to_cancel);
    add_map(SnapshotSection::kRates, t_.rates.meters);
    add_map(SnapshotSection::kProgress, t_.progress);
    add_map(SnapshotSection::kOrigins, t_.origins);
    add_map(SnapshotSection::kLogs, t_.logs.all());
    add_map(SnapshotSection::kLent, t_.lent.all());
  }

  // A purge has one end offset per shard. Split them over several items so that each fits a page.
  static void add_purge(std::vector<JobItem>& jobs, QueueId queue, const JobTable::Purge& purge) {
    constexpr std::size_t kNumbersMax = 1'024;
    const auto begin = [&] {
      jobs.push_back({JobKind::kPurge, queue.value(), purge.next.value(), {}, purge.user});
    };
    begin();
    for (const auto& [shard, end] : purge.ends) {
      if (jobs.back().others.size() >= kNumbersMax) begin();
      jobs.back().others.push_back(shard.value());
      jobs.back().others.push_back(end.value());
    }
    for (const TaskId task : purge.spared)
      jobs.push_back({JobKind::kSpared, queue.value(), task.value()});
  }

  void add_jobs() {
    std::vector<JobItem> jobs;
    jobs.reserve(t_.jobs.match_queues.size());
    for (const QueueId id : t_.jobs.match_queues)
      jobs.push_back({JobKind::kMatchQueue, id.value()});
    for (const auto& [id, at] : t_.jobs.offer_shards)
      jobs.push_back({JobKind::kOfferShard, id.value(), at.value()});
    for (const auto& [id, at] : t_.jobs.seal_shards)
      jobs.push_back({JobKind::kSealShard, id.value(), at.value()});
    for (const auto& [id, purge] : t_.jobs.purges) add_purge(jobs, id, purge);
    for (const auto& [task, ending, parent, next] : t_.jobs.tellings) {
      jobs.push_back({JobKind::kTelling,
                      static_cast<std::uint32_t>(ending),
                      next.value(),
                      {task.value(), parent.value()}});
    }
    for (const auto& [parent, token, acked, next] : t_.jobs.births) {
      jobs.push_back(
          {JobKind::kBirth, acked ? 1U : 0U, next.value(), {parent.value(), token.value()}});
    }
    for (const auto& [parent, token, next] : t_.jobs.releases)
      jobs.push_back({JobKind::kRelease, 0, next.value(), {parent.value(), token.value()}});
    for (const std::uint32_t slot : t_.jobs.free_keys) jobs.push_back({JobKind::kFreeKey, slot});
    for (const auto& [queue, name] : t_.jobs.dead_keys)
      jobs.push_back({JobKind::kDeadKeys, queue.value(), 0, {}, name});
    for (const auto& [slot, place] : t_.jobs.sweep_series)
      jobs.push_back({JobKind::kSweep, slot, place});
    for (const auto& [queue, name] : t_.jobs.fair_limits)
      jobs.push_back({JobKind::kFairLimit, queue.value(), 0, {}, name});
    for (const QueueId queue : t_.jobs.surplus_queues)
      jobs.push_back({JobKind::kSurplus, queue.value()});
    for (const auto& [since, task] : t_.jobs.suspects)
      jobs.push_back({JobKind::kSuspect, 0, task.value(), {since.value()}});
    if (const auto& [began, at, visits] = t_.jobs.search; !t_.jobs.suspects.empty())
      jobs.push_back({JobKind::kSearch, at.keeps_key ? 1U : 0U, at.task.value(), {began.value()}});
    add_map(SnapshotSection::kVisits, t_.jobs.search.visits);
    add(SnapshotSection::kJobs, jobs.size(), [jobs](SnapshotWriter& ar, std::uint32_t i) {
      ar.write(jobs[i]);
      return true;
    });
  }

  std::string page_of(SnapshotSection section, std::uint32_t count, std::string_view items) {
    std::string page;
    ByteWriter out(page);
    out.u32(kSnapshotMagic);
    out.u16(formats_of(t_.counters.rules).snapshot);
    out.u16(static_cast<std::uint16_t>(section));
    out.u32(pages_++);
    out.u32(count);
    out.u32(static_cast<std::uint32_t>(items.size()));
    out.bytes(items);
    out.u32(crc32c(page));
    return page;
  }

  const Tables t_;
  std::vector<Section> sections_;
  std::size_t at_ = 0;
  std::uint32_t pages_ = 0;
};

LedgerSnapshot::LedgerSnapshot(const Tables& tables) : pages_(std::make_unique<Pages>(tables)) {}
LedgerSnapshot::~LedgerSnapshot() = default;

std::optional<std::string> LedgerSnapshot::next_page() { return pages_->next_page(); }

}  // namespace baton::center
