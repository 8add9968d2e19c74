#include <algorithm>
#include <string>
#include <utility>

#include "center/storage/command_codec.h"
#include "center/storage/wire_values.h"
#include "common/base/agent_rules.h"
#include "common/base/generations.h"
#include "common/base/limits.h"
#include "common/base/task_signal.h"
#include "common/base/wire/wire_catalog.h"
#include "common/base/wire/wire_ledger.h"
#include "common/base/wire/wire_options.h"

namespace baton::center {
namespace {

// The longest host name (253 bytes) plus a port.
constexpr std::size_t kAddressBytesMax = 260;

Status invalid(const char* what) { return Status(ErrorCode::kInvalidArgument, what); }

Status check(bool condition, const char* what) { return condition ? Status() : invalid(what); }

bool is_shard(std::uint32_t shard) { return shard >= 1 && shard <= kShardIdMax; }
bool is_offset(std::uint64_t offset) { return offset >= 1 && offset <= kOffsetMax; }
// A bound may be one past the last offset.
bool is_bound(std::uint64_t offset) { return offset >= 1 && offset <= kOffsetMax + 1; }
bool is_uuid(const v1::Uuid& uuid) { return uuid.hi() != 0 || uuid.lo() != 0; }
bool is_task(std::uint64_t task) { return TaskId(task).valid(); }

Result<Command> decode(const v1::Enroll& wire) {
  BATON_RETURN_IF_ERROR(check(is_uuid(wire.store()), "enroll: no store"));
  BATON_RETURN_IF_ERROR(validate_manager_name(wire.name()));
  BATON_RETURN_IF_ERROR(
      check(wire.address().size() <= kAddressBytesMax, "enroll: address too long"));
  BATON_RETURN_IF_ERROR(check(wire.sealed() <= kShardIdMax, "enroll: sealed is not a valid shard"));
  return Command(Enroll{StoreId(from_wire(wire.store())), wire.name(), wire.address(),
                        ShardId(wire.sealed())});
}

Result<Command> decode(const v1::Register& wire) {
  BATON_RETURN_IF_ERROR(check(is_shard(wire.shard()), "register: no shard"));
  BATON_RETURN_IF_ERROR(check(is_uuid(wire.store()), "register: no store"));
  BATON_RETURN_IF_ERROR(check(wire.epoch() >= 1, "register: no epoch"));
  BATON_RETURN_IF_ERROR(check(is_uuid(wire.life()), "register: no life"));
  BATON_RETURN_IF_ERROR(check(is_bound(wire.next_offset()), "register: next_offset out of range"));
  BATON_RETURN_IF_ERROR(
      check(is_bound(wire.created_hi_seen()), "register: created_hi_seen out of range"));
  BATON_RETURN_IF_ERROR(
      check(wire.address().size() <= kAddressBytesMax, "register: address too long"));
  return Command(Register{.shard = ShardId(wire.shard()),
                          .store = StoreId(from_wire(wire.store())),
                          .epoch = Epoch(wire.epoch()),
                          .life = Life(from_wire(wire.life())),
                          .next_offset = Offset(wire.next_offset()),
                          .created_hi_seen = Offset(wire.created_hi_seen()),
                          .crc_below = wire.crc_below(),
                          .address = wire.address(),
                          .written_epoch = Epoch(wire.written_epoch()),
                          .keeps_copies = wire.keeps_copies()});
}

Result<Command> decode(const v1::Lead& wire) {
  constexpr int kSeatsMax = 16;
  BATON_RETURN_IF_ERROR(check(is_shard(wire.shard()), "lead: no shard"));
  BATON_RETURN_IF_ERROR(check(wire.term() >= 1, "lead: no term"));
  BATON_RETURN_IF_ERROR(check(is_offset(wire.end()), "lead: end out of range"));
  BATON_RETURN_IF_ERROR(check(wire.seat_size() <= kSeatsMax, "lead: too many seats"));
  Lead lead{
      ShardId(wire.shard()), Epoch(wire.term()), Offset(wire.end()),   wire.roster_version(), {},
      wire.appends(),        wire.empty(),       Offset(wire.began()), wire.went_back()};
  BATON_RETURN_IF_ERROR(check(lead.began <= lead.end, "lead: began out of range"));
  for (const v1::LeadSeat& seat : wire.seat()) {
    BATON_RETURN_IF_ERROR(check(seat.id() != 0 && is_uuid(seat.store()), "lead: an empty seat"));
    lead.seats.push_back({seat.id(), StoreId(from_wire(seat.store())), seat.voter()});
  }
  return Command(std::move(lead));
}

Result<Command> decode(const v1::PlaceCopy& wire) {
  BATON_RETURN_IF_ERROR(check(is_shard(wire.shard()), "place_copy: no shard"));
  return Command(PlaceCopy{ShardId(wire.shard()), StoreId(from_wire(wire.to())),
                           StoreId(from_wire(wire.from()))});
}

Result<Command> decode(const v1::CenterSet& wire) {
  const bool keeps_replicas = wire.replicas() == 0 && wire.has_repair_after_ms();
  BATON_RETURN_IF_ERROR(
      check(keeps_replicas || wire.replicas() == 1 || wire.replicas() == kCopiesOfShard,
            "a shard has 1 or 3 copies"));
  if (!wire.has_repair_after_ms()) return Command(SetReplicas{wire.replicas()});
  const Millis after = millis_from_wire(wire.repair_after_ms());
  BATON_RETURN_IF_ERROR(
      check(after == Millis(0) || (after >= kRepairAfterMin && after <= kRepairAfterMax),
            "repair_after must be between 1 second and 365 days, or off"));
  return Command(SetReplicas{wire.replicas(), after});
}

Result<Command> decode(const v1::SetManager& wire) {
  BATON_RETURN_IF_ERROR(validate_manager_name(wire.name()));
  if (!wire.zone().empty()) BATON_RETURN_IF_ERROR(validate_zone_name(wire.zone()));
  SetManager command{.name = wire.name(), .close_shard = ShardId(wire.close_shard())};
  if (wire.has_draining()) command.draining = wire.draining();
  if (wire.has_zone()) command.zone = wire.zone();
  return Command(std::move(command));
}

Result<Command> decode(const v1::RestoreBackup& wire) {
  BATON_RETURN_IF_ERROR(check(is_uuid(wire.cluster()), "restore_backup: no cluster"));
  RestoreBackup command{ClusterId(from_wire(wire.cluster())), {}, wire.continues_topics()};
  for (const v1::RestoredShard& shard : wire.shard()) {
    const bool follows =
        command.shards.empty() || command.shards.back().shard.value() < shard.shard();
    BATON_RETURN_IF_ERROR(
        check(is_shard(shard.shard()) && follows, "restore_backup: a shard out of order"));
    BATON_RETURN_IF_ERROR(check(is_offset(shard.end()), "restore_backup: end out of range"));
    command.shards.push_back(
        {ShardId(shard.shard()), StoreId(from_wire(shard.store())), Offset(shard.end())});
  }
  return Command(std::move(command));
}

Result<Command> decode(const v1::RecoverShard& wire) {
  BATON_RETURN_IF_ERROR(check(is_shard(wire.shard()), "recover_shard: no shard"));
  BATON_RETURN_IF_ERROR(check(is_offset(wire.end()), "recover_shard: end out of range"));
  return Command(
      RecoverShard{ShardId(wire.shard()), StoreId(from_wire(wire.store())), Offset(wire.end())});
}

Result<Mark> decode_mark(const v1::Mark& wire, bool may_stay = false) {
  const bool moves = wire.from() < wire.to() || (may_stay && wire.from() == wire.to());
  BATON_RETURN_IF_ERROR(check(wire.item().size() <= kCatalogNameBytesMax && moves,
                              "a mark names an item, and moves forward"));
  return mark_from_wire(wire);
}

Status check_producer(const v1::CreatedRun& wire) {
  if (!is_uuid(wire.producer()))
    return check(!wire.waits() || wire.has_mark(), "created: a waiting run has no producer");
  // Managers run the same check before confirming, so a confirmed task is never refused here.
  BATON_RETURN_IF_ERROR(validate_producer_seqs(wire.seq(), wire.count()));
  // The content hash distinguishes a repetition from another task with the same sequence number.
  const int hashes = wire.waits() ? static_cast<int>(wire.count()) : 0;
  return check(wire.content_hash_size() == hashes,
               "created: content_hash must be one per waiting task");
}

// Managers run the same checks before confirming, so a confirmed task is never refused here.
Status check_options(const v1::CreatedRun& wire, const TaskOptions& options) {
  BATON_RETURN_IF_ERROR(validate_task_options(options));
  BATON_RETURN_IF_ERROR(check(options.key.empty(), "created: options must not contain the key"));
  const int keys = static_cast<int>(2 * wire.count());
  BATON_RETURN_IF_ERROR(check(wire.key_hash_size() == 0 || wire.key_hash_size() == keys,
                              "created: key_hash must be two per task"));
  const int sizes = wire.payload_bytes_size();
  BATON_RETURN_IF_ERROR(check(sizes <= 1 || sizes == static_cast<int>(wire.count()),
                              "created: payload_bytes must be one, or one per task"));
  const bool needs_ledger = options.waits_for_ledger() || wire.key_hash_size() > 0;
  return check(!needs_ledger || wire.waits() || wire.is_void() || wire.unreadable(),
               "created: a task with a key, an order or relations must wait for the ledger");
}

Result<CreatedRun> decode_run(const v1::CreatedRun& wire) {
  BATON_RETURN_IF_ERROR(check(wire.count() >= 1 && wire.count() <= kCreatedTasksMax,
                              "created: count of a run out of range"));
  if (wire.queue().empty()) {
    BATON_RETURN_IF_ERROR(check(wire.queue_id() != 0, "created: no queue"));
  } else {
    BATON_RETURN_IF_ERROR(validate_queue_name(wire.queue()));
  }
  BATON_RETURN_IF_ERROR(check(wire.priority() >= kPriorityMin && wire.priority() <= kPriorityMax,
                              "created: priority out of range"));
  BATON_RETURN_IF_ERROR(check_producer(wire));
  BATON_RETURN_IF_ERROR(check(wire.maybe_at_size() <= static_cast<int>(kMaybeAtMax),
                              "created: too many shards in maybe_at"));

  CreatedRun run{.count = wire.count(),
                 .stored = WallTime{wire.wall_ms()},
                 .queue = wire.queue(),
                 .queue_id = QueueId(wire.queue_id()),
                 .priority = wire.priority(),
                 .producer = ProducerId(from_wire(wire.producer())),
                 .seq = ProducerSeq(wire.seq()),
                 .resolved_below = ProducerSeq(wire.resolved_below()),
                 .waits = wire.waits(),
                 .is_void = wire.is_void(),
                 .maybe_at = {},
                 .content_hash = {wire.content_hash().begin(), wire.content_hash().end()},
                 .unreadable = wire.unreadable(),
                 .options = task_options_from_wire(wire.options()),
                 .key_hash = {},
                 .payload_bytes = {wire.payload_bytes().begin(), wire.payload_bytes().end()},
                 .only_waits = wire.only_waits(),
                 .user = wire.user()};
  BATON_RETURN_IF_ERROR(check_options(wire, run.options));
  if (wire.has_mark()) {
    BATON_ASSIGN_OR_RETURN(run.mark, decode_mark(wire.mark()));
  }
  for (int i = 0; i + 1 < wire.key_hash_size(); i += 2) {
    run.key_hash.push_back(Uuid{wire.key_hash(i), wire.key_hash(i + 1)});
  }
  for (const std::uint32_t shard : wire.maybe_at()) {
    BATON_RETURN_IF_ERROR(check(is_shard(shard), "created: maybe_at contains an invalid shard"));
    run.maybe_at.emplace_back(shard);
  }
  return run;
}

Result<Command> decode(const v1::Created& wire) {
  BATON_RETURN_IF_ERROR(check(is_shard(wire.shard()), "created: no shard"));
  BATON_RETURN_IF_ERROR(check(wire.epoch() >= 1, "created: no epoch"));
  BATON_RETURN_IF_ERROR(check(is_offset(wire.from()), "created: from out of range"));
  BATON_RETURN_IF_ERROR(
      check(wire.durable_end() <= kOffsetMax + 1, "created: durable_end out of range"));

  Created created{.shard = ShardId(wire.shard()),
                  .epoch = Epoch(wire.epoch()),
                  .from = Offset(wire.from()),
                  .runs = {},
                  .durable_end = Offset(wire.durable_end()),
                  .crc_last = wire.crc_last(),
                  .wall = WallTime{wire.wall_ms()}};
  std::uint64_t tasks = 0;
  created.runs.reserve(static_cast<std::size_t>(wire.run_size()));
  for (const v1::CreatedRun& run : wire.run()) {
    tasks += run.count();
    BATON_RETURN_IF_ERROR(check(tasks <= kCreatedTasksMax, "created: more than 4096 tasks"));
    Result<CreatedRun> decoded = decode_run(run);
    if (!decoded.ok()) return decoded.status();
    created.runs.push_back(std::move(decoded.value()));
  }
  BATON_RETURN_IF_ERROR(
      check(wire.from() + tasks <= kOffsetMax + 1, "created: offsets out of range"));
  return Command(std::move(created));
}

Status check_tokens(const google::protobuf::RepeatedField<std::uint64_t>& tokens, std::size_t max,
                    const char* too_many) {
  return check(tokens.size() <= static_cast<int>(max), too_many);
}

Result<Command> decode(const v1::AttachSession& wire) {
  BATON_RETURN_IF_ERROR(check(is_uuid(wire.session()), "attach: no session"));
  BATON_RETURN_IF_ERROR(check(wire.conn_epoch() >= 1, "attach: no conn_epoch"));
  BATON_RETURN_IF_ERROR(check_tokens(wire.held(), kHeldMax, "attach: more than 5120 tokens held"));
  BATON_RETURN_IF_ERROR(
      check(wire.consumer().size() <= kConsumerNameBytesMax, "attach: consumer name too long"));
  return Command(attach_from_wire(wire));
}

Result<Command> decode(const v1::SessionDemand& wire) {
  BATON_RETURN_IF_ERROR(check(is_uuid(wire.session()), "demand: no session"));
  BATON_RETURN_IF_ERROR(check(wire.conn_epoch() >= 1, "demand: no conn_epoch"));
  BATON_RETURN_IF_ERROR(check(wire.line() >= 1, "demand: no line"));
  BATON_RETURN_IF_ERROR(validate_queue_name(wire.queue()));
  if (wire.lease_ms() != 0) BATON_RETURN_IF_ERROR(validate_lease(Millis(wire.lease_ms())));
  BATON_RETURN_IF_ERROR(check(wire.task() == 0 || is_task(wire.task()), "demand: no such task id"));
  return Command(demand_from_wire(wire));
}

Result<Command> decode(const v1::SessionEndWait& wire) {
  BATON_RETURN_IF_ERROR(check(is_uuid(wire.session()), "end_wait: no session"));
  BATON_RETURN_IF_ERROR(check(wire.conn_epoch() >= 1, "end_wait: no conn_epoch"));
  BATON_RETURN_IF_ERROR(check(wire.line() >= 1, "end_wait: no line"));
  return Command(end_wait_from_wire(wire));
}

Result<Command> decode(const v1::SessionClosed& wire) {
  BATON_RETURN_IF_ERROR(check(is_uuid(wire.session()), "session_closed: no session"));
  BATON_RETURN_IF_ERROR(check(wire.conn_epoch() >= 1, "session_closed: no conn_epoch"));
  return Command(session_closed_from_wire(wire));
}

Status check_operation(const v1::LedgerOperation& wire) {
  BATON_RETURN_IF_ERROR(check(wire.seq() >= 1, "operation: no seq"));
  BATON_RETURN_IF_ERROR(
      check(wire.kind() >= v1::ACK && wire.kind() <= v1::SUSPEND, "operation: unknown kind"));
  BATON_RETURN_IF_ERROR(check(is_task(wire.task()), "operation: no such task id"));
  BATON_RETURN_IF_ERROR(
      check(wire.reason().size() <= kReasonBytesMax, "operation: reason too long"));
  if (wire.kind() == v1::EXTEND) BATON_RETURN_IF_ERROR(validate_lease(Millis(wire.lease_ms())));
  if (wire.result_lsn() != 0) {
    BATON_RETURN_IF_ERROR(
        check(is_shard(wire.result_shard()), "operation: result_shard is not a valid shard"));
    BATON_RETURN_IF_ERROR(
        check(wire.result_bytes() <= kResultBytesMax, "operation: result too large"));
  }
  const Millis delay = millis_from_wire(wire.delay_ms());
  BATON_RETURN_IF_ERROR(check(delay <= kTaskSpanMax, "operation: delay too long"));
  BATON_RETURN_IF_ERROR(check(millis_from_wire(wire.time_limit_ms()) <= kTaskSpanMax,
                              "operation: time limit too long"));
  BATON_RETURN_IF_ERROR(
      check(wire.on_failed_child() <= v1::WAIT, "operation: unknown on_failed_child"));
  BATON_RETURN_IF_ERROR(check(wire.percent() <= 100, "operation: percent over 100"));
  BATON_RETURN_IF_ERROR(
      check(wire.progress().size() <= kTaskTextBytesMax, "operation: progress too long"));
  return wire.signal().empty() ? Status() : validate_signal_name(wire.signal());
}

Status check_operations(const v1::SessionOperations& wire) {
  BATON_RETURN_IF_ERROR(check(is_uuid(wire.session()), "operations: no session"));
  BATON_RETURN_IF_ERROR(count_operations(wire.operation()).status());
  for (const v1::LedgerOperation& operation : wire.operation())
    BATON_RETURN_IF_ERROR(check_operation(operation));
  return {};
}

Result<Command> decode(const v1::SessionOperations& wire) {
  BATON_RETURN_IF_ERROR(check_operations(wire));
  return Command(operations_from_wire(wire));
}

Result<Command> decode(const v1::SessionHeartbeat& wire) {
  BATON_RETURN_IF_ERROR(check(is_uuid(wire.session()), "heartbeat: no session"));
  BATON_RETURN_IF_ERROR(
      check_tokens(wire.token(), kBatchItemsMax, "heartbeat: more than 1024 tokens"));
  return Command(heartbeat_from_wire(wire));
}

Result<Command> decode(const v1::GiveBack& wire) {
  BATON_RETURN_IF_ERROR(check(is_task(wire.task()), "give_back: no such task id"));
  BATON_RETURN_IF_ERROR(check(wire.reason() >= v1::UNDELIVERED && wire.reason() <= v1::STEPS_LOST,
                              "give_back: unknown reason"));
  return Command(give_back_from_wire(wire));
}

Result<Command> decode(const v1::Report& wire) {
  BATON_RETURN_IF_ERROR(check(is_shard(wire.shard()), "report: no shard"));
  BATON_RETURN_IF_ERROR(check(is_bound(wire.durable_end()), "report: durable_end out of range"));
  return Command(Report{ShardId(wire.shard()), Offset(wire.durable_end())});
}

Result<Command> decode(const v1::ProducerDone& wire) {
  BATON_RETURN_IF_ERROR(check(is_uuid(wire.producer()), "producer_done: no producer"));
  return Command(
      ProducerDone{ProducerId(from_wire(wire.producer())), ProducerSeq(wire.resolved_below())});
}

Result<Command> decode(const v1::ShardOffline& wire) {
  BATON_RETURN_IF_ERROR(check(is_shard(wire.shard()), "shard_offline: no shard"));
  return Command(
      ShardOffline{ShardId(wire.shard()), Epoch(wire.epoch()), Life(from_wire(wire.life()))});
}

Result<Command> decode(const v1::Seal& wire) {
  BATON_RETURN_IF_ERROR(check(is_shard(wire.shard()), "seal: no shard"));
  BATON_RETURN_IF_ERROR(check(wire.epoch() >= 1, "seal: no epoch"));
  BATON_RETURN_IF_ERROR(check(is_bound(wire.next_offset()), "seal: next_offset out of range"));
  return Command(Seal{ShardId(wire.shard()), Epoch(wire.epoch()), Life(from_wire(wire.life())),
                      Offset(wire.next_offset()), Offset(wire.others_from())});
}

Result<Command> decode(const v1::TermStart& wire) {
  BATON_RETURN_IF_ERROR(check(wire.term() >= 1, "term_start: no term"));
  BATON_RETURN_IF_ERROR(
      check(wire.generation() <= kGenerationMax.value(), "term_start: generation out of range"));
  TermStart start{Term(wire.term()),        ClusterId(from_wire(wire.cluster())),
                  from_wire(wire.boot()),   millis_from_wire(wire.clock_ms()),
                  WallTime{wire.wall_ms()}, Generation(wire.generation())};
  if (wire.has_away_ms()) start.away = millis_from_wire(wire.away_ms());
  start.replicas = wire.replicas();
  return Command(start);
}

Result<Command> decode(const v1::Tick& wire) {
  BATON_RETURN_IF_ERROR(check(Millis(wire.elapsed_ms()) <= kTickCap, "tick: longer than the cap"));
  return Command(Tick{Millis(wire.elapsed_ms()),
                      WallTime{wire.wall_ms()},
                      Millis(wire.own_off_ms()),
                      {wire.heard().begin(), wire.heard().end()},
                      wire.sets_back()});
}

Result<Command> decode(const v1::Remove& wire) {
  BATON_RETURN_IF_ERROR(validate_manager_name(wire.name()));
  return Command(Remove{wire.name()});
}

Result<Command> decode(const v1::Quarantine& wire) {
  BATON_RETURN_IF_ERROR(check(is_shard(wire.shard()), "quarantine: no shard"));
  BATON_RETURN_IF_ERROR(check(wire.epoch() >= 1, "quarantine: no epoch"));
  BATON_RETURN_IF_ERROR(check(wire.offset_size() <= static_cast<int>(kEntryTasksMax),
                              "quarantine: more than 4096 offsets"));
  Quarantine quarantine{ShardId(wire.shard()), Epoch(wire.epoch()), {}};
  for (const std::uint64_t offset : wire.offset()) {
    BATON_RETURN_IF_ERROR(check(is_offset(offset), "quarantine: offset out of range"));
    quarantine.offsets.emplace_back(offset);
  }
  return Command(std::move(quarantine));
}

Result<Command> decode(const v1::SetQueue& wire) {
  BATON_RETURN_IF_ERROR(validate_queue_name(wire.queue()));
  const QueueChange change = queue_change_from_wire(wire.settings());
  // The ledger validates the combined settings when it applies the change.
  BATON_RETURN_IF_ERROR(check(changed(QueueSettings(), change).keep <= KeepFinished::kAll,
                              "set_queue: unknown keep"));
  return Command(SetQueue{wire.queue(), change});
}

Result<Command> decode(const v1::ActOn& wire) {
  BATON_RETURN_IF_ERROR(
      check(wire.action() >= v1::CANCEL && wire.action() <= v1::SIGNAL, "act_on: unknown action"));
  BATON_RETURN_IF_ERROR(
      check(wire.task_size() >= 1 && wire.task_size() <= static_cast<int>(kBatchItemsMax),
            "act_on: needs 1 to 1024 tasks"));
  BATON_RETURN_IF_ERROR(check(wire.reason().size() <= kReasonBytesMax, "act_on: reason too long"));
  ActOn act = act_from_wire(wire);
  if (act.action == TaskAction::kSignal) BATON_RETURN_IF_ERROR(validate_signal(act.signal));
  return Command(std::move(act));
}

Result<Command> decode(const v1::Purge& wire) {
  BATON_RETURN_IF_ERROR(validate_queue_name(wire.queue()));
  return Command(Purge{wire.queue(), wire.user()});
}

Result<Command> decode(const v1::RemoveQueue& wire) {
  BATON_RETURN_IF_ERROR(validate_queue_name(wire.queue()));
  return Command(RemoveQueue{wire.queue()});
}

Result<Command> decode(const v1::AgentSet& wire) {
  BATON_RETURN_IF_ERROR(validate_agent_name(wire.name()));
  BATON_RETURN_IF_ERROR(
      check(wire.action() >= v1::AGENT_DRAIN && wire.action() <= v1::AGENT_RECOVER,
            "set_agent: unknown action"));
  return Command(SetAgent{wire.name(), static_cast<AgentAction>(wire.action())});
}

Result<Command> decode(const v1::Borrow& wire) {
  BATON_RETURN_IF_ERROR(validate_queue_name(wire.queue()));
  return Command(Borrow{wire.queue(), wire.have_tasks(), wire.have_bytes(), wire.want_tasks(),
                        wire.want_bytes()});
}

Result<Command> decode(const v1::WriteCatalog& wire) {
  BATON_RETURN_IF_ERROR(
      check(wire.item_size() >= 1 && wire.item_size() <= static_cast<int>(kCatalogWriteItemsMax),
            "write_catalog: needs 1 to 64 items"));
  WriteCatalog write;
  for (const v1::CatalogItem& item : wire.item()) {
    const std::string& name = item.name();
    BATON_RETURN_IF_ERROR(check(!name.empty() && name.size() <= kCatalogNameBytesMax,
                                "write_catalog: a name has 1 to 512 bytes"));
    BATON_RETURN_IF_ERROR(check(item.value().size() <= kCatalogValueBytesMax,
                                "write_catalog: a value has at most 4 KiB"));
    BATON_RETURN_IF_ERROR(check(std::ranges::count(write.items, name, &CatalogItem::name) == 0,
                                "write_catalog: a name comes twice"));
    write.items.push_back(catalog_item_from_wire(item));
  }
  write.founder = StoreId(from_wire(wire.founder()));
  if (wire.has_purge()) {
    BATON_ASSIGN_OR_RETURN(const Command purge, decode(wire.purge()));
    write.purge = std::get<Purge>(purge);
  }
  if (wire.has_set_queue()) {
    BATON_ASSIGN_OR_RETURN(const Command set, decode(wire.set_queue()));
    write.set_queue = std::get<SetQueue>(set);
  } else if (wire.has_remove_queue()) {
    BATON_RETURN_IF_ERROR(validate_queue_name(wire.remove_queue().queue()));
    write.remove_queue = {wire.remove_queue().queue()};
  }
  return Command(std::move(write));
}

Result<Command> decode(const v1::MovePosition& wire) {
  BATON_ASSIGN_OR_RETURN(Mark mark, decode_mark(wire.mark(), wire.lost() > 0));
  return Command(MovePosition{std::move(mark), wire.lost()});
}

}  // namespace

Result<Command> decode_command(const v1::Command& wire) {
  switch (wire.kind_case()) {
    case v1::Command::kEnroll:
      return decode(wire.enroll());
    case v1::Command::kRegister:
      return decode(wire.register_());
    case v1::Command::kLead:
      return decode(wire.lead());
    case v1::Command::kPlaceCopy:
      return decode(wire.place_copy());
    case v1::Command::kSetReplicas:
      return decode(wire.set_replicas());
    case v1::Command::kSetManager:
      return decode(wire.set_manager());
    case v1::Command::kRecoverShard:
      return decode(wire.recover_shard());
    case v1::Command::kRestoreBackup:
      return decode(wire.restore_backup());
    case v1::Command::kCreated:
      return decode(wire.created());
    case v1::Command::kAttach:
      return decode(wire.attach());
    case v1::Command::kDemand:
      return decode(wire.demand());
    case v1::Command::kEndWait:
      return decode(wire.end_wait());
    case v1::Command::kOperations:
      return decode(wire.operations());
    case v1::Command::kHeartbeat:
      return decode(wire.heartbeat());
    case v1::Command::kGiveBack:
      return decode(wire.give_back());
    case v1::Command::kReport:
      return decode(wire.report());
    case v1::Command::kProducerDone:
      return decode(wire.producer_done());
    case v1::Command::kShardOffline:
      return decode(wire.shard_offline());
    case v1::Command::kSeal:
      return decode(wire.seal());
    case v1::Command::kTermStart:
      return decode(wire.term_start());
    case v1::Command::kTick:
      return decode(wire.tick());
    case v1::Command::kRemove:
      return decode(wire.remove());
    case v1::Command::kQuarantine:
      return decode(wire.quarantine());
    case v1::Command::kSessionClosed:
      return decode(wire.session_closed());
    case v1::Command::kContinue:
      return Command(Continue{});
    case v1::Command::kSetQueue:
      return decode(wire.set_queue());
    case v1::Command::kActOn:
      return decode(wire.act_on());
    case v1::Command::kPurge:
      return decode(wire.purge());
    case v1::Command::kBorrow:
      return decode(wire.borrow());
    case v1::Command::kRemoveQueue:
      return decode(wire.remove_queue());
    case v1::Command::kSetAgent:
      return decode(wire.set_agent());
    case v1::Command::kWriteCatalog:
      return decode(wire.write_catalog());
    case v1::Command::kMovePosition:
      return decode(wire.move_position());
    case v1::Command::KIND_NOT_SET:
      break;
  }
  return invalid("this center does not know the command");
}

Status check_command(const v1::Command& wire) {
  return wire.has_operations() ? check_operations(wire.operations())
                               : decode_command(wire).status();
}

bool is_center_command(const v1::Command& wire) {
  switch (wire.kind_case()) {
    case v1::Command::kShardOffline:
    case v1::Command::kTermStart:
    case v1::Command::kTick:
    case v1::Command::kRemove:
    case v1::Command::kContinue:
    case v1::Command::kPlaceCopy:
    case v1::Command::kSetReplicas:
    case v1::Command::kSetManager:
    case v1::Command::kRestoreBackup:
    case v1::Command::kRecoverShard:
    case v1::Command::kWriteCatalog:
      return true;
    default:
      return false;
  }
}

std::size_t command_weight(const v1::Command& wire) {
  switch (wire.kind_case()) {
    case v1::Command::kCreated: {
      std::size_t tasks = 0;
      for (const v1::CreatedRun& run : wire.created().run()) tasks += run.count();
      return std::max<std::size_t>(tasks, 1);
    }
    case v1::Command::kAttach:
      return kSessionWindowMax;  // All of the session's claims may be given back.
    case v1::Command::kOperations:
      return 1 + sum_of_run_sizes(wire.operations().operation());
    case v1::Command::kHeartbeat:
      return 1 + static_cast<std::size_t>(wire.heartbeat().token_size());
    case v1::Command::kQuarantine:
      return 1 + static_cast<std::size_t>(wire.quarantine().offset_size());
    case v1::Command::kActOn:
      return 1 + static_cast<std::size_t>(wire.act_on().task_size());
    default:
      return 1;
  }
}

}  // namespace baton::center
