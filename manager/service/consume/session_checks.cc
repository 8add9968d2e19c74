#include "manager/service/consume/session_checks.h"

#include <string>

#include "common/base/agent_rules.h"
#include "common/base/limits.h"
#include "common/base/task_signal.h"
#include "common/base/text/utf8.h"
#include "common/base/wire/wire_agent.h"
#include "common/base/wire/wire_fields.h"
#include "common/base/wire/wire_operation.h"
#include "common/base/wire/wire_uuid.h"

namespace baton::manager {
namespace {

Status bad_request(const char* why) { return Status(ErrorCode::kInvalidArgument, why); }

Status check_text(const char* what, const std::string& text) {
  if (text.size() > kTaskTextBytesMax) {
    return {ErrorCode::kInvalidArgument, std::string(what) + " is over 200 bytes"};
  }
  if (!is_utf8(text)) return {ErrorCode::kInvalidArgument, std::string(what) + " is not UTF-8"};
  return {};
}

Status check_ack(const v1::Operation& ack) {
  if (ack.length() > kResultBytesMax) {
    return {ErrorCode::kTooLarge, "the result is over 1 MiB"};
  }
  if (!v1::FailurePolicy_IsValid(ack.on_failed_child())) {
    return bad_request("on_failed_child is not a valid policy");
  }
  return check_text("the content type", ack.content_type());
}

Status check_nack(const v1::Operation& nack) {
  if (nack.length() > kReasonBytesMax) return bad_request("the reason is over 1,024 bytes");
  if (millis_from_wire(nack.delay_ms()) > kTaskSpanMax) {
    return bad_request("the delay of a nack is outside 0 to 10 years");
  }
  if (nack.dead() && nack.has_delay_ms()) {
    return bad_request("a nack makes the task dead or delays it, not both");
  }
  return check_text("the fingerprint", nack.fingerprint());
}

Status check_save(const v1::Operation& save) {
  if (save.percent() > 100) return bad_request("percent is outside 0 to 100");
  BATON_RETURN_IF_ERROR(check_text("the progress", save.progress()));
  if (!save.checkpoint() && save.length() > 0) {
    return bad_request("only a checkpoint has bytes to save");
  }
  if (save.length() > kResultBytesMax) {
    return {ErrorCode::kTooLarge, "the checkpoint is over 1 MiB"};
  }
  if (save.step() && save.length() == 0)
    return bad_request("a step needs a checkpoint that is not empty");
  if (save.workflow().has_keep() && save.length() == 0)
    return bad_request("keep needs a checkpoint that is not empty");
  if (save.kind() == v1::SAVE && !save.checkpoint() && !save.workflow().step_failure().empty())
    return bad_request("a save with step_failure needs a checkpoint");
  if (save.kind() == v1::SAVE && !save.checkpoint() && !save.has_percent() &&
      save.progress().empty()) {
    return bad_request("a save needs progress or a checkpoint");
  }
  return {};
}

Status check_delay(const v1::Operation& operation) {
  if (millis_from_wire(operation.delay_ms()) <= kTaskSpanMax) return {};
  return bad_request("the delay is outside 0 to 10 years");
}

Status check_suspend(const v1::Operation& suspend) {
  if (!from_wire<Operation>(suspend).has_valid_wait())
    return bad_request(
        "a suspended task must wait for a delay, a signal or both, or else for its children");
  BATON_RETURN_IF_ERROR(check_delay(suspend));
  if (!suspend.signal().empty()) BATON_RETURN_IF_ERROR(validate_signal_name(suspend.signal()));
  return check_save(suspend);
}

}  // namespace

Status check_attach(const v1::Attach& attach) {
  if (attach.consumer().size() > kConsumerNameBytesMax) {
    return bad_request("the consumer's name is over 200 bytes");
  }
  if (attach.conn_epoch() == 0) return bad_request("conn_epoch starts at 1");
  if (!baton::from_wire(attach.session())) return bad_request("a session needs an id");
  if (!attach.has_agent()) return {};
  if (attach.bearer()) return bad_request("an agent cannot have a bearer session");
  BATON_RETURN_IF_ERROR(validate_agent_name(attach.consumer()));
  return validate_agent_profile(from_wire<AgentProfile>(attach.agent()));
}

Status check_heartbeat(const v1::Heartbeat& heartbeat) {
  if (heartbeat.load().cpu_percent() > 100 || heartbeat.load().memory_percent() > 100)
    return bad_request("a load is outside 0 to 100 percent");
  return {};
}

Status check_demand(const v1::Demand& demand) {
  BATON_RETURN_IF_ERROR(validate_queue_name(demand.queue()));
  if (demand.lease_ms() != 0) BATON_RETURN_IF_ERROR(validate_lease(Millis(demand.lease_ms())));
  if (demand.line() == 0) return bad_request("lines start at 1");
  if (demand.task() != 0 && !TaskId(demand.task()).valid()) {
    return bad_request("no task has that id");
  }
  return {};
}

Status check_operation(const v1::Operation& operation) {
  if (operation.seq() == 0) return bad_request("operations are numbered from 1");
  if (!TaskId(operation.task()).valid()) return bad_request("no task has that id");
  if (operation.has_workflow())
    BATON_RETURN_IF_ERROR(
        validate_workflow_options(baton::from_wire<WorkflowOptions>(operation.workflow())));
  switch (operation.kind()) {
    case v1::ACK:
      return check_ack(operation);
    case v1::NACK:
      return check_nack(operation);
    case v1::SAVE:
      return check_save(operation);
    case v1::OUTPUT:
      if (operation.length() <= kResultBytesMax) return {};
      return {ErrorCode::kTooLarge, "the chunk is over 1 MiB"};
    case v1::EXTEND:
      return validate_lease(Millis(operation.lease_ms()));
    case v1::TIME_OUT: {
      const Millis limit = millis_from_wire(operation.time_limit_ms());
      if (limit > Millis(0) && limit <= kTaskSpanMax) return {};
      return bad_request("the time limit is outside 1 ms to 10 years");
    }
    case v1::POSTPONE:
      return check_delay(operation);
    case v1::SUSPEND:
      return check_suspend(operation);
    case v1::RENEW:
      if (Millis(operation.grace_ms()) <= kGraceMax) return {};
      return bad_request("the grace period is over 10 minutes");
    case v1::RELEASE:
    case v1::HAND_OVER:
      return {};
    default:
      return bad_request("no such kind of operation");
  }
}

}  // namespace baton::manager
