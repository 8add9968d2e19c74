#include <algorithm>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "center/storage/command_codec.h"
#include "center/storage/command_fields.h"
#include "common/base/agent_rules.h"
#include "common/base/generations.h"
#include "common/base/limits.h"
#include "common/base/task_signal.h"
#include "common/base/text/utf8.h"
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

Status check_fields(const v1::Enroll& wire) {
  BATON_RETURN_IF_ERROR(check(is_uuid(wire.store()), "enroll: no store"));
  BATON_RETURN_IF_ERROR(validate_manager_name(wire.name()));
  BATON_RETURN_IF_ERROR(
      check(wire.address().size() <= kAddressBytesMax, "enroll: address too long"));
  return check(wire.sealed() <= kShardIdMax, "enroll: sealed is not a valid shard");
}

Status check_fields(const v1::Register& wire) {
  BATON_RETURN_IF_ERROR(check(is_shard(wire.shard()), "register: no shard"));
  BATON_RETURN_IF_ERROR(check(is_uuid(wire.store()), "register: no store"));
  BATON_RETURN_IF_ERROR(check(wire.epoch() >= 1, "register: no epoch"));
  BATON_RETURN_IF_ERROR(check(is_uuid(wire.life()), "register: no life"));
  BATON_RETURN_IF_ERROR(check(is_bound(wire.next_offset()), "register: next_offset out of range"));
  BATON_RETURN_IF_ERROR(
      check(is_bound(wire.created_hi_seen()), "register: created_hi_seen out of range"));
  return check(wire.address().size() <= kAddressBytesMax, "register: address too long");
}

Status check_fields(const v1::Lead& wire) {
  constexpr int kSeatsMax = 16;
  BATON_RETURN_IF_ERROR(check(is_shard(wire.shard()), "lead: no shard"));
  BATON_RETURN_IF_ERROR(check(wire.term() >= 1, "lead: no term"));
  BATON_RETURN_IF_ERROR(check(is_offset(wire.end()), "lead: end out of range"));
  BATON_RETURN_IF_ERROR(check(wire.seat_size() <= kSeatsMax, "lead: too many seats"));
  BATON_RETURN_IF_ERROR(check(wire.began() <= wire.end(), "lead: began out of range"));
  for (const v1::LeadSeat& seat : wire.seat())
    BATON_RETURN_IF_ERROR(check(seat.id() != 0 && is_uuid(seat.store()), "lead: an empty seat"));
  return {};
}

Status check_fields(const v1::PlaceCopy& wire) {
  return check(is_shard(wire.shard()), "place_copy: no shard");
}

Status check_fields(const v1::CenterSet& wire) {
  const bool keeps_replicas =
      wire.replicas() == 0 && (wire.has_repair_after_ms() || wire.has_finished_max());
  BATON_RETURN_IF_ERROR(
      check(keeps_replicas || wire.replicas() == 1 || wire.replicas() == kCopiesOfShard,
            "a shard has 1 or 3 copies"));
  BATON_RETURN_IF_ERROR(check(!wire.has_finished_max() || (wire.finished_max() >= 1 &&
                                                           wire.finished_max() <= kKeepCountMax),
                              "finished_max must be between 1 and 50000000"));
  const Millis after = millis_from_wire(wire.repair_after_ms());
  return check(after == Millis(0) || (after >= kRepairAfterMin && after <= kRepairAfterMax),
               "repair_after must be between 1 second and 365 days, or off");
}

Status check_fields(const v1::SetManager& wire) {
  BATON_RETURN_IF_ERROR(validate_manager_name(wire.name()));
  return wire.zone().empty() ? Status() : validate_zone_name(wire.zone());
}

Status check_fields(const v1::RestoreBackup& wire) {
  BATON_RETURN_IF_ERROR(check(is_uuid(wire.cluster()), "restore_backup: no cluster"));
  std::uint32_t previous = 0;
  for (const v1::RestoredShard& shard : wire.shard()) {
    BATON_RETURN_IF_ERROR(check(is_shard(shard.shard()) && previous < shard.shard(),
                                "restore_backup: a shard out of order"));
    BATON_RETURN_IF_ERROR(check(is_offset(shard.end()), "restore_backup: end out of range"));
    previous = shard.shard();
  }
  return {};
}

Status check_fields(const v1::RecoverShard& wire) {
  BATON_RETURN_IF_ERROR(check(is_shard(wire.shard()), "recover_shard: no shard"));
  return check(is_offset(wire.end()), "recover_shard: end out of range");
}

Status check_mark(const v1::Mark& wire, bool may_stay = false) {
  const bool moves = wire.from() < wire.to() || (may_stay && wire.from() == wire.to());
  return check(wire.item().size() <= kCatalogNameBytesMax && moves,
               "a mark names an item, and moves forward");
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

Status check_run(const v1::CreatedRun& wire, const TaskOptions& options) {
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
  BATON_RETURN_IF_ERROR(check_options(wire, options));
  if (wire.has_mark()) BATON_RETURN_IF_ERROR(check_mark(wire.mark()));
  return check(std::ranges::all_of(wire.maybe_at(), is_shard),
               "created: maybe_at contains an invalid shard");
}

Status check_fields(const v1::Created& wire) {
  BATON_RETURN_IF_ERROR(check(is_shard(wire.shard()), "created: no shard"));
  BATON_RETURN_IF_ERROR(check(wire.epoch() >= 1, "created: no epoch"));
  BATON_RETURN_IF_ERROR(check(is_offset(wire.from()), "created: from out of range"));
  return check(wire.durable_end() <= kOffsetMax + 1, "created: durable_end out of range");
}

Status check_tokens(const google::protobuf::RepeatedField<std::uint64_t>& tokens, std::size_t max,
                    const char* too_many) {
  return check(tokens.size() <= static_cast<int>(max), too_many);
}

Status check_fields(const v1::AttachSession& wire) {
  BATON_RETURN_IF_ERROR(check(is_uuid(wire.session()), "attach: no session"));
  BATON_RETURN_IF_ERROR(check(wire.conn_epoch() >= 1, "attach: no conn_epoch"));
  BATON_RETURN_IF_ERROR(check_tokens(wire.held(), kHeldMax, "attach: more than 5120 tokens held"));
  return check(wire.consumer().size() <= kConsumerNameBytesMax, "attach: consumer name too long");
}

Status check_fields(const v1::SessionDemand& wire) {
  BATON_RETURN_IF_ERROR(check(is_uuid(wire.session()), "demand: no session"));
  BATON_RETURN_IF_ERROR(check(wire.conn_epoch() >= 1, "demand: no conn_epoch"));
  BATON_RETURN_IF_ERROR(check(wire.line() >= 1, "demand: no line"));
  BATON_RETURN_IF_ERROR(validate_queue_name(wire.queue()));
  if (wire.lease_ms() != 0) BATON_RETURN_IF_ERROR(validate_lease(Millis(wire.lease_ms())));
  return check(wire.task() == 0 || is_task(wire.task()), "demand: no such task id");
}

Status check_fields(const v1::SessionEndWait& wire) {
  BATON_RETURN_IF_ERROR(check(is_uuid(wire.session()), "end_wait: no session"));
  BATON_RETURN_IF_ERROR(check(wire.conn_epoch() >= 1, "end_wait: no conn_epoch"));
  return check(wire.line() >= 1, "end_wait: no line");
}

Status check_fields(const v1::SessionClosed& wire) {
  BATON_RETURN_IF_ERROR(check(is_uuid(wire.session()), "session_closed: no session"));
  return check(wire.conn_epoch() >= 1, "session_closed: no conn_epoch");
}

Status check_operation(const v1::LedgerOperation& wire) {
  BATON_RETURN_IF_ERROR(check(wire.seq() >= 1, "operation: no seq"));
  BATON_RETURN_IF_ERROR(
      check(wire.kind() >= v1::ACK && wire.kind() <= v1::SUSPEND, "operation: unknown kind"));
  BATON_RETURN_IF_ERROR(check(is_task(wire.task()), "operation: no such task id"));
  BATON_RETURN_IF_ERROR(
      check(wire.reason().size() <= kReasonBytesMax, "operation: reason too long"));
  if (wire.kind() == v1::NACK) {
    BATON_RETURN_IF_ERROR(
        check(wire.fingerprint().size() <= kTaskTextBytesMax && is_utf8(wire.fingerprint()),
              "operation: fingerprint too long or not UTF-8"));
  }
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
  BATON_RETURN_IF_ERROR(check(Millis(wire.grace_ms()) <= kGraceMax, "operation: grace too long"));
  BATON_RETURN_IF_ERROR(
      check(wire.on_failed_child() <= v1::WAIT, "operation: unknown on_failed_child"));
  BATON_RETURN_IF_ERROR(check(wire.percent() <= 100, "operation: percent over 100"));
  BATON_RETURN_IF_ERROR(
      check(wire.progress().size() <= kTaskTextBytesMax, "operation: progress too long"));
  if (wire.has_workflow())
    BATON_RETURN_IF_ERROR(validate_workflow_options(from_wire<WorkflowOptions>(wire.workflow())));
  return wire.signal().empty() ? Status() : validate_signal_name(wire.signal());
}

Status check_fields(const v1::SessionOperations& wire) {
  BATON_RETURN_IF_ERROR(check(is_uuid(wire.session()), "operations: no session"));
  BATON_RETURN_IF_ERROR(count_operations(wire.operation()).status());
  for (const v1::LedgerOperation& operation : wire.operation())
    BATON_RETURN_IF_ERROR(check_operation(operation));
  return {};
}

Status check_fields(const v1::SessionHeartbeat& wire) {
  BATON_RETURN_IF_ERROR(check(is_uuid(wire.session()), "heartbeat: no session"));
  return check_tokens(wire.token(), kBatchItemsMax, "heartbeat: more than 1024 tokens");
}

Status check_fields(const v1::GiveBack& wire) {
  BATON_RETURN_IF_ERROR(check(is_task(wire.task()), "give_back: no such task id"));
  return check(wire.reason() >= v1::UNDELIVERED && wire.reason() <= v1::STEPS_LOST,
               "give_back: unknown reason");
}

Status check_fields(const v1::Report& wire) {
  BATON_RETURN_IF_ERROR(check(is_shard(wire.shard()), "report: no shard"));
  return check(is_bound(wire.durable_end()), "report: durable_end out of range");
}

Status check_fields(const v1::ProducerDone& wire) {
  return check(is_uuid(wire.producer()), "producer_done: no producer");
}

Status check_fields(const v1::ShardOffline& wire) {
  return check(is_shard(wire.shard()), "shard_offline: no shard");
}

Status check_fields(const v1::VoidCredit& wire) {
  return check(wire.incarnation() != 0, "void_credit: no incarnation");
}

Status check_fields(const v1::EndDeathNotice& wire) {
  return check(wire.task() != 0, "end_death_notice: no task");
}

Status check_fields(const v1::Seal& wire) {
  BATON_RETURN_IF_ERROR(check(is_shard(wire.shard()), "seal: no shard"));
  BATON_RETURN_IF_ERROR(check(wire.epoch() >= 1, "seal: no epoch"));
  return check(is_bound(wire.next_offset()), "seal: next_offset out of range");
}

Status check_fields(const v1::TermStart& wire) {
  BATON_RETURN_IF_ERROR(check(wire.term() >= 1, "term_start: no term"));
  return check(wire.generation() <= kGenerationMax.value(), "term_start: generation out of range");
}

Status check_fields(const v1::Tick& wire) {
  return check(Millis(wire.elapsed_ms()) <= kTickCap, "tick: longer than the cap");
}

Status check_fields(const v1::Remove& wire) { return validate_manager_name(wire.name()); }

Status check_fields(const v1::Quarantine& wire) {
  BATON_RETURN_IF_ERROR(check(is_shard(wire.shard()), "quarantine: no shard"));
  BATON_RETURN_IF_ERROR(check(wire.epoch() >= 1, "quarantine: no epoch"));
  BATON_RETURN_IF_ERROR(check(wire.offset_size() <= static_cast<int>(kEntryTasksMax),
                              "quarantine: more than 4096 offsets"));
  return check(std::ranges::all_of(wire.offset(), is_offset), "quarantine: offset out of range");
}

Status check_fields(const v1::SetQueue& wire) {
  BATON_RETURN_IF_ERROR(validate_queue_name(wire.queue()));
  const QueueChange change = from_wire<QueueChange>(wire.settings());
  // The ledger validates the combined settings when it applies the change.
  return check(changed(QueueSettings(), change).keep <= KeepFinished::kAll,
               "set_queue: unknown keep");
}

Status check_fields(const v1::ActOn& wire) {
  BATON_RETURN_IF_ERROR(check(wire.action() >= v1::CANCEL && wire.action() <= v1::REQUEST_CANCEL,
                              "act_on: unknown action"));
  BATON_RETURN_IF_ERROR(
      check(wire.task_size() >= 1 && wire.task_size() <= static_cast<int>(kBatchItemsMax),
            "act_on: needs 1 to 1024 tasks"));
  BATON_RETURN_IF_ERROR(check(wire.reason().size() <= kReasonBytesMax, "act_on: reason too long"));
  if (wire.action() == v1::MESSAGE)
    return validate_message(from_wire<TaskMessage>(wire.task_message()));
  return wire.action() == v1::SIGNAL ? validate_signal(from_wire<Signal>(wire.signal())) : Status();
}

Status check_fields(const v1::Purge& wire) { return validate_queue_name(wire.queue()); }

Status check_fields(const v1::RemoveQueue& wire) { return validate_queue_name(wire.queue()); }

Status check_fields(const v1::AgentSet& wire) {
  BATON_RETURN_IF_ERROR(validate_agent_name(wire.name()));
  return check(wire.action() >= v1::AGENT_DRAIN && wire.action() <= v1::AGENT_RECOVER,
               "set_agent: unknown action");
}

Status check_fields(const v1::Borrow& wire) { return validate_queue_name(wire.queue()); }

Status check_fields(const v1::WriteCatalog& wire) {
  BATON_RETURN_IF_ERROR(
      check(wire.item_size() >= 1 && wire.item_size() <= static_cast<int>(kCatalogWriteItemsMax),
            "write_catalog: needs 1 to 64 items"));
  std::set<std::string_view> names;
  for (const v1::CatalogItem& item : wire.item()) {
    const std::string& name = item.name();
    BATON_RETURN_IF_ERROR(check(!name.empty() && name.size() <= kCatalogNameBytesMax,
                                "write_catalog: a name has 1 to 512 bytes"));
    BATON_RETURN_IF_ERROR(check(item.value().size() <= kCatalogValueBytesMax,
                                "write_catalog: a value has at most 4 KiB"));
    BATON_RETURN_IF_ERROR(check(!names.contains(name), "write_catalog: a name comes twice"));
    names.insert(name);
  }
  if (wire.has_purge()) BATON_RETURN_IF_ERROR(check_fields(wire.purge()));
  if (wire.has_set_queue()) return check_fields(wire.set_queue());
  return wire.has_remove_queue() ? check_fields(wire.remove_queue()) : Status();
}

Status check_fields(const v1::MovePosition& wire) {
  return check_mark(wire.mark(), wire.lost() > 0);
}

Status check_fields(const v1::Continue& /*wire*/) { return {}; }

template <class Kind, class Message>
Result<Command> decode_kind(const Message& wire) {
  BATON_RETURN_IF_ERROR(check_fields(wire));
  return Command(from_wire<Kind>(wire));
}

template <>
Result<Command> decode_kind<SessionOperations>(const v1::SessionOperations& wire) {
  BATON_RETURN_IF_ERROR(check_fields(wire));
  return Command(operations_from_wire(wire));
}

template <>
Result<Command> decode_kind<Created>(const v1::Created& wire) {
  BATON_RETURN_IF_ERROR(check_fields(wire));
  Created created = from_wire<Created>(wire);
  std::uint64_t tasks = 0;
  created.runs.reserve(static_cast<std::size_t>(wire.run_size()));
  for (const v1::CreatedRun& message : wire.run()) {
    tasks += message.count();
    BATON_RETURN_IF_ERROR(check(tasks <= kCreatedTasksMax, "created: more than 4096 tasks"));
    CreatedRun& run = created.runs.emplace_back();
    map_fields(message, run);
    BATON_RETURN_IF_ERROR(check_run(message, run.options));
  }
  BATON_RETURN_IF_ERROR(
      check(wire.from() + tasks <= kOffsetMax + 1, "created: offsets out of range"));
  return Command(std::move(created));
}

}  // namespace

Result<Command> decode_command(const v1::Command& wire) {
  switch (wire.kind_case()) {
#define BATON_DECODE(Kind, field, kind_case) \
  case v1::Command::kind_case:               \
    return decode_kind<Kind>(wire.field());
    BATON_FOR_EACH_COMMAND(BATON_DECODE)
#undef BATON_DECODE
    case v1::Command::KIND_NOT_SET:
      break;
  }
  return invalid("this center does not know the command");
}

Status check_command(const v1::Command& wire) {
  return wire.has_operations() ? check_fields(wire.operations()) : decode_command(wire).status();
}

bool is_center_command(const v1::Command& wire) {
  switch (wire.kind_case()) {
    case v1::Command::kShardOffline:
    case v1::Command::kVoidCredit:
    case v1::Command::kEndDeathNotice:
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
