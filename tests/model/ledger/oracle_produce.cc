// The oracle's creation and deduplication of tasks.
#include <algorithm>
#include <tuple>

#include "common/base/limits.h"
#include "tests/model/ledger/oracle.h"

namespace baton::center::model {
namespace {

ErrorCode check(const CreatedRun& run, std::size_t queues) {
  const bool queue = run.queue.empty() ? run.queue_id && run.queue_id.value() <= queues
                                       : validate_queue_name(run.queue).ok();
  const bool hashes = !run.waits || run.is_void || run.content_hash.size() >= run.count;
  const bool keys = run.key_hash.empty() || run.key_hash.size() == run.count;
  const bool sizes = run.payload_bytes.size() <= 1 || run.payload_bytes.size() == run.count;
  const bool mark =
      !run.mark || (run.count == 1 && run.waits && !run.producer && run.key_hash.empty() &&
                    !run.options.parent && run.options.after.empty());
  const bool valid = run.count > 0 && mark && queue && run.priority >= 1 && run.priority <= 10 &&
                     (!run.producer || validate_producer_seqs(run.seq.value(), run.count).ok()) &&
                     hashes && keys && sizes && validate_task_options(run.options).ok();
  return valid ? ErrorCode::kOk : ErrorCode::kInvalidArgument;
}

ErrorCode check(const Created& c, std::size_t queues) {
  std::uint64_t count = 0;
  for (const CreatedRun& run : c.runs) {
    if (const ErrorCode code = check(run, queues); code != ErrorCode::kOk) return code;
    count += run.count;
  }
  if (count > kCreatedTasksMax) return ErrorCode::kTooLarge;
  return c.from && c.from.value() + count <= kOffsetMax ? ErrorCode::kOk
                                                        : ErrorCode::kInvalidArgument;
}

std::uint32_t payload_of(const CreatedRun& run, std::uint32_t i) {
  if (run.payload_bytes.empty()) return 0;
  return run.payload_bytes[run.payload_bytes.size() == 1 ? 0 : i];
}

}  // namespace

QueueSettings Oracle::first_settings(const std::string& queue) const {
  QueueSettings settings;
  if (queue == "default" && since(Rules::k5)) settings.keep = KeepFinished::kAll;
  settings.keep_unfinished_keys = began_at_8_;
  settings.keep_payload_bytes = began_at_8_ ? 4096 : 0;
  return settings;
}

QueueId Oracle::intern(const std::string& name) {
  const auto at = std::find(queues.begin(), queues.end(), name);
  if (at != queues.end()) return QueueId(static_cast<std::uint32_t>(at - queues.begin() + 1));
  queues.push_back(name);
  if (!of_queue.contains(name)) of_queue[name].settings = first_settings(name);
  return QueueId(static_cast<std::uint32_t>(queues.size()));
}

CreatedOutcome Oracle::created(const std::string& from, const Created& c) {
  CreatedOutcome outcome;
  const auto found = shards.find(c.shard);
  if (found == shards.end() || found->second.server() != from) {
    outcome.status = {ErrorCode::kNotFound, ""};
    return outcome;
  }
  OracleShard& shard = found->second;
  outcome.created_hi = Offset(shard.created_hi);
  const bool epoch = shard.epoch == c.epoch || has(Mistake::kAnyEpoch);
  const bool gap = c.from.value() > shard.created_hi;
  if (!epoch || (gap && !has(Mistake::kGap))) {
    outcome.status = {ErrorCode::kConflict, ""};
    return outcome;
  }
  if (const ErrorCode code = check(c, queues.size()); code != ErrorCode::kOk) {
    outcome.status = {code, ""};
    return outcome;
  }
  std::uint64_t end = c.from.value();
  for (const CreatedRun& run : c.runs) end += run.count;
  if (shard.sealed && end > shard.missing_from) {
    outcome.status = {ErrorCode::kConflict, ""};
    return outcome;
  }
  if (gap) shard.created_hi = c.from.value();
  const std::uint64_t before = shard.created_hi;
  names_.clear();
  std::uint64_t at = c.from.value();
  for (const CreatedRun& run : c.runs) {
    if (run.producer) see_producer(run.producer, run.resolved_below.value());
    for (std::uint32_t i = 0; i < run.count; ++i, ++at) {
      const Arrival arrival{run, i, TaskId(c.shard, Offset(at))};
      const bool asks = run.waits && !run.is_void;
      if (at < shard.created_hi) {
        if (asks && !run.mark) outcome.winners.push_back(answer_again(arrival));
      } else if (asks && !run.unreadable) {
        outcome.winners.push_back(run.mark ? admit_marked(arrival, shard.manager)
                                           : admit_waiting(arrival, shard.manager));
      } else {
        admit(arrival, shard.manager);
      }
    }
  }
  outcome.queues = names_;
  if (shard.created_hi > before) shard.crc = c.crc_last;
  const std::uint64_t told = c.durable_end.value() > kOffsetMax ? 0 : c.durable_end.value();
  shard.durable_end = std::max({shard.durable_end, shard.created_hi, told});
  caught_up(shard);
  if (all_reported(shard)) sweep();
  outcome.created_hi = Offset(shard.created_hi);
  return outcome;
}

// Returns the run's queue name. If the run used a name, the outcome gives the manager its id.
std::string Oracle::name_queue(const CreatedRun& run) {
  const auto former = former_names_.find(run.queue_id);
  if (run.queue.empty() && former == former_names_.end()) return queues[run.queue_id.value() - 1];
  const std::string called = run.queue.empty() ? former->second : run.queue;
  const std::pair<std::string, QueueId> name(called, intern(called));
  if (std::find(names_.begin(), names_.end(), name) == names_.end()) names_.push_back(name);
  return called;
}

// Each aligned block of 1,024 offsets shares the order of its first task.
void Oracle::append(const Arrival& arrival) {
  const TaskId id = arrival.task;
  ++shards[id.shard()].created_hi;
  OracleTask& task = tasks[id];
  task.order = ++created_;
  const std::uint64_t stretch = std::max<std::uint64_t>(1, id.offset().value() / 1024 * 1024);
  const auto first = tasks.find(TaskId(id.shard(), Offset(stretch)));
  if (first != tasks.end()) task.order = first->second.order;
  task.exact_order = since(Rules::k7) ? created_ : task.order + id.offset().value() - stretch;
}

void Oracle::append_void(const Arrival& arrival, Cause cause) {
  append(arrival);
  move(arrival.task, TaskState::kVoid, cause, {}, {});
  const bool collected = cause == Cause::kCreated && arrival.task.shard().value() < first_shard();
  tellings_.push_back({arrival.task, !collected, false});
}

// Admits a record that does not wait for the ledger's verdict.
void Oracle::admit(const Arrival& arrival, const std::string& manager) {
  const CreatedRun& run = arrival.run;
  if (run.unreadable) {
    append(arrival);
    OracleTask& task = tasks[arrival.task];
    task.queue = name_queue(run);
    task.priority = run.priority;
    move(arrival.task, TaskState::kQuarantined, Cause::kDamaged, {}, {});
    tellings_.push_back({arrival.task, true, false});
  } else if (run.is_void) {
    append_void(arrival, Cause::kCreated);
  } else if (run.producer && !admit_plain(run, run.seq.value() + arrival.i, arrival.task)) {
    append_void(arrival, Cause::kDuplicate);
  } else {
    append_task(arrival, manager);
  }
}

Winner Oracle::admit_marked(const Arrival& arrival, const std::string& manager) {
  const bool holds = follow(arrival.run.mark.value_or(Mark()));
  holds ? append_task(arrival, manager) : append_void(arrival, Cause::kDuplicate);
  return {arrival.task.offset(), holds ? arrival.task : TaskId(),
          holds ? ErrorCode::kOk : ErrorCode::kConflict};
}

void Oracle::append_task(const Arrival& arrival, const std::string& manager) {
  append(arrival);
  const CreatedRun& run = arrival.run;
  OracleTask& task = tasks[arrival.task];
  task.queue = name_queue(run);
  task.priority = run.priority;
  task.bytes = payload_of(run, arrival.i);
  task.options = run.options;
  OracleQueue& queue = queue_of(task);
  const QueueSettings& settings = queue.settings;
  const auto in = [this](Millis stated, Millis fallback) -> std::int64_t {
    const Millis span = stated == Millis(0) ? fallback : stated;
    return span == Millis(0) ? 0 : now + span.count();
  };
  if (run.options.delay > Millis(0)) task.delay_end = real + run.options.delay.count();
  if (!has(Mistake::kImmortal)) task.ttl_at = in(run.options.time_to_live, settings.time_to_live);
  task.soft_total = run.options.soft_total_timeout && since(Rules::k7);
  if (!has(Mistake::kTotalIsForgotten))
    task.total_at = in(run.options.total_timeout, settings.total_timeout);
  const Millis own = run.options.wait_timeout;
  task.wait_timeout = (own == Millis(0) ? settings.wait_timeout : own).count();
  if (has(Mistake::kWaitsForEver)) task.wait_timeout = 0;
  if (!run.options.order_key.empty() || settings.ordered) task.order_key = run.options.order_key;
  if (!run.options.fair_key.empty()) {
    OracleFairKey& key = queue.fair_keys[run.options.fair_key];
    if (key.tasks++ == 0) {
      key.serial = ++fair_serial_;
      if (has(Mistake::kIdleKeyForgets)) queue.debts.erase(run.options.fair_key);
      charge(task.queue, run.options.fair_key, 0);
    }
    key.weight = std::max(run.options.fair_weight, 1U);
  }
  OracleQueue::Lent& lent = queue.lent[manager];
  lent.tasks -= std::min<std::uint64_t>(lent.tasks, 1);
  lent.bytes -= std::min<std::uint64_t>(lent.bytes, task.bytes);
  // The order in which shards from before a restore report says nothing about which task is the latest.
  if (run.options.latest && arrival.task.shard().value() >= first_shard()) replace_by(arrival.task);
  begin(arrival.task);
}

void Oracle::begin(TaskId id) {
  OracleTask& task = tasks[id];
  for (const TaskId other : task.options.after) {
    const bool done = tasks.contains(other) && other != id && seen(other) == TaskState::kDone;
    task.after[other] = done ? Bond::kOver : Bond::kOpen;
  }
  const bool pending = task.options.with_completion && !has(Mistake::kChildrenSeen);
  if (task.options.parent) {
    children_[task.options.parent].push_back(id);
    tasks[task.options.parent].is_parent = !has(Mistake::kParentHurries);
    task.unborn = pending;
    if (!pending) task.bond = Bond::kOpen;
  }
  TaskState state = TaskState::kReady;
  if (pending) {
    state = TaskState::kPending;
  } else if (!join_series(id) || task.blocked_on() > 0) {
    state = TaskState::kBlocked;
  } else if (is_early(task)) {
    state = TaskState::kDelayed;
  }
  move(id, state, Cause::kCreated, {}, {});
  // Handle dependencies that have already failed.
  for (const TaskId other : task.options.after) {
    if (!tasks.contains(other) || other == id) continue;
    const TaskState ended = seen(other);
    const bool failed = ended == TaskState::kDead || ended == TaskState::kCancelled ||
                        ended == TaskState::kQuarantined;
    if (failed) tell_dependent(id, other, true);
  }
  if (task.options.parent) break_circles(id);
  for (const TaskId other : task.options.after) {
    if (will_never_come(other)) tell_dependent(id, other, true);
  }
}

// ---- numbers of producers ----

void Oracle::see_producer(ProducerId id, std::uint64_t resolved_below) {
  OracleProducer& producer = producers[id];
  producer.seen = now;
  if (!producer.active) producer.looked_at = now + 600'000;
  producer.active = true;
  if (resolved_below <= producer.resolved_below) return;
  producer.resolved_below = resolved_below;
  for (auto at = producer.numbers.begin();
       at != producer.numbers.end() && at->first < resolved_below;) {
    const bool forget = !at->second.moved || has(Mistake::kForgetsMoved);
    if (!forget && at->second.resolved_at == 0) linger(at->second);
    at = forget ? producer.numbers.erase(at) : std::next(at);
  }
}

void Oracle::linger(OracleNumber& number) {
  number.resolved_at = index_;
  number.shards_then = last_shard();
}

bool Oracle::admit_plain(const CreatedRun& run, std::uint64_t seq, TaskId task) {
  if (has(Mistake::kNoDedup)) return true;
  OracleProducer& producer = producers[run.producer];
  if (producer.numbers.contains(seq)) return false;
  if (seq < producer.resolved_below) return true;
  producer.numbers[seq].task = task;
  producer.numbers[seq].plain = true;
  return true;
}

void Oracle::add_places(OracleNumber& number, const CreatedRun& run, std::uint64_t seq) {
  if (run.only_waits) return;  // no shard has a plain record with this number
  if (!number.moved && seq < producers[run.producer].resolved_below) linger(number);
  number.moved = true;
  number.anywhere |= run.maybe_at.empty();
  number.maybe_at.insert(run.maybe_at.begin(), run.maybe_at.end());
}

// Returns the task that already has this number, or a refusal, or nullopt if the number is new.
std::optional<Winner> Oracle::known_number(const Arrival& arrival) {
  const CreatedRun& run = arrival.run;
  if (!run.producer) return std::nullopt;
  OracleProducer& producer = producers[run.producer];
  const std::uint64_t seq = run.seq.value() + arrival.i;
  const Offset offset = arrival.task.offset();
  const auto found = producer.numbers.find(seq);
  if (found == producer.numbers.end()) {
    if (seq >= producer.resolved_below || arrival.task.shard().value() < first_shard())
      return std::nullopt;
    return Winner{offset, TaskId(), ErrorCode::kNotFound};
  }
  OracleNumber& number = found->second;
  number.plain = false;
  add_places(number, run, seq);
  if (number.hash && *number.hash != run.content_hash[arrival.i])
    return Winner{offset, TaskId(), ErrorCode::kConflict};
  return Winner{offset, number.task, ErrorCode::kOk};
}

void Oracle::admit_number(const Arrival& arrival, TaskId task) {
  const CreatedRun& run = arrival.run;
  if (!run.producer) return;
  const std::uint64_t seq = run.seq.value() + arrival.i;
  OracleNumber& number = producers[run.producer].numbers[seq];
  number.task = task;
  number.hash = run.content_hash[arrival.i];
  add_places(number, run, seq);
}

// ---- records that wait for the ledger's verdict ----

// Checks the producer number, then parent and dependencies, then the idempotency key.
Winner Oracle::admit_waiting(const Arrival& arrival, const std::string& manager) {
  const CreatedRun& run = arrival.run;
  const auto refuse = [&](Winner winner) {
    append_void(arrival, Cause::kDuplicate);
    return winner;
  };
  const Offset offset = arrival.task.offset();
  if (const auto known = known_number(arrival)) return refuse(*known);
  if (const ErrorCode code = check_links(arrival.task, run); code != ErrorCode::kOk)
    return refuse({offset, TaskId(), code});
  const OracleKey* first = find_key(arrival);
  if (first != nullptr && is_free(name_queue(run), first)) first = nullptr;
  if (first != nullptr && arrival.task.shard().value() < first_shard() && !run.options.parent) {
    admit_number(arrival, arrival.task);
    append_task(arrival, manager);
    if (tasks[arrival.task].waits()) {
      tasks[arrival.task].reason.reset();
      end(arrival.task, TaskState::kDead, Cause::kRestored);
    }
    return {offset, arrival.task, ErrorCode::kOk};
  }
  if (first != nullptr && first->content != run.content_hash[arrival.i] &&
      !has(Mistake::kAnyContent))
    return refuse({offset, TaskId(), ErrorCode::kConflict});
  admit_number(arrival, first != nullptr ? first->task : arrival.task);
  if (first != nullptr)
    return refuse({offset, first->task, ErrorCode::kOk, true, told_of(first->task)});
  append_task(arrival, manager);
  if (!run.key_hash.empty() && run.options.with_completion) {
    tasks[arrival.task].birth_key = {run.key_hash[arrival.i], run.content_hash[arrival.i]};
  } else if (!run.key_hash.empty()) {
    add_key(name_queue(run), run.key_hash[arrival.i], arrival.task, run.content_hash[arrival.i]);
  }
  return {offset, arrival.task, ErrorCode::kOk};
}

// Answers for a record that was reported before.
Winner Oracle::answer_again(const Arrival& arrival) {
  const CreatedRun& run = arrival.run;
  const std::uint64_t content = run.content_hash[arrival.i];
  Winner winner{arrival.task.offset(), TaskId(), ErrorCode::kNotFound};
  const auto producer = producers.find(run.producer);
  if (producer != producers.end()) {
    const auto number = producer->second.numbers.find(run.seq.value() + arrival.i);
    if (number != producer->second.numbers.end() && !number->second.plain) {
      const bool same = !number->second.hash || *number->second.hash == content;
      winner.task = same ? number->second.task : TaskId();
      winner.code = same ? ErrorCode::kOk : ErrorCode::kConflict;
    }
  }
  const OracleKey* first = find_key(arrival);
  if (winner.task) {
    winner.duplicate =
        first != nullptr && first->task == winner.task && first->task != arrival.task;
    if (winner.duplicate) winner.state = told_of(winner.task);
    return winner;
  }
  // The number maps to no task, so the record was refused. Work out the reason again.
  if (const ErrorCode code = check_links(arrival.task, run); code != ErrorCode::kOk)
    winner.code = code;
  if (first != nullptr && first->content != content) winner.code = ErrorCode::kConflict;
  return winner;
}

bool Oracle::will_never_come(TaskId id) const {
  const auto shard = shards.find(id.shard());
  if (shard == shards.end() || tasks.contains(id)) return false;
  return shard->second.removed ||
         (shard->second.sealed && id.offset().value() >= shard->second.missing_from);
}

ErrorCode Oracle::check_links(TaskId id, const CreatedRun& run) {
  const TaskOptions& options = run.options;
  if (options.latest && of_queue[name_queue(run)].settings.ordered &&
      id.shard().value() >= first_shard())
    return ErrorCode::kInvalidArgument;
  for (const TaskId other : options.after) {
    const bool in_doubt = std::max(id.shard(), other.shard()).value() < first_shard();
    const bool missing = !shards.contains(other.shard()) || will_never_come(other);
    if (other == id || (missing && !in_doubt)) return ErrorCode::kNotFound;
  }
  if (!options.parent || has(Mistake::kAnyParent)) return ErrorCode::kOk;
  const auto parent = tasks.find(options.parent);
  const bool current = parent != tasks.end() && parent->second.state == TaskState::kClaimed &&
                       parent->second.token == options.parent_token;
  if (!current) return ErrorCode::kClaimSuperseded;
  const std::size_t open =
      children_with(options.parent, Bond::kOpen) + children_pending(options.parent);
  if (open >= kChildrenMax) return ErrorCode::kTooLarge;
  const OracleTask& holder = parent->second;
  if (options.over_limit && name_queue(run) != holder.queue) return ErrorCode::kInvalidArgument;
  const bool never_runs = options.awaited && holder.order_key && name_queue(run) == holder.queue &&
                          holder.order_key == options.order_key &&
                          (!options.order_key.empty() || queue_of(holder).settings.ordered);
  return never_runs ? ErrorCode::kInvalidArgument : ErrorCode::kOk;
}

// ---- idempotency keys ----

OracleKey* Oracle::find_key(const std::string& queue_name, const Uuid& hash) {
  OracleQueue& queue = of_queue[queue_name];
  const std::int64_t window = queue.settings.key_window.count();
  // A key that expired and was reused is listed twice. The newer entry counts.
  const auto key = std::find_if(queue.keys.rbegin(), queue.keys.rend(),
                                [&](const OracleKey& key) { return key.hash == hash; });
  if (key == queue.keys.rend() || key->given_up) return nullptr;
  const bool over = key->at * 1000 + window <= led && !has(Mistake::kKeysForEver);
  const bool is_kept = queue.settings.keep_unfinished_keys && tasks.at(key->task).unfinished();
  return (over || key->pushed_out) && !is_kept ? nullptr : &*key;
}

// Returns true if the key is unused, or its task has failed and the queue frees such keys.
bool Oracle::is_free(const std::string& queue, const OracleKey* key) const {
  if (key == nullptr) return true;
  if (tasks.at(key->task).replaced_by) return false;
  const TaskState state = told_of(key->task);
  const bool failed = state == TaskState::kDead || state == TaskState::kCancelled ||
                      state == TaskState::kQuarantined;
  return failed && of_queue.at(queue).settings.failed_keys == FailedKeys::kFree &&
         !has(Mistake::kFailuresKeepKeys);
}

TaskState Oracle::told_of(TaskId task) const {
  const OracleTask& known = tasks.at(task);
  if (known.replaced_by) return seen(task);
  return known.state == TaskState::kCancelled && !known.forgotten_at_level_1 ? known.state
                                                                             : seen(task);
}

OracleKey* Oracle::find_key(const Arrival& arrival) {
  if (arrival.run.key_hash.empty()) return nullptr;
  return find_key(name_queue(arrival.run), arrival.run.key_hash[arrival.i]);
}

void Oracle::add_key(const std::string& queue_name, const Uuid& hash, TaskId task,
                     std::uint64_t content) {
  OracleQueue& queue = of_queue[queue_name];
  std::erase_if(queue.keys,
                [&](const OracleKey& key) { return key.pushed_out && key.hash == hash; });
  for (int pushed_out = 0; pushed_out < 4; ++pushed_out) {
    const auto oldest = std::ranges::find(queue.keys, false, &OracleKey::pushed_out);
    if (oldest == queue.keys.end()) break;
    const bool over = oldest->at * 1000 + queue.settings.key_window.count() <= led;
    const bool too_many =
        std::cmp_greater_equal(queue.keys.end() - oldest, queue.settings.key_count) &&
        !has(Mistake::kKeysWithoutLimit);
    if (!over && !too_many) break;
    const bool is_reused = oldest->given_up || oldest->hash == hash ||
                           std::ranges::count(queue.keys, oldest->hash, &OracleKey::hash) > 1;
    oldest->pushed_out =
        queue.settings.keep_unfinished_keys && !is_reused && tasks.at(oldest->task).may_run_again();
    if (!oldest->pushed_out) queue.keys.erase(oldest);
  }
  queue.keys.push_back({hash, task, content, (led + 999) / 1000});
}

}  // namespace baton::center::model
