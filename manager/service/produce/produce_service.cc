#include "manager/service/produce/produce_service.h"

#include <algorithm>
#include <span>
#include <string>
#include <utility>

#include "common/base/hashes/content_hash.h"
#include "manager/service/center/report_run.h"

namespace baton::manager {
namespace {

// A produced task is a tombstone only if its options say so. It needs the flag only if its name would
// give the other answer.
TombstoneFlag flag_to_store(const TaskOptions& options) {
  const bool is_tombstone = options.tombstone == TombstoneFlag::kYes;
  if (is_tombstone == is_tombstone_name(options.name)) return TombstoneFlag::kByName;
  return is_tombstone ? TombstoneFlag::kYes : TombstoneFlag::kNo;
}

}  // namespace

ProduceService::ProduceService(ServiceContext& context, CreatedSender& sender, QueueRules& rules,
                               PendingCopies::Fetch fetch_original, DiskWatch& disk,
                               std::function<bool()> may_append, Options options)
    : context_(context),
      sender_(sender),
      rules_(rules),
      disk_(disk),
      may_append_(std::move(may_append)),
      options_(std::move(options)),
      copies_(
          std::move(fetch_original), [this](ProduceRequest& request) { handle(request); },
          options_.copies) {}

Status ProduceService::open(LogStore& log, LogWriter& writer) {
  close("the shard was sealed");
  log_ = &writer;
  dedup_ = std::make_unique<DedupTable>(options_.dedup);
  return log.recent_runs([this](const StoredRun& run) {
    const TaskAttributes& attributes = run.attributes;
    if (!attributes.producer || attributes.waits) return;
    // These records are already durable, so there is no lsn to wait for.
    dedup_->record(attributes.producer, attributes.seq, run.first, run.content_hash, Lsn());
  });
}

void ProduceService::close(const char* why) {
  log_ = nullptr;
  // Do not confirm pending appends. Their producers will retry.
  durable_queue_.clear();
  unsynced_bytes_ = 0;
  durable_asked_ = Lsn();
  // The waiting records will get no verdict here. Later tasks of their producers must not overtake them.
  waits_.close_gates(order_);
  waits_.abandon_all(why);
  end_marked(Offset(kOffsetMax + 1), {});
  // A producer takes the shard of the last answer for the current one.
  answers_.send_held();
}

Status ProduceService::on_produce(const v1::Produce& produce, std::string_view payload,
                                  Reply<v1::Produced> reply, const LinkVerdicts& links) {
  BATON_ASSIGN_OR_RETURN(auto payloads, cut_produce_payload(produce, payload));
  request_.taken = context_.machine_time();
  request_.caller = {reply, context_.loop.now()};
  request_.user = context_.caller_of(reply.connection()).user;
  // Until the center is known, refuse no option as too new for it. The whole request gets a
  // retriable error instead, and its ordered items must hold back later ones.
  const auto check = [this, &links](const TaskOptions& options) -> Status {
    if (options == StoredTask::no_options()) return {};
    BATON_RETURN_IF_ERROR(links.of(options));
    return rules_.known() ? sender_.check_options(options) : validate_task_options(options);
  };
  if (const Status status = read_produce(produce, std::move(payloads), check, request_);
      !status.ok()) {
    reply.fail(status);
  } else if (!links.undecided.ok()) {
    read_rule(request_);
    refuse_all(request_, refused_item(links.undecided));
  } else if (!request_.has_copies()) {
    handle(request_);
  } else if (request_.options.size() == 1 &&
             request_.options[0].headers.size() * request_.payloads.size() > kPayloadBytesHardMax) {
    reply.fail({ErrorCode::kTooLarge, "the copies of one request may have 16 MiB of headers"});
  } else if (!copies_.is_full()) {
    copies_.add(request_);
  } else {
    read_rule(request_);
    refuse_all(request_, {.code = ErrorCode::kRetryLater,
                          .message = "too many copies are being made",
                          .retry_after_ms = kProduceRetryAfterMs});
  }
  return {};
}

void ProduceService::on_closed(ConnectionId connection) {
  order_.forget(connection);
  copies_.on_closed(connection);
}

void ProduceService::reported(ShardId shard, Offset created_hi,
                              const std::vector<LedgerVerdict>& verdicts) {
  if (log_ == nullptr || shard != log_->shard()) return;
  waits_.on_reported(created_hi, verdicts);
  end_marked(created_hi, verdicts);
}

void ProduceService::resolve(ConnectionId connection, ProducerId producer, ProducerSeq below) {
  dedup_->resolve(producer, below);
  order_.resolved(connection, producer, below);
}

void ProduceService::drain() {
  draining_ = true;
  answers_.send_held();
  waits_.abandon_all("the manager is stopping");
}

// ---- storing ------------------------------------------------------------------------------------

Status ProduceService::check_memory() const {
  return rules_.check_memory(sender_.reporter() != nullptr ? sender_.reporter()->lag() : 0);
}

void ProduceService::read_rule(ProduceRequest& request) const {
  const QueueRule* rule = rules_.find(request.queue);
  request.queue_ordered = rule != nullptr && rule->ordered;
  request.queue_limited = rule != nullptr && rule->limited();
}

// A number that was stored as a waiting record must wait again when it is repeated. The ledger may
// have made a task of the first record, and a plain confirmation would name a different task.
void ProduceService::note_waited(ProduceRequest& request) const {
  request.waited.clear();
  if (!request.producer || request.moved || request.queue_ordered) return;
  if (dedup_->is_new_from(request.producer, request.seq)) return;
  for (std::size_t item = 0; item < request.payloads.size(); ++item) {
    if (dedup_->waited(request.producer, request.seq_of(item))) request.waited.insert(item);
  }
}

void ProduceService::handle(ProduceRequest& request) {
  read_rule(request);
  note_waited(request);
  order_.begin(request.connection(), request.producer, request.resolved_below);
  request.caller.confirm_from =
      request.caller.arrived + pacer_.delay(context_.loop.now(), options_.consumer_load());
  if (ProduceOutcome refused = refusal(request); refused.code != ErrorCode::kOk) {
    return refuse_all(request, std::move(refused));
  }
  request.memory = check_memory();
  if (!request.memory.ok() && !rules_.is_memory_exhausted()) rules_.known_keys().ask(request);
  store(request);
}

ProduceOutcome ProduceService::refusal(const ProduceRequest& request) {
  if (draining_) return {.code = ErrorCode::kUnavailable, .message = "the manager is stopping"};
  if (log_ == nullptr || !may_append_()) {
    // A full disk makes a manager give up its shard.
    if (disk_.is_low()) return refused_item(disk_.admit(0).with_code(ErrorCode::kUnavailable));
    return {.code = ErrorCode::kUnavailable,
            .message =
                "this manager is not registered with the center yet, or does not lead its shard, "
                "as for a minute after its disk was full or slow",
            .cause = ErrorCause::kCannotStore};
  }
  if (log_->is_stalled()) return {.code = ErrorCode::kUnavailable, .message = kShardStalled};
  if (!rules_.known()) {
    return {.code = ErrorCode::kRetryLater,
            .message = "this manager does not know the rules of the queues yet",
            .retry_after_ms = kProduceRetryAfterMs / 10};
  }
  // A queue that has got tasks from here needs no question to the center, which may be away.
  // A subscription or a schedule was held to the limit of queues when it was made.
  const bool exists =
      request.is_marked || (!rules_.has_room_for_queues() && sender_.reporter() != nullptr &&
                            sender_.reporter()->find_queue(request.queue));
  if (const Status name = exists ? Status() : rules_.check_name(request.queue); !name.ok())
    return refused_item(name, kProduceRetryAfterMs / 10);
  std::size_t waits = 0;
  if (!request.is_plain()) {
    for (std::size_t item = 0; item < request.payloads.size(); ++item) {
      waits += request.waits(item) ? 1 : 0;
    }
  }
  if (waits > 0 && waits_.undecided_items() + waits > options_.waiting_max) {
    return {.code = ErrorCode::kRetryLater,
            .message = "too many tasks wait for the center",
            .retry_after_ms = kProduceRetryAfterMs};
  }
  if (is_overloaded(request.caller.arrived)) {
    return {.code = ErrorCode::kRetryLater,
            .message = "this manager is overloaded: tasks arrive faster than its disk takes them",
            .retry_after_ms = kProduceRetryAfterMs / 10};
  }
  if (request.caller.confirm_from - request.caller.arrived > SurplusPacer::kDelayMax) {
    return {.code = ErrorCode::kRetryLater,
            .message = "this manager is overloaded: more tasks would only slow its consumers",
            .retry_after_ms = kProduceRetryAfterMs / 10};
  }
  if (const Status room = disk_.admit(request.bytes()); !room.ok())
    return refused_item(room, kProduceRetryAfterMs);
  return {};
}

bool ProduceService::is_overloaded(MonoTime now) const {
  return unsynced_bytes_ > options_.overload_bytes &&
         now - durable_queue_.front().caller.arrived >= options_.overload_wait;
}

// Called when a whole request gets a retriable error. Keeps the producer's later ordered items
// from overtaking the first ordered item of this request.
void ProduceService::close_gate(const ProduceRequest& request) {
  for (std::size_t item = 0; item < request.payloads.size(); ++item) {
    if (!request.ordered(item) || request.refused.contains(item)) continue;
    order_.refused(request.connection(), request.producer, request.seq_of(item));
    return;
  }
}

void ProduceService::refuse_all(const ProduceRequest& request, ProduceOutcome refused) {
  refused.count = request.payloads.size();
  if (is_retriable(refused.code)) close_gate(request);
  answers_.send(request.caller, {&refused, 1}, ShardId());
}

void ProduceService::store(ProduceRequest& request) {
  ProduceNumbers numbers{request.producer, request.seq, request.resolved_below,
                         request.payloads.size(), request.moved};
  auto admitted = admit_produce(*dedup_, numbers, context_.loop.now(), [&](std::size_t item) {
    return content_hash(request.payloads[item]);
  });
  if (!admitted.ok()) {
    const bool again = is_retriable(admitted.status().code());
    if (again) close_gate(request);
    return request.caller.reply.fail(admitted.status(), Millis(again ? kProduceRetryAfterMs : 0));
  }
  attributes_.queue = request.queue;
  attributes_.user = sender_.takes_users() ? std::string_view(request.user) : "";
  attributes_.producer = numbers.producer;
  attributes_.moved = numbers.moved;
  attributes_.maybe_at = request.maybe_at;

  WhenDurable stored{.caller = request.caller, .shard = log_->shard(), .bytes = request.bytes()};
  for (const AdmittedRun& run : admitted.value()) append(request, run, stored);
  if (request.queue_limited) rules_.end_request();
  if (std::any_of(stored.outcomes.begin(), stored.outcomes.end(),
                  [](const ProduceOutcome& run) { return run.waits; })) {
    stored.waiting = waits_.add(request, stored.shard, std::exchange(stored.outcomes, {}));
  }
  enqueue(std::move(stored));
}

// Appends the items of one admitted run, skipping those that are refused.
void ProduceService::append(ProduceRequest& request, const AdmittedRun& run, WhenDurable& stored) {
  if (run.fate != ItemFate::kAppend) {
    order_.decided(request.connection(), attributes_.producer, request.seq_of(run.item), run.count);
  }
  if (run.fate == ItemFate::kConflict) {
    stored.lsn = std::max(stored.lsn, run.lsn);
    stored.outcomes.push_back({run.count, ErrorCode::kConflict, TaskId(),
                               "another payload was produced with this sequence number"});
    return;
  }
  if (run.fate == ItemFate::kStored) {
    stored.lsn = std::max(stored.lsn, run.lsn);
    stored.outcomes.push_back({run.count, ErrorCode::kOk, TaskId(stored.shard, run.offset)});
    context_.metrics.tasks_repeated += run.count;
    return;
  }
  const std::size_t first =
      run.item + (request.is_plain() ? append_plain(request, run, stored) : 0);
  // Items with equal options share a run in the log. A task with a key gets its own run.
  const auto goes_on = [&request](std::size_t item) {
    const TaskOptions& options = request.options_of(item);
    return options.key.empty() && request.waits(item) == request.waits(item - 1) &&
           (request.options.size() == 1 || options == request.options_of(item - 1));
  };
  const std::size_t end = run.item + run.count;
  std::size_t begin = first;
  for (std::size_t item = first; item < end; ++item) {
    ProduceOutcome verdict = judge(request, item);
    const bool refused = verdict.code != ErrorCode::kOk;
    if (item > begin && (refused || !goes_on(item))) {
      append_run(request, begin, item, stored);
      begin = item;
    }
    if (!refused) continue;
    const bool is_full = request.is_plain() && verdict.code == ErrorCode::kRetryLater;
    refuse(request, item, std::move(verdict), stored);
    // Refusing must be cheap in an overload. Further items of the same size fare the same.
    const auto& payloads = request.payloads;
    while (is_full && item + 1 < end && payloads[item + 1].size() == payloads[item].size()) {
      ++item;
      ++stored.outcomes.back().count;
    }
    begin = item + 1;
  }
  if (begin < end) append_run(request, begin, end, stored);
}

// Appends the first items of the run together, as far as none is refused. Returns their number.
std::size_t ProduceService::append_plain(const ProduceRequest& request, const AdmittedRun& run,
                                         WhenDurable& stored) {
  const auto payloads = std::span(request.payloads).subspan(run.item, run.count);
  const std::size_t largest =
      std::ranges::max(payloads, {}, [](std::string_view one) { return one.size(); }).size();
  if (largest > options_.payload_bytes_max || !request.memory.ok()) return 0;
  if (request.queue_limited && !rules_.may_ever_take(request.queue, largest)) return 0;
  const std::size_t count =
      request.queue_limited ? rules_.take_first(request.queue, payloads) : run.count;
  if (count == 0) return 0;
  order_.decided(request.connection(), request.producer, request.seq_of(run.item), count);
  append_run(request, run.item, run.item + count, stored);
  return count;
}

// If this returns ok, the item must be appended, because queue credit was taken for it.
ProduceOutcome ProduceService::judge(const ProduceRequest& request, std::size_t item) {
  if (!request.refused.empty()) {
    const auto refused = request.refused.find(item);
    if (refused != request.refused.end()) return refused->second;
  }
  const std::size_t bytes = request.payloads[item].size();
  if (bytes > options_.payload_bytes_max) {
    return {1, ErrorCode::kTooLarge, TaskId(), "the payload is over the limit"};
  }
  // The ledger identifies a waiting record by its producer and number.
  if (request.waits(item) && !attributes_.producer) {
    return {1, ErrorCode::kInvalidArgument, TaskId(),
            "a task that waits for the ledger (it has a key, an ordering key, `after`, a parent, "
            "or an ordered queue) must name its producer and sequence number"};
  }
  if (request.ordered(item)) {
    const auto closed = order_.closed_at(request.connection(), attributes_.producer);
    if (closed && request.seq_of(item) > *closed) {
      return {1, ErrorCode::kRetryLater, TaskId(),
              "an earlier task was refused, and this one must not overtake it: produce again "
              "from number " +
                  std::to_string(closed->value()),
              kProduceRetryAfterMs / 10};
    }
  }
  if (!request.options_of(item).key.empty() && rules_.are_keys_used_up(request.queue)) {
    return {1, ErrorCode::kRetryLater, TaskId(),
            "the cluster cannot remember more idempotency keys of this queue until some expire: "
            "lower its key_window, or finish, cancel or discard its tasks",
            kProduceRetryAfterMs};
  }
  if (request.queue_limited && !rules_.may_ever_take(attributes_.queue, bytes)) {
    return {1, ErrorCode::kTooLarge, TaskId(), rules_.final_refusal(attributes_.queue)};
  }
  if (!request.memory.ok() && !may_use_reserve(request, item))
    return refused_item(request.memory, kProduceRetryAfterMs);
  if (request.queue_limited && !rules_.take_for(request, item)) {
    return refused_item(rules_.refusal(attributes_.queue),
                        rules_.retry_after_ms(attributes_.queue));
  }
  order_.decided(request.connection(), attributes_.producer, request.seq_of(item), 1);
  return {1};
}

// A running task may need to send tasks in order to finish. The other items here are, or may be,
// repetitions of a task that exists, and only the ledger can tell their producer.
bool ProduceService::may_use_reserve(const ProduceRequest& request, std::size_t item) const {
  if (rules_.is_memory_exhausted()) return false;
  const TaskOptions& options = request.options_of(item);
  return options.parent || request.from_handler || request.moved ||
         (request.producer && dedup_->waited(request.producer, request.seq_of(item))) ||
         rules_.known_keys().has(request.queue, options.key);
}

void ProduceService::refuse(const ProduceRequest& request, std::size_t item, ProduceOutcome verdict,
                            WhenDurable& stored) {
  if (!is_retriable(verdict.code)) {
    order_.decided(request.connection(), attributes_.producer, request.seq_of(item), 1);
  } else if (request.ordered(item)) {
    order_.refused(request.connection(), attributes_.producer, request.seq_of(item));
  }
  ProduceOutcome* last = stored.outcomes.empty() ? nullptr : &stored.outcomes.back();
  if (last != nullptr && last->code == verdict.code && last->message == verdict.message) {
    ++last->count;
  } else {
    stored.outcomes.push_back(std::move(verdict));
  }
}

void ProduceService::append_run(const ProduceRequest& request, std::size_t begin, std::size_t end,
                                WhenDurable& stored) {
  attributes_.seq = request.seq_of(begin);
  attributes_.options = request.options_of(begin);
  if (Millis& delay = attributes_.options.delay; delay > Millis(0) && !sender_.takes_delays())
    attributes_.options.not_before =
        WallTime{request.taken.wall.ms + std::exchange(delay, Millis(0)).count()};
  attributes_.taken = attributes_.options.delay > Millis(0) ? request.taken : MachineTime();
  if (TaskOptions& options = attributes_.options; !options.name.empty())
    options.tombstone =
        sender_.takes_tombstone_flags() ? flag_to_store(options) : TombstoneFlag::kByName;
  attributes_.waits = request.waits(begin);
  const std::span payloads(request.payloads.data() + begin, end - begin);
  const auto appended = log_->append_tasks(attributes_, payloads);
  if (attributes_.producer && attributes_.waits && !attributes_.moved) {
    dedup_->record_waiting(attributes_.producer, attributes_.seq, payloads.size());
  } else if (attributes_.producer && !attributes_.waits) {
    dedup_->record(attributes_.producer, attributes_.seq, appended.first, appended.content_hash,
                   appended.lsn);
  }
  CreditAmount amount{payloads.size(), 0};
  for (const std::string_view payload : payloads) amount.bytes += payload.size();
  pacer_.stored(task_weight(payloads.size(), amount.bytes));
  if (request.queue_limited)
    rules_.stored(attributes_.queue, Offset(appended.first.value() + payloads.size()), amount);

  note_appended(attributes_, appended, stored).resolved_below = request.resolved_below;
  stored.outcomes.push_back({.count = payloads.size(),
                             .first = TaskId(stored.shard, appended.first),
                             .waits = attributes_.waits});
}

ReportRun& ProduceService::note_appended(const TaskAttributes& attributes,
                                         const LogWriter::Appended& appended, WhenDurable& stored) {
  ReportRun& report = stored.reports.emplace_back(report_run(attributes, appended.content_hash));
  report.first = appended.first;
  report.crc_last = appended.crc_last;
  report.stored_at = context_.loop.wall_now();
  stored.lsn = std::max(stored.lsn, appended.lsn);
  return report;
}

// ---- durable ------------------------------------------------------------------------------------

void ProduceService::enqueue(WhenDurable stored) {
  if (stored.lsn <= log_->durable_lsn() && stored.reports.empty()) {
    if (stored.waiting == 0) answers_.send(stored.caller, stored.outcomes, stored.shard);
    return;
  }
  // Keep the queue ordered: a repeated request may name an earlier batch, but waits for the latest.
  stored.lsn = std::max(stored.lsn, durable_asked_);
  const Lsn lsn = stored.lsn;
  unsynced_bytes_ += stored.bytes;
  durable_queue_.push_back(std::move(stored));
  if (lsn == durable_asked_) return;
  durable_asked_ = lsn;
  log_->when_durable(lsn, context_.guarded([this, lsn, log = log_](Status status) {
    if (log == log_) on_durable(lsn, status);
  }));
}

void ProduceService::on_durable(Lsn lsn, const Status& status) {
  // Confirm nothing after a failed write. The node is about to exit, or has lost the lead.
  if (!status.ok()) return;
  while (!durable_queue_.empty() && durable_queue_.front().lsn <= lsn) {
    WhenDurable& front = durable_queue_.front();
    if (front.waiting == 0 && !front.is_marked)
      answers_.send(front.caller, front.outcomes, front.shard);
    for (ReportRun& run : front.reports) sender_.stored(std::move(run));
    if (front.waiting != 0) waits_.on_durable(front.waiting);
    unsynced_bytes_ -= front.bytes;
    durable_queue_.pop_front();
  }
  sender_.pump();
}

}  // namespace baton::manager
