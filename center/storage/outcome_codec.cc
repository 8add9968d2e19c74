#include "center/storage/outcome_codec.h"

#include "center/storage/wire_values.h"

namespace baton::center {
namespace {

void encode(const SimpleOutcome& outcome, v1::Outcome* out) {
  set_status(outcome.status, out->mutable_simple());
}

void encode(const EnrollOutcome& outcome, v1::Outcome* out) {
  v1::EnrollOutcome* wire = out->mutable_enroll();
  set_status(outcome.status, wire);
  to_wire(outcome.cluster, wire->mutable_cluster());
  wire->set_shard(outcome.shard.value());
  wire->set_created_hi(outcome.created_hi.value());
  wire->set_epoch(outcome.epoch.value());
  wire->set_has_rivals(outcome.has_rivals);
  wire->set_awaits_copies(outcome.awaits_copies);
}

void encode(const RegisterOutcome& outcome, v1::Outcome* out) {
  v1::RegisterOutcome* wire = out->mutable_register_();
  wire->set_result(static_cast<v1::RegisterResult>(outcome.result));
  wire->set_created_hi(outcome.created_hi.value());
  wire->set_incarnation(outcome.incarnation.value());
  wire->set_epoch(outcome.epoch.value());
  to_wire(outcome.life, wire->mutable_life());
  for (const LifeStart& start : outcome.starts) {
    v1::LifeStart* added = wire->add_start();
    added->set_epoch(start.epoch.value());
    added->set_from(start.from.value());
  }
}

void encode(const CreatedOutcome& outcome, v1::Outcome* out) {
  v1::CreatedOutcome* wire = out->mutable_created();
  wire->set_code(to_wire(outcome.status.code()));
  wire->set_created_hi(outcome.created_hi.value());
  for (const Winner& winner : outcome.winners) {
    v1::Winner* item = wire->add_winner();
    item->set_offset(winner.offset.value());
    item->set_task(winner.task.value());
    item->set_code(to_wire(winner.code));
    item->set_duplicate(winner.duplicate);
    item->set_state(static_cast<v1::TaskState>(winner.state));
  }
  for (const auto& [name, id] : outcome.queues) {
    v1::QueueIdentity* queue = wire->add_queue();
    queue->set_name(name);
    queue->set_id(id.value());
  }
}

void encode(const AttachOutcome& outcome, v1::Outcome* out) {
  to_wire(outcome, out->mutable_attach());
}

void encode(const OperationsOutcome& outcome, v1::Outcome* out) {
  to_wire(outcome, out->mutable_operations());
}

void encode(const HeartbeatOutcome& outcome, v1::Outcome* out) {
  to_wire(outcome, out->mutable_heartbeat());
}

void encode(const ActOutcome& outcome, v1::Outcome* out) {
  v1::ActOutcome* wire = out->mutable_act();
  for (const ActedItem& from : outcome.items) {
    v1::ActedItem* item = wire->add_item();
    set_status(from.status, item);
    item->set_state(static_cast<v1::TaskState>(from.state));
    item->set_ignored(from.ignored);
  }
}

void encode(const PurgeOutcome& outcome, v1::Outcome* out) {
  set_status(outcome.status, out->mutable_purge());
  out->mutable_purge()->set_tasks(outcome.tasks);
}

void encode(const BorrowOutcome& outcome, v1::Outcome* out) {
  v1::BorrowOutcome* wire = out->mutable_borrow();
  set_status(outcome.status, wire);
  wire->set_tasks(outcome.tasks);
  wire->set_bytes(outcome.bytes);
  to_wire(outcome.rule, wire->mutable_rule());
}

template <class T>
T refused(const Status& status) {
  T outcome;
  outcome.status = status;
  return outcome;
}

}  // namespace

void encode_outcome(const Outcome& outcome, v1::Outcome* wire, bool runs) {
  wire->Clear();
  if (const auto* operations = std::get_if<OperationsOutcome>(&outcome))
    return to_wire(*operations, wire->mutable_operations(), runs);
  std::visit([wire](const auto& kind) { encode(kind, wire); }, outcome);
}

void encode_refusal(const v1::Command& command, const Status& status, v1::Outcome* wire) {
  wire->Clear();
  switch (command.kind_case()) {
    case v1::Command::kEnroll:
      return encode(refused<EnrollOutcome>(status), wire);
    case v1::Command::kRegister:
      return encode(RegisterOutcome{}, wire);
    case v1::Command::kCreated:
    case v1::Command::kLead:
      return encode(refused<CreatedOutcome>(status), wire);
    case v1::Command::kAttach:
      return encode(refused<AttachOutcome>(status), wire);
    case v1::Command::kHeartbeat:
      return encode(refused<HeartbeatOutcome>(status), wire);
    case v1::Command::kOperations: {
      OperationsOutcome outcome;
      const auto& operations = command.operations().operation();
      const bool counts_valid = count_operations(operations).ok();
      for (const v1::LedgerOperation& operation : operations) {
        unfold_run(refused_operation(OpSeq(operation.seq()), status),
                   counts_valid ? run_size(operation) : 1, outcome.outcomes);
      }
      return encode(outcome, wire);
    }
    case v1::Command::kActOn: {
      ActOutcome outcome;
      for (int i = 0; i < command.act_on().task_size(); ++i) outcome.items.push_back({status});
      return encode(outcome, wire);
    }
    case v1::Command::kPurge:
      return encode(refused<PurgeOutcome>(status), wire);
    case v1::Command::kBorrow:
      return encode(refused<BorrowOutcome>(status), wire);
    default:
      return encode(SimpleOutcome{status}, wire);
  }
}

}  // namespace baton::center
