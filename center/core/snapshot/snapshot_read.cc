// read_snapshot(): checks the pages of a snapshot and decodes their items.
#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "center/core/snapshot/snapshot.h"
#include "center/core/snapshot/snapshot_completions.h"
#include "center/core/snapshot/snapshot_fields.h"
#include "center/core/snapshot/snapshot_link.h"
#include "center/core/tasks/task_logs.h"
#include "common/base/agent_rules.h"
#include "common/base/generations.h"
#include "common/base/hashes/crc32c.h"
#include "common/compat/formats.h"

namespace baton::center {
namespace {

constexpr std::size_t kHeaderBytes = 20;

Status damaged(std::size_t page, std::string_view what) {
  return {ErrorCode::kDataLoss, "snapshot page " + std::to_string(page) + ": " + std::string(what)};
}

struct PageHeader {
  SnapshotSection section{};
  Rules rules{};
  std::uint32_t items = 0;
  std::string_view bytes;
};

Result<PageHeader> open_page(std::string_view page, std::size_t number) {
  if (page.size() < kHeaderBytes + 4) return damaged(number, "too short");
  ByteReader in(page);
  if (in.u32() != kSnapshotMagic) return damaged(number, "not a snapshot page");
  PageHeader header;
  const std::uint16_t version = in.u16();
  header.section = static_cast<SnapshotSection>(in.u16());
  const std::uint32_t stored_number = in.u32();
  header.items = in.u32();
  header.bytes = in.bytes(in.u32());
  const std::string_view covered = page.substr(0, in.position());
  if (in.u32() != crc32c(covered) || !in.at_end()) return damaged(number, "checksum");
  if (stored_number != number) return damaged(number, "is page " + std::to_string(stored_number));
  const std::optional<Rules> rules = level_of_format(&Formats::snapshot, version);
  if (!rules) return unknown_format("the ledger's snapshot", &Formats::snapshot, version);
  header.rules = *rules;
  return header;
}

class SnapshotLoader {
 public:
  // Reads one item. The item is damaged if this returns false or the reader has failed.
  bool read(SnapshotSection section, SnapshotReader& ar) {
    switch (section) {
      case SnapshotSection::kCounters:
        return ar(t_.counters, items_.loose), true;
      case SnapshotSection::kManagers:
        return read_manager(ar);
      case SnapshotSection::kShards:
        return read_shard(ar);
      case SnapshotSection::kTaskPages:
        return read_task_page(ar);
      case SnapshotSection::kSingleTasks:
        return read_single_task(ar);
      case SnapshotSection::kQueues:
        return read_queue(ar);
      case SnapshotSection::kRows:
        return read_row(ar);
      case SnapshotSection::kSessions:
        return read_session(ar);
      case SnapshotSection::kLines:
        return read_line(ar);
      case SnapshotSection::kProducers:
        return read_producer(ar);
      case SnapshotSection::kMovedNumbers:
        return read_moved(ar);
      case SnapshotSection::kCompletions:
        return read_completion(ar);
      case SnapshotSection::kCompletionRuns:
        return read_completion_runs(ar, t_.completions);
      case SnapshotSection::kBars:
        return read_bar(ar);
      case SnapshotSection::kJobs:
        return read_job(ar);
      case SnapshotSection::kReasons:
        return read_reason(ar);
      case SnapshotSection::kTaskOptions:
        return read_options(ar);
      case SnapshotSection::kOrderKeys:
        return read_order_key(ar);
      case SnapshotSection::kFairKeys:
        return read_fair_key(ar);
      case SnapshotSection::kKeys:
        return read_key(ar);
      case SnapshotSection::kFamilies:
        return read_into(ar, t_.families.families);
      case SnapshotSection::kPendingChildren:
        return read_into(ar, t_.families.pending);
      case SnapshotSection::kDependents:
        return read_dependent(ar);
      case SnapshotSection::kLent:
        return read_lent(ar);
      case SnapshotSection::kCheckpoints:
        return read_into(ar, t_.checkpoints);
      case SnapshotSection::kProgress:
        return read_into(ar, t_.progress);
      case SnapshotSection::kTitles:
        return read_title(ar);
      case SnapshotSection::kTitleRuns:
        return read_title_runs(ar);
      case SnapshotSection::kOrigins:
        return read_into(ar, t_.origins);
      case SnapshotSection::kAgents:
        return read_agent(ar);
      case SnapshotSection::kMigrations:
        return read_migration(ar);
      case SnapshotSection::kLogs:
        return read_log(ar);
      case SnapshotSection::kCatalog:
        return read_catalog_item(ar);
      case SnapshotSection::kTopics:
        return read_topic(ar);
      case SnapshotSection::kSaveNumbers:
        return read_into(ar, t_.save_numbers);
      case SnapshotSection::kSuspensions:
        return read_into(ar, t_.suspensions);
      case SnapshotSection::kSignals:
        return read_signal(ar);
      case SnapshotSection::kKeptChildren:
        return read_into(ar, t_.families.kept);
      case SnapshotSection::kRates:
        return read_meter(ar);
      case SnapshotSection::kVisits:
        return read_into(ar, t_.jobs.search.visits);
      case SnapshotSection::kSparedDead:
        return read_into(ar, t_.families.spared);
      case SnapshotSection::kToReconsider:
        return read_into(ar, t_.families.to_reconsider);
      case SnapshotSection::kDeathNotices:
        return read_into(ar, t_.death_notices);
      case SnapshotSection::kWorkflows:
        return read_into(ar, t_.workflows.rows);
      case SnapshotSection::kMessages:
        return read_message(ar);
      case SnapshotSection::kMessageIds:
        return read_message_id(ar);
      case SnapshotSection::kCancelRequests:
        return read_into(ar, t_.workflows.to_cancel);
      case SnapshotSection::kEnd:
        return ar(pages_said_), true;
    }
    return false;
  }
  // The rules of the counters, which are on the first page.
  [[nodiscard]] Rules rules() const { return t_.counters.rules; }
  Result<Tables> finish(std::size_t pages_before_end) {
    if (pages_said_ != pages_before_end) return inconsistent_snapshot("pages are missing");
    return link_snapshot(std::move(items_));
  }

 private:
  bool read_manager(SnapshotReader& ar) {
    auto [manager] = ar.read<Manager>();
    t_.members.add_manager(std::move(manager));
    return true;
  }

  bool read_shard(SnapshotReader& ar) {
    auto [shard, end] = ar.read<Shard, Offset>();
    const bool sound = ar.ok() && shard.id > t_.members.last_shard() &&
                       shard.id.value() <= kShardIdMax && end && end.value() <= kOffsetMax &&
                       std::max(shard.manager, shard.group.leader) < t_.members.managers().size();
    if (!sound) return false;
    shard.tasks.restore_end(end);
    t_.members.restore_shard(std::move(shard));
    return true;
  }

  bool read_task_page(SnapshotReader& ar) {
    auto [item, page] = ar.read<TaskPageItem, TaskPages::Page>();
    Shard* shard = t_.members.find_shard(item.shard);
    return ar.ok() && shard != nullptr && (!item.has_values || fill_values(item, page)) &&
           fill_column(item.extras, page.extras) && fill_column(item.keys, page.keys) &&
           fill_column(item.bytes, page.bytes) && fill_steps(item, page) &&
           shard->tasks.restore_page(item.number, std::move(page));
  }

  bool read_single_task(SnapshotReader& ar) {
    auto [task, single] = ar.read<TaskId, TaskPages::Single>();
    Shard* shard = t_.members.find_shard(task.shard());
    return ar.ok() && ar.since(Rules::k8) && shard != nullptr && use_title(single.title) &&
           shard->tasks.restore_single(task.offset(), single);
  }

  bool use_title(std::uint32_t title) {
    if (title != TitleTable::kNone && !t_.titles.exists(title)) return false;
    t_.titles.use(title, 1);
    return true;
  }

  static bool fill_values(const TaskPageItem& item, TaskPages::Page& page) {
    TaskPages::Values values{};
    std::size_t at = 0;
    for (const ValueRun& run : item.values) {
      if (run.count > values.size() - at) return false;
      std::fill_n(values.begin() + static_cast<std::ptrdiff_t>(at), run.count, run.value);
      at += run.count;
    }
    page.values = Cow<TaskPages::Values>(values);
    return at == values.size();
  }

  static bool fill_column(const std::vector<NumberRun>& runs, TaskPages::Column& column) {
    TaskPages::Runs numbers;
    std::uint64_t at = 0;
    for (const NumberRun& run : runs) {
      if (run.count > TaskPages::kPageTasks - at) return false;
      for (const std::uint64_t end = at + run.count; at < end;) {
        const std::uint64_t in_run = at % TaskPages::kRunTasks;
        const std::uint64_t count = std::min(end - at, TaskPages::kRunTasks - in_run);
        // The first number of a run is the base of the others.
        numbers[at / TaskPages::kRunTasks].fill(in_run, in_run == 0 ? TaskPages::kRunTasks : count,
                                                run.value);
        at += count;
      }
    }
    if (runs.size() > 1 || numbers[0][0] != 0) column = TaskPages::Column(numbers);
    return runs.empty() || at == TaskPages::kPageTasks;
  }

  static bool fill_steps(const TaskPageItem& item, TaskPages::Page& page) {
    const auto place = [](std::uint64_t step) { return step % TaskPages::kRunTasks; };
    for (std::size_t run = 0; run < TaskPages::kRuns; ++run) {
      const TaskPages::Steps& steps = item.steps[run];
      if (!std::ranges::is_sorted(steps, {}, place)) return false;
      if (!steps.empty()) page.steps[run] = Cow<TaskPages::Steps>(steps);
    }
    return true;
  }

  bool read_title(SnapshotReader& ar) {
    auto [title] = ar.read<TitleTable::Item>();
    return ar.ok() && t_.titles.restore(title);
  }

  bool read_title_runs(SnapshotReader& ar) {
    auto [item] = ar.read<TitleRunsItem>();
    Shard* shard = t_.members.find_shard(item.shard);
    TaskPages::Column column(TaskPages::Runs{});
    if (!ar.ok() || shard == nullptr || !fill_column(item.titles, column)) return false;
    TaskPages& tasks = shard->tasks;
    if (!tasks.restore_titles(item.page, std::move(column))) return false;
    for (std::uint64_t at = tasks.known_first(item.page); at < tasks.known_last(item.page); ++at) {
      if (!use_title(tasks.title(Offset(at)))) return false;
    }
    return true;
  }

  bool read_queue(SnapshotReader& ar) {
    auto [queue] = ar.read<Queue>();
    const bool is_new = queue.stay != QueueStay::kHere || !t_.queues.find(queue.name);
    if (!ar.ok() || queue.id.value() != t_.queues.size() + 1 || !is_new ||
        queue.stay > QueueStay::kGone || !validate_queue_settings(queue.settings).ok())
      return false;
    if (queue.stay == QueueStay::kLeaving) t_.jobs.leaving_queues.insert(queue.id);
    items_.said.push_back({std::exchange(queue.ready, 0),
                           std::exchange(queue.delayed, 0),
                           std::exchange(queue.blocked, 0),
                           std::exchange(queue.pending, 0),
                           {}});
    for (Level& level : queue.levels) {
      items_.said.back().plain.push_back({level.priority, level.plain.overtaken, level.plain.pass,
                                          std::exchange(level.plain.in_turn, false)});
    }
    t_.queues.restore(std::move(queue));
    return true;
  }

  bool read_row(SnapshotReader& ar) {
    auto [slot, row] = ar.read<std::uint32_t, TaskRow>();
    if (!ar.ok() || slot > TaskValue::kRowMax || !row.task || !t_.queues.exists(row.queue))
      return false;
    t_.rows.restore(slot, row);
    return true;
  }

  bool read_options(SnapshotReader& ar) {
    auto [slot, row] = ar.read<std::uint32_t, OptionsRow>();
    if (!ar.ok() || slot > TaskValue::kRowMax || !row.task) return false;
    t_.task_options.restore(slot, row);
    return true;
  }

  bool read_order_key(SnapshotReader& ar) {
    auto [item] = ar.read<OrderItem>();
    OrderKey& key = item.key;
    if (!ar.ok() || item.slot > TaskValue::kRowMax || !t_.queues.exists(key.queue)) return false;
    if (!t_.order_keys.in_use(item.slot)) {
      if (t_.order_keys.find(key.queue, key.name) != kNoSlot) return false;
      t_.order_keys.restore(item.slot, std::move(key));
    }
    if (item.series.empty() && item.next == TaskSeries().next_place()) return true;
    TaskSeries& series = t_.order_keys.edit(item.slot).edit_series();
    for (const auto& [task, place] : item.series) series.restore(task, place);
    series.restore_next(item.next);
    return true;
  }

  bool read_fair_key(SnapshotReader& ar) {
    auto [slot, key, lanes] = ar.read<std::uint32_t, FairKey, std::vector<LaneItem>>();
    const bool sound = ar.ok() && slot <= TaskValue::kRowMax && t_.queues.exists(key.queue) &&
                       key.weight >= 1 && !t_.fair_keys.in_use(slot) &&
                       t_.fair_keys.find(key.queue, key.name) == kNoSlot;
    if (!sound) return false;
    t_.fair_keys.restore(slot, std::move(key));
    items_.lanes[slot] = std::move(lanes);
    return true;
  }

  bool read_key(SnapshotReader& ar) {
    auto [item] = ar.read<KeyTable::Item>();
    const bool fits = ar.since(Rules::k7) || t_.keys.excess() == 0;
    if (!ar.ok() || !t_.queues.exists(item.queue) || !fits) return false;
    t_.keys.append(item);
    return true;
  }

  template <class Key, class Value>
  static bool read_into(SnapshotReader& ar, PagedMap<Key, Value>& map) {
    auto [key, value] = ar.read<Key, Value>();
    if (!ar.ok() || map.find(key) != nullptr) return false;
    map.insert(key, std::move(value));
    return true;
  }

  bool read_reason(SnapshotReader& ar) {
    auto [task, reason] = ar.read<TaskId, Reason>();
    if (!ar.ok() || t_.reasons.find(task) != nullptr) return false;
    t_.reason_bytes += reason.bytes();
    t_.reasons.insert(task, std::move(reason));
    return true;
  }

  bool read_signal(SnapshotReader& ar) {
    auto [key, value] = ar.read<SignalTable::Key, std::string>();
    if (!ar.ok() || t_.signals.has(key.first, key.second)) return false;
    t_.signals.add(key.first, {key.second, value});
    return true;
  }

  bool read_message(SnapshotReader& ar) {
    auto [key, message] = ar.read<WorkflowTable::MessageKey, Arrival>();
    if (!ar.ok() || key.second != message.number ||
        t_.workflows.all_messages().find(key) != nullptr)
      return false;
    t_.workflows.add_message(key.first, std::move(message));
    return true;
  }

  bool read_message_id(SnapshotReader& ar) {
    const auto [until_ms, id] = ar.read<std::int64_t, WorkflowTable::MessageId>();
    if (!ar.ok() || t_.workflows.knows(id)) return false;
    t_.workflows.remember(id, until_ms);
    return true;
  }

  bool read_meter(SnapshotReader& ar) {
    auto [key, meter] = ar.read<RateTable::Key, RateTable::Meter>();
    if (!ar.ok() || !t_.queues.exists(key.first) || t_.rates.meters.find(key) != nullptr)
      return false;
    t_.rates.put(key, meter);
    return true;
  }

  bool read_log(SnapshotReader& ar) {
    auto [task, log] = ar.read<TaskId, TaskLog>();
    if (!ar.ok() || !t_.members.knows(task)) return false;
    if (log.attempts.empty() || log.attempts.size() > kLogAttemptsMax) return false;
    if (t_.logs.find(task) != nullptr) return false;
    t_.logs.put(task, std::move(log));
    return true;
  }

  bool read_catalog_item(SnapshotReader& ar) {
    auto [name, stored] = ar.read<std::string, CatalogTable::Stored>();
    const bool sound = stored.version != 0 && stored.value.size() <= kCatalogValueBytesMax &&
                       name.size() <= kCatalogNameBytesMax && t_.catalog.bytes_of(name) == 0;
    t_.catalog.put(name, std::move(stored));
    return sound;
  }

  bool read_topic(SnapshotReader& ar) {
    auto [shard, no_tasks] = ar.read<Shard, Offset>();
    const ShardId id = shard.id;
    return is_topic_shard(id) && id.value() <= kShardIdMax && t_.topics.size() < kTopicsMax &&
           std::max(shard.manager, shard.group.leader) < t_.members.managers().size() &&
           t_.topics.emplace(id, std::move(shard)).second;
  }

  bool read_dependent(SnapshotReader& ar) {
    auto [link, told] = ar.read<std::pair<TaskId, TaskId>, FamilyTable::Told>();
    if (!ar.ok() || t_.families.dependents.find(link) != nullptr) return false;
    t_.families.depend(link.second, link.first);
    t_.families.dependents.edit(link)->failed = told.failed;
    return true;
  }

  bool read_lent(SnapshotReader& ar) {
    auto [key, lent] = ar.read<LentTable::Key, LentTable::Lent>();
    const auto [queue, manager] = key;
    if (!ar.ok() || !t_.queues.exists(queue) || manager >= t_.members.managers().size())
      return false;
    t_.lent.set(queue, manager, lent);
    return true;
  }

  bool read_session(SnapshotReader& ar) {
    auto [item, session] = ar.read<SessionItem, Session>();
    const bool sound = ar.ok() && item.slot < SessionTable::kSessionsMax &&
                       session.manager < t_.members.managers().size() &&
                       t_.sessions.find(session.id) == kNoSlot;
    if (!sound) return false;
    session.outcomes.answered(item.answered_through);
    for (const auto& outcome : item.outcomes) {
      if (!is_final(outcome.verdict) || outcome.seq <= item.answered_through) return false;
      session.outcomes.add(outcome.seq, outcome.verdict);
    }
    t_.sessions.idle().set(item.slot, item.idle_at_ms, session.serial);
    t_.sessions.restore(item.slot, std::move(session));
    return true;
  }

  bool read_line(SnapshotReader& ar) {
    auto [slot, line] = ar.read<std::uint32_t, Line>();
    if (!ar.ok() || slot >= SessionTable::kSessionsMax * kSessionLinesMax || !line.id) return false;
    if (!t_.queues.exists(line.queue) || !t_.sessions.used(line.session)) return false;
    t_.lines.restore(slot, line);
    return true;
  }

  bool read_agent(SnapshotReader& ar) {
    auto [agent] = ar.read<Agent>();
    const bool has_session = t_.sessions.used(agent.session) &&
                             t_.sessions[agent.session].of_agent &&
                             t_.sessions[agent.session].agent == kNoSlot;
    const bool sound = ar.ok() && agent.in_use() && t_.agents.find(agent.name) == kNoSlot &&
                       validate_agent_profile(agent.profile).ok() && has_session;
    if (!sound) return false;
    const std::uint32_t slot = t_.agents.add(std::move(agent));
    t_.sessions.edit(t_.agents[slot].session).agent = slot;
    return true;
  }

  bool read_migration(SnapshotReader& ar) {
    auto [task, migration] = ar.read<TaskId, Migration>();
    if (!ar.ok() || t_.migrations.find(task) != nullptr) return false;
    if (migration.reserved_until_ms != 0) {
      const std::uint32_t target = t_.agents.find(migration.target);
      if (target == kNoSlot) return false;
      ++t_.agents.edit(target).reserved;
      t_.reservation_ends.insert({migration.reserved_until_ms, task}, {});
    }
    t_.migrations.insert(task, std::move(migration));
    return true;
  }

  bool read_producer(SnapshotReader& ar) {
    auto [producer] = ar.read<Producer>();
    if (!items_.producers.empty() && !(items_.producers.back().id < producer.id)) return false;
    items_.producers.push_back(std::move(producer));
    return true;
  }

  bool read_moved(SnapshotReader& ar) {
    auto [id, number] = ar.read<ProducerId, MovedNumber>();
    const auto at = std::lower_bound(
        items_.producers.begin(), items_.producers.end(), id,
        [](const Producer& producer, const ProducerId& wanted) { return producer.id < wanted; });
    if (!ar.ok() || at == items_.producers.end() || at->id != id) return false;
    at->moved.push_back(std::move(number));
    return true;
  }

  bool read_completion(SnapshotReader& ar) {
    auto [item] = ar.read<CompletionRing::Item>();
    t_.completions.add(item.task, item.token);
    return true;
  }

  bool read_bar(SnapshotReader& ar) {
    auto [key, bar] = ar.read<BarTable::Key, BarTable::Bar>();
    t_.bars.restore(key, bar);
    return true;
  }

  bool read_job(SnapshotReader& ar) {
    auto [job] = ar.read<JobItem>();
    // The kind says which of these the numbers mean.
    const QueueId queue(job.subject);
    const ShardId shard(job.subject);
    const TaskId next(job.next);
    switch (job.kind) {
      case JobKind::kMatchQueue:
        t_.jobs.match_queues.insert(queue);
        return t_.queues.exists(queue);
      case JobKind::kOfferShard:
        t_.jobs.offer_shards[shard] = QueueId(static_cast<std::uint32_t>(job.next));
        return t_.members.find_shard(shard) != nullptr;
      case JobKind::kSealShard:
        t_.jobs.seal_shards[shard] = Offset(job.next);
        return t_.members.find_shard(shard) != nullptr;
      case JobKind::kPurge:
        return read_purge(job);
      case JobKind::kSpared:
        return t_.jobs.purges.contains(queue) && t_.jobs.purges[queue].spared.insert(next).second;
      case JobKind::kTelling:
        if (job.others.size() != 2 || job.subject < 1 || job.subject > 4) return false;
        t_.jobs.tellings.push_back(
            {TaskId(job.others[0]), static_cast<Ending>(job.subject), TaskId(job.others[1]), next});
        return true;
      case JobKind::kBirth:
        if (job.others.size() != 2 || job.subject > 1) return false;
        t_.jobs.births.push_back(
            {TaskId(job.others[0]), Token(job.others[1]), job.subject == 1, next});
        return true;
      case JobKind::kRelease:
        if (job.others.size() != 2) return false;
        t_.jobs.releases.push_back({TaskId(job.others[0]), Token(job.others[1]), next});
        return true;
      case JobKind::kSuspect:
        if (job.others.size() != 1) return false;
        t_.jobs.suspects.emplace_back(Lsn(job.others[0]), next);
        return t_.members.knows(next);
      case JobKind::kSearch:
        if (job.others.size() != 1) return false;
        t_.jobs.search.began = Lsn(job.others[0]);
        t_.jobs.search.at = {next, job.subject == 1};
        return true;
      case JobKind::kFreeKey:
        t_.jobs.free_keys.push_back(job.subject);
        return true;
      case JobKind::kDeadKeys:
        t_.jobs.dead_keys[queue] = job.name;
        return t_.queues.exists(queue);
      case JobKind::kSweep:
        t_.jobs.sweep_series[job.subject] = static_cast<TaskSeries::Place>(job.next);
        return true;
      case JobKind::kFairLimit:
        if (!t_.queues.exists(queue)) return false;
        t_.queues.edit(queue).changing_turns = true;
        t_.jobs.fair_limits[queue] = job.name;
        return true;
      case JobKind::kSurplus:
        t_.jobs.surplus_queues.insert(queue);
        return t_.queues.exists(queue);
    }
    return false;
  }

  bool read_purge(const JobItem& job) {
    if (!t_.queues.exists(QueueId(job.subject)) || job.others.size() % 2 != 0) return false;
    JobTable::Purge& purge = t_.jobs.purges[QueueId(job.subject)];
    purge.next = TaskId(job.next);
    purge.user = job.name;
    for (std::size_t i = 0; i < job.others.size(); i += 2) {
      const ShardId shard(static_cast<std::uint32_t>(job.others[i]));
      if (t_.members.find_shard(shard) == nullptr) return false;
      purge.ends[shard] = Offset(job.others[i + 1]);
    }
    return true;
  }

  SnapshotItems items_;
  Tables& t_ = items_.tables;
  std::uint32_t pages_said_ = 0;
};

}  // namespace

Result<Tables> read_snapshot(const std::vector<std::string>& pages) {
  SnapshotLoader loader;
  for (std::size_t i = 0; i < pages.size(); ++i) {
    BATON_ASSIGN_OR_RETURN(const PageHeader header, open_page(pages[i], i));
    SnapshotReader ar(header.bytes, header.rules);
    for (std::uint32_t item = 0; item < header.items; ++item) {
      if (!loader.read(header.section, ar) || !ar.ok()) return damaged(i, "an item is invalid");
    }
    if (!ar.at_end()) return damaged(i, "more bytes than items");
    if (header.rules != loader.rules()) return damaged(i, "its version is not that of the ledger");
    const bool is_end = header.section == SnapshotSection::kEnd;
    if (is_end != (i + 1 == pages.size()))
      return inconsistent_snapshot("the end is missing or not the last page");
  }
  if (pages.empty()) return inconsistent_snapshot("no pages");
  return loader.finish(pages.size() - 1);
}

}  // namespace baton::center
