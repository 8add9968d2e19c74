#include "center/core/commands/apply_created.h"

#include <algorithm>
#include <utility>

#include "center/core/commands/apply_members.h"
#include "center/core/commands/queue_creation.h"
#include "center/core/decisions/family.h"
#include "center/core/decisions/task_creation.h"
#include "center/core/decisions/task_moves.h"
#include "center/core/tasks/task_keys.h"
#include "center/core/tasks/task_view.h"

namespace baton::center {
namespace {

Status invalid(const char* text) { return {ErrorCode::kInvalidArgument, text}; }

// A manager runs the same checks before it confirms a task, so a failure here is a bug in the
// manager. The whole command is then refused and has no effect.
Status check_run(const Tables& tables, const CreatedRun& run) {
  if (run.count == 0) return invalid("an empty run");
  if (run.queue.empty() ? !tables.queues.exists(run.queue_id)
                        : !validate_queue_name(run.queue).ok()) {
    return invalid("a run without a valid queue");
  }
  if (run.priority < kPriorityMin || run.priority > kPriorityMax)
    return invalid("a priority outside 1 to 10");
  if (run.producer) BATON_RETURN_IF_ERROR(validate_producer_seqs(run.seq.value(), run.count));
  const std::size_t hashes = run.waits && !run.is_void ? run.count : 0;
  if (hashes > run.content_hash.size()) return invalid("a waiting run without content hashes");
  if (run.mark && (run.count != 1 || !run.waits || run.producer || !run.key_hash.empty() ||
                   run.options.parent || !run.options.after.empty()))
    return invalid("a mark belongs on one waiting task without a producer, key or relation");
  if (!run.key_hash.empty() && run.key_hash.size() != run.count)
    return invalid("a run with keys for some of its tasks");
  if (run.payload_bytes.size() > 1 && run.payload_bytes.size() != run.count)
    return invalid("a run with sizes for some of its tasks");
  return validate_task_options(run.options);
}

Status check(const Tables& tables, const Created& command) {
  std::uint64_t tasks = 0;
  for (const CreatedRun& run : command.runs) {
    if (Status status = check_run(tables, run); !status.ok()) return status;
    tasks += run.count;
  }
  if (tasks > kCreatedTasksMax)
    return {ErrorCode::kTooLarge, "more tasks than one message may report"};
  if (!command.from || command.from.value() + tasks > kOffsetMax)
    return invalid("an offset that does not exist");
  return {};
}

Offset end_of(const Created& command) {
  std::uint64_t end = command.from.value();
  for (const CreatedRun& run : command.runs) end += run.count;
  return Offset(end);
}

// Returns true if tasks with these options are plain, so that they can be stored as a run.
bool asks_for_nothing(const Tables& tables, QueueId queue, const TaskOptions& options) {
  const TaskOptions only_title{.type = options.type,
                               .name = options.name,
                               .labels = options.labels,
                               .tombstone = options.tombstone};
  const QueueSettings& settings = tables.queues[queue].settings;
  return options == only_title && !settings.ordered && settings.time_to_live == Millis(0) &&
         settings.wait_timeout == Millis(0) && settings.total_timeout == Millis(0);
}

// Creates the tasks of a run that are at or above created_hi.
class RunApplier {
 public:
  RunApplier(Work& work, Shard& shard, const Created& command, CreatedOutcome& outcome)
      : work_(work), shard_(shard), wall_(command.wall), outcome_(outcome) {}

  // `from` is the offset of the run's first task.
  void apply(const CreatedRun& run, Offset from) {
    const std::uint64_t known =
        shard_.created_hi().value() - std::min(from.value(), shard_.created_hi().value());
    const auto skip = static_cast<std::uint32_t>(std::min<std::uint64_t>(run.count, known));
    if (run.producer) see_producer(run);
    if (run.waits && !run.is_void && !run.mark) {
      for (std::uint32_t i = 0; i < skip; ++i) answer_known(run, i, Offset(from.value() + i));
    }
    const std::uint32_t count = run.count - skip;
    if (count == 0) return;
    if (run.unreadable) {
      create_quarantined(work_, shard_, count, queue_of(run), run.priority, stored(run));
    } else if (run.is_void) {
      create_void(work_, shard_, count, wall_, Cause::kCreated);
    } else if (run.mark) {
      admit_marked(run, *run.mark);
    } else if (run.waits) {
      for (std::uint32_t i = skip; i < run.count; ++i) admit_waiting(run, i);
    } else if (!run.producer) {
      create(run, skip, count);
    } else {
      admit_plain(run, skip, count);
    }
  }

 private:
  void see_producer(const CreatedRun& run) {
    work_.tables.producers.seen(run.producer, run.resolved_below, work_.now_ms(), work_.index(),
                                shards(), work_.tables.counters.rules);
  }

  // The id of a removed queue resolves to the current queue of that name, which is created if
  // needed. The outcome gives the manager the new id.
  QueueId queue_of(const CreatedRun& run) {
    const QueueTable& queues = work_.tables.queues;
    if (run.queue.empty() && queues[run.queue_id].stay == QueueStay::kHere) return run.queue_id;
    const std::string name = run.queue.empty() ? queues.name(run.queue_id) : run.queue;
    const QueueId id = queue_of_confirmed(work_, name);
    if (queues[id].name != name) return id;
    const auto same = [&](const auto& known) { return known.second == id; };
    if (std::none_of(outcome_.queues.begin(), outcome_.queues.end(), same))
      outcome_.queues.emplace_back(name, id);
    return id;
  }

  // Returns when the tasks of the run were stored.
  WallTime stored(const CreatedRun& run) const {
    return run.stored == WallTime() ? wall_ : run.stored;
  }

  void admit_plain(const CreatedRun& run, std::uint32_t skip, std::uint32_t count) {
    const TaskId first(shard_.id, shard_.created_hi());
    const ProducerSeq seq(run.seq.value() + skip);
    for (const auto& part : work_.tables.producers.admit_plain(run.producer, seq, first, count)) {
      if (part.is_new) {
        create(run, skip, part.count);
      } else {
        create_void(work_, shard_, part.count, wall_, Cause::kDuplicate);
      }
      skip += part.count;
    }
  }

  // Appends the tasks [from, from + count) of the run to the shard.
  void create(const CreatedRun& run, std::uint32_t from, std::uint32_t count) {
    const QueueId queue = queue_of(run);
    const bool plain = asks_for_nothing(work_.tables, queue, run.options);
    std::uint64_t bytes = 0;
    for (std::uint32_t at = from; at < from + count;) {
      const std::uint32_t size = bytes_of(run, at);
      std::uint32_t next = at + 1;
      while (plain && next < from + count && bytes_of(run, next) == size) ++next;
      if (plain) {
        create_ready(work_, shard_, next - at, queue, run.priority, run.options, size, stored(run));
      } else {
        create_task(work_, shard_, queue, run.priority, run.options, size, stored(run));
      }
      bytes += std::uint64_t{size} * (next - at);
      at = next;
    }
    work_.tables.lent.reported(queue, shard_.manager, count, bytes);
  }

  static std::uint32_t bytes_of(const CreatedRun& run, std::uint32_t i) {
    if (run.payload_bytes.empty()) return 0;
    return run.payload_bytes.size() == 1 ? run.payload_bytes[0] : run.payload_bytes[i];
  }

  // Decides on a record that waits for the ledger's verdict. Checks its producer number, then its
  // parent and dependencies, then its idempotency key.
  void admit_waiting(const CreatedRun& run, std::uint32_t i) {
    const TaskId task(shard_.id, shard_.created_hi());
    const auto known = by_number(run, i);
    if (known.code != ErrorCode::kOk || known.task) return refuse(task, known, nullptr);
    const Status possible = check_links(task, run);
    if (!possible.ok()) return refuse(task, {false, TaskId(), possible.code()}, nullptr);
    KeyTable::Known first = by_key(run, i);
    // The lost ledger may have confirmed this record, because the key was free again at that time.
    const TaskId rival =
        is_from_before(shard_.id) && !run.options.parent ? std::exchange(first, {}).task : TaskId();
    if (first.task && first.content_hash != run.content_hash[i])
      return refuse(task, {false, TaskId(), ErrorCode::kConflict}, &first);
    if (run.producer) {
      work_.tables.producers.admit_moved(run.producer, ProducerSeq(run.seq.value() + i),
                                         first.task ? first.task : task, run.content_hash[i],
                                         run.maybe_at, run.only_waits, work_.index(), shards());
    }
    if (first.task) return refuse(task, {false, first.task, ErrorCode::kOk}, &first);
    if (!run.key_hash.empty() && !run.options.with_completion && !rival) {
      name_task(work_, queue_of(run), run.key_hash[i], {task, run.content_hash[i]});
    }
    create(run, i, 1);
    if (!run.key_hash.empty() && run.options.with_completion)
      keep_key(work_, task, run.options.parent, run.key_hash[i], run.content_hash[i]);
    for (const TaskId other : run.options.after) {
      if (is_lost(other)) tell_lost(work_, task, other);
    }
    if (rival && facts_of(work_.tables, task).waits()) {
      kill(work_, task, Cause::kRestored,
           "it may be a duplicate: after the restore, task " + to_string(rival) + " has its key");
    }
    outcome_.winners.push_back({task.offset(), task, ErrorCode::kOk, false, TaskState::kNone});
  }

  // A report that is repeated gets no verdict. Its sender asks for the position instead.
  void admit_marked(const CreatedRun& run, const Mark& mark) {
    const TaskId task(shard_.id, shard_.created_hi());
    if (!work_.tables.catalog.advance(mark))
      return refuse(task, {false, TaskId(), ErrorCode::kConflict}, nullptr);
    create(run, 0, 1);
    outcome_.winners.push_back({task.offset(), task, ErrorCode::kOk, false, TaskState::kNone});
  }

  // Makes the record void and sends `answer` to its producer. If the idempotency key is the reason,
  // `first` is the task that owns the key.
  void refuse(TaskId task, const ProducerTable::Answer& answer, const KeyTable::Known* first) {
    create_void(work_, shard_, 1, wall_, Cause::kDuplicate);
    const bool duplicate = first != nullptr && answer.code == ErrorCode::kOk;
    outcome_.winners.push_back({task.offset(), answer.task, answer.code, duplicate,
                                duplicate ? state_now(*first) : TaskState::kNone});
  }

  // Returns the task that already has this producer number, or an error, or neither if it is new.
  ProducerTable::Answer by_number(const CreatedRun& run, std::uint32_t i) {
    if (!run.producer) return {true, TaskId(), ErrorCode::kOk};
    const ProducerTable::Answer known = work_.tables.producers.find_moved(
        run.producer, ProducerSeq(run.seq.value() + i), run.content_hash[i], run.maybe_at,
        run.only_waits, work_.index(), shards());
    // The producer may have resolved the number because it was given this very task.
    const bool forgotten = known.code == ErrorCode::kNotFound && is_from_before(shard_.id);
    return forgotten ? ProducerTable::Answer{true, TaskId(), ErrorCode::kOk} : known;
  }

  KeyTable::Known by_key(const CreatedRun& run, std::uint32_t i) {
    return run.key_hash.empty() ? KeyTable::Known()
                                : find_key(work_, queue_of(run), run.key_hash[i]);
  }

  // Returns true if the task's shard is known, and can never report it.
  [[nodiscard]] bool is_lost(TaskId other) const {
    const Shard* shard = work_.tables.members.find_shard(other.shard());
    if (shard == nullptr || other.offset() < shard->created_hi()) return false;
    return shard->removed || (shard->sealed && other.offset() >= shard->missing_from);
  }

  // A dependency may be reported after its dependent. Before a restore, it may also have existed
  // when the dependent was confirmed.
  [[nodiscard]] bool may_run_after(TaskId other) const {
    if (is_from_before(shard_.id) && is_from_before(other.shard())) return true;
    return work_.tables.members.find_shard(other.shard()) != nullptr && !is_lost(other);
  }

  // Checks that the dependencies can exist, and that the parent is claimed and may have another
  // child.
  Status check_links(TaskId task, const CreatedRun& run) {
    const Tables& tables = work_.tables;
    const TaskOptions& options = run.options;
    if (options.latest && tables.queues[queue_of(run)].settings.ordered &&
        !is_from_before(shard_.id))
      return invalid("an ordered queue replaces no task");
    for (const TaskId other : options.after) {
      if (other == task || !may_run_after(other))
        return {ErrorCode::kNotFound, "it runs after a task that does not exist"};
    }
    if (!options.parent) return {};
    const bool known = tables.members.knows(options.parent);
    const TaskFacts parent = known ? facts_of(tables, options.parent) : TaskFacts();
    const bool current = parent.state == TaskState::kClaimed &&
                         tables.rows[parent.row].token == options.parent_token;
    if (!current) return {ErrorCode::kClaimSuperseded, "the claim of its parent is not current"};
    const Family* family = tables.families.families.find(options.parent);
    if (family != nullptr && family->open + family->pending >= kChildrenMax)
      return {ErrorCode::kTooLarge, "its parent has too many children"};
    if (options.over_limit && queue_of(run) != parent.queue)
      return invalid("only a child in its parent's queue can be over its limit");
    if (options.awaited && parent.order_key != kNoSlot && queue_of(run) == parent.queue) {
      const bool has_key =
          !options.order_key.empty() || tables.queues[parent.queue].settings.ordered;
      if (has_key && tables.order_keys[parent.order_key].name == options.order_key)
        return invalid("the child would wait for its parent's ordering key");
    }
    return {};
  }

  TaskState state_now(const KeyTable::Known& named) const {
    return named.cancelled ? TaskState::kCancelled : state_of(work_.tables, named.task);
  }

  void answer_known(const CreatedRun& run, std::uint32_t i, Offset offset) {
    const auto answer = work_.tables.producers.answer_moved(
        run.producer, ProducerSeq(run.seq.value() + i), run.content_hash[i]);
    KeyTable::Known first;
    if (!run.key_hash.empty()) first = last_named(work_, queue_of(run), run.key_hash[i]);
    if (answer.task) {
      const bool duplicate = first.task == answer.task && first.task != TaskId(shard_.id, offset);
      outcome_.winners.push_back({offset, answer.task, answer.code, duplicate,
                                  duplicate ? state_now(first) : TaskState::kNone});
      return;
    }
    // The number maps to no task, so the record was refused. Work out the reason again.
    ErrorCode code = answer.code;
    const TaskId task(shard_.id, offset);
    if (const Status links = check_links(task, run); !links.ok()) code = links.code();
    if (first.task && first.content_hash != run.content_hash[i]) code = ErrorCode::kConflict;
    outcome_.winners.push_back({offset, TaskId(), code, false, TaskState::kNone});
  }

  [[nodiscard]] std::uint32_t shards() const { return work_.tables.members.last_shard().value(); }
  // Before a restore, the ledger may have confirmed the records of such a shard.
  [[nodiscard]] bool is_from_before(ShardId shard) const {
    return predates(shard, work_.tables.counters.generation);
  }

  Work& work_;
  Shard& shard_;
  const WallTime wall_;
  CreatedOutcome& outcome_;
};

}  // namespace

CreatedOutcome apply_created(Work& work, Sender sender, const Created& command) {
  CreatedOutcome outcome;
  Shard* shard = work.tables.members.find_shard(command.shard);
  if (shard == nullptr || shard->server() != sender.manager) {
    outcome.status = {ErrorCode::kNotFound, "not a shard of this manager"};
    return outcome;
  }
  outcome.created_hi = shard->created_hi();
  if (shard->epoch != command.epoch) {
    outcome.status = {ErrorCode::kConflict, "another epoch is registered"};
    return outcome;
  }
  if (command.from > shard->created_hi()) {
    outcome.status = {ErrorCode::kConflict, "a gap: expected created_hi"};
    return outcome;
  }
  outcome.status = check(work.tables, command);
  if (!outcome.status.ok()) return outcome;
  // A sealed shard may report only the records that its store had when it was sealed.
  if (shard->sealed && end_of(command) > shard->missing_from) {
    outcome.status = {ErrorCode::kConflict, "the shard is sealed, and its store ended before"};
    return outcome;
  }

  RunApplier applier(work, *shard, command, outcome);
  const Offset before = shard->created_hi();
  Offset at = command.from;
  for (const CreatedRun& run : command.runs) {
    work.actor = {run.user, {}};
    applier.apply(run, at);
    at = Offset(at.value() + run.count);
  }
  work.actor = {};
  if (shard->created_hi() > before) shard->crc_last = command.crc_last;
  shard->durable_end =
      std::max({shard->durable_end, shard->created_hi(),
                command.durable_end.value() > kOffsetMax ? Offset() : command.durable_end});
  note_caught_up(work.tables, *shard);
  if (shard->all_reported()) work.tables.producers.sweep(work.tables.members);
  outcome.created_hi = shard->created_hi();
  return outcome;
}

SimpleOutcome apply_producer_done(Work& work, const ProducerDone& command) {
  if (!command.producer) return {{ErrorCode::kInvalidArgument, "no producer id"}};
  const std::uint32_t shards = work.tables.members.last_shard().value();
  work.tables.producers.seen(command.producer, command.resolved_below, work.now_ms(), work.index(),
                             shards, work.tables.counters.rules);
  return {};
}

}  // namespace baton::center
