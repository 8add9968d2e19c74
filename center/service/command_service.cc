#include "center/service/command_service.h"

#include <memory>

#include "center/storage/command_codec.h"
#include "center/storage/outcome_codec.h"
#include "center/storage/restore_items.h"
#include "center/storage/wire_values.h"
#include "common/compat/needs.h"

namespace baton::center {
namespace {

// A run takes few bytes, but its outcomes may take as many as those of single acks. So the runs of a
// frame are limited, and count towards the unanswered bytes as if they were written out.
constexpr std::size_t kAcksInRunsMax = 4 * kEntryTasksMax;
constexpr std::size_t kSingleAckBytes = 28;

std::size_t acks_in_runs(const v1::ChannelCommands& request) {
  std::size_t acks = 0;
  for (const v1::Command& command : request.command()) {
    for (const v1::LedgerOperation& operation : command.operations().operation())
      acks += operation.count();
  }
  return acks;
}

}  // namespace

void CommandService::on_commands(v1::ChannelCommands&& request, std::size_t bytes,
                                 Reply<v1::ChannelOutcomes> reply) {
  const Incarnation incarnation(request.incarnation());
  const Status current = connections_.check_and_bind(reply.connection(), incarnation);
  if (!current.ok()) return refuse(current, reply);
  const std::size_t acks = acks_in_runs(request);
  if (acks > kAcksInRunsMax)
    return refuse({ErrorCode::kInvalidArgument, "the runs of a frame have too many acks"}, reply);

  ManagerConnection& connection = connections_.at(reply.connection());
  auto commands = std::make_shared<CommandFrame>();
  commands->reply = reply;
  commands->incarnation = incarnation;
  commands->bytes = bytes + acks * kSingleAckBytes;
  for (int at = 0, absorbed_until = 0; at < request.command_size(); ++at) {
    v1::Command& command = *request.mutable_command(at);
    v1::Outcome* outcome = commands->answer.add_outcome();
    commands->ends_wait |= command.has_end_wait();
    if (at >= absorbed_until) absorbed_until = at + polls_.absorb(request, at, commands);
    if (at < absorbed_until) {
      encode_outcome(SimpleOutcome(), outcome);
      continue;
    }
    Status admitted = admit(connection, incarnation, command);
    Withheld withheld = admitted.ok() ? Withheld::from(command, ledger_, access_) : Withheld();
    if (withheld.is_all()) {
      encode_outcome(withheld.outcome(), outcome);
      continue;
    }
    // A late copy of a signal or message undoes nothing, since the first of each name or id wins.
    const v1::TaskAction action = command.act_on().action();
    if (admitted.ok() && command.has_act_on() && action != v1::SIGNAL && action != v1::MESSAGE) {
      admitted = order_.admit(request.stamp(), subjects_of_act(command.act_on()));
      if (!admitted.ok()) commands->answer.set_revision(order_.revision());
    }
    if (!admitted.ok()) {
      if (commands->answer.revision() == 0) ++metrics_.commands_refused;
      encode_refusal(command, admitted, outcome);
      continue;
    }
    if (const auto idle = withheld.empty() ? idle_.answer(command) : std::nullopt) {
      encode_outcome(*idle, outcome);
      continue;
    }
    commands->slots.push_back(commands->answer.outcome_size() - 1);
    if (!withheld.empty()) commands->withheld.emplace(commands->slots.back(), std::move(withheld));
    *commands->commands.Add() = std::move(command);
  }

  if (commands->commands.empty()) {
    // The entries in flight may still grant a task to a line that has ended here.
    return proposer_.when_answered(commands->ends_wait ? proposer_.proposed() : 0,
                                   [this, commands] {
                                     commands->answer.set_index(ledger_.index().value());
                                     answer_frame(*commands);
                                   });
  }
  connection.unanswered_bytes += commands->bytes;
  if (connection.unanswered_bytes > kUnansweredBytesMax) {
    ++metrics_.channels_cut;
    connections_.close(reply.connection(), Status(ErrorCode::kRetryLater,
                                                  "too many commands without waiting for answers"));
    return;
  }
  proposer_.push(std::move(commands));
}

Status CommandService::admit(const ManagerConnection& connection, Incarnation incarnation,
                             const v1::Command& command) {
  if (is_center_command(command)) {
    return Status(ErrorCode::kDenied, "only the center may issue this command");
  }
  const bool introduces = command.has_enroll() || command.has_register_();
  // A store refused as behind or rolled back has no incarnation, but must be able to seal its shard.
  if (!incarnation && !introduces && !command.has_seal()) {
    return Status(ErrorCode::kDenied, "only enroll, register and seal need no incarnation");
  }
  if (introduces) {
    const v1::Uuid& store =
        command.has_enroll() ? command.enroll().store() : command.register_().store();
    if (StoreId(from_wire(store)) != connection.store) {
      return Status(ErrorCode::kDenied, "a manager may enroll or register only its own store");
    }
    if (command.has_enroll() && connection.proven_name &&
        command.enroll().name() != *connection.proven_name) {
      return Status(ErrorCode::kDenied, "a manager may enroll only under its certificate's name");
    }
  }
  if (ledger_.rules() < kRulesNewest)
    BATON_RETURN_IF_ERROR(check_level(ledger_.rules(), need_of_command(command)));
  if (command.has_created()) {
    const Status room = disk_low_.empty()
                            ? room_.check_memory()
                            : Status(ErrorCode::kRetryLater, disk_low_, ErrorCause::kDiskFull);
    metrics_.created_postponed += room.ok() ? 0 : 1;
    BATON_RETURN_IF_ERROR(room);
  }
  if (command.has_demand()) BATON_RETURN_IF_ERROR(room_.check_queue(command));
  return check_command(command);
}

void CommandService::refuse(const Status& status, Reply<v1::ChannelOutcomes> reply) const {
  v1::ChannelOutcomes refusal;
  set_status(status, &refusal);
  refusal.set_index(ledger_.index().value());
  refusal.set_generation(ledger_.generation().value());
  reply(refusal);
}

// Managers rely on this order: an entry's outcomes, then its grants, then the next entry. The exception
// is the outcome of END_WAIT, which promises that no more grants follow for its line. It is sent after
// the grants, because another command in the entry may have given that line its last task.
void CommandService::answer_entry(const MergedEntry& merged, Lsn index, const Effects& effects) {
  const auto answer = [&](bool ends_wait) {
    for (std::size_t i = 0; i < merged.shares.size(); ++i) {
      const MergedEntry::Share& share = merged.shares[i];
      if (share.frame && share.frame->ends_wait == ends_wait)
        answer_share(share, index, effects.batches[i]);
    }
  };
  answer(false);
  pushes_.send(index, effects, ledger_);
  answer(true);
}

void CommandService::answer_share(const MergedEntry::Share& share, Lsn index,
                                  const BatchEffects& effects) {
  CommandFrame& frame = *share.frame;
  const ConnectionId id = frame.reply.connection();
  const bool open = frame.reply.is_open();
  const bool runs = frame.reply.takes_runs();
  if (!effects.status.ok()) {
    set_status(effects.status, &frame.answer);
  } else {
    for (int k = 0; k < share.count; ++k) {
      const Outcome& outcome = effects.outcomes[static_cast<std::size_t>(k)];
      const auto slot = frame.slots[static_cast<std::size_t>(share.first + k)];
      if (const auto withheld = frame.withheld.find(slot); withheld != frame.withheld.end()) {
        encode_outcome(withheld->second.outcome(outcome), frame.answer.mutable_outcome(slot), runs);
        continue;
      }
      encode_outcome(outcome, frame.answer.mutable_outcome(slot), runs);
      const auto* registered = std::get_if<RegisterOutcome>(&outcome);
      if (open && registered != nullptr && registered->result == RegisterResult::kRegistered) {
        connections_.bind(id, registered->incarnation);
      }
    }
  }
  frame.answered += share.count;
  if (!frame.complete()) return;
  frame.answer.set_index(index.value());
  if (open) connections_.at(id).unanswered_bytes -= frame.bytes;
  answer_frame(frame);
}

void CommandService::answer_frame(CommandFrame& frame) const {
  frame.answer.set_generation(ledger_.generation().value());
  if (!frame.incarnation) {
    frame.answer.set_feature_level(level_number(ledger_.rules()));
    frame.answer.set_uid_base(current_uid_base(ledger_));
    frame.answer.set_catalog_version(ledger_.catalog_version());
  }
  if (frame.answer.code() != v1::OK) frame.answer.clear_outcome();
  frame.reply(frame.answer);
}

}  // namespace baton::center
