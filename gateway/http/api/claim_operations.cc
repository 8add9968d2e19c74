#include "gateway/http/api/claim_operations.h"

#include <string>
#include <utility>

#include "common/base/task_signal.h"
#include "common/base/text/utf8.h"
#include "gateway/http/api/task_fields.h"
#include "gateway/http/problem.h"

namespace baton::http {
namespace {

using client::BearerClaims;
using client::OperationCallback;
using client::ShownClaim;

client::Progress progress_in(Fields& fields) {
  return {fields.rounded("percent", 100), checked_text(fields, "text", fields.text("text"))};
}

client::Progress checkpoint_in(Fields& fields) {
  client::Progress progress = progress_in(fields);
  progress.checkpoint = fields.bytes("checkpoint", "checkpointBase64");
  progress.step = fields.flag("step").value_or(false);
  progress.number = fields.long_number("sequence", 0, Fields::kExactNumberMax).value_or(0);
  return progress;
}

// Cuts out the middle, because a stack trace has its cause at the start or at the end.
std::string shortened(const std::string& reason) {
  if (reason.size() <= kReasonBytesMax) return reason;
  constexpr std::size_t kEachEnd = kReasonBytesMax / 2 - 8;
  return std::string(utf8_cut(reason, kEachEnd)) + "\n[...]\n" +
         reason.substr(utf8_cut(reason, reason.size() - kEachEnd).size());
}

// Returns nothing unless the request has one of these fields, which need feature level 8.
std::optional<WorkflowOptions> piece_in(Fields& fields) {
  WorkflowOptions options{.keep = fields.number("keep", 0, kCheckpointPiecesMax - 1),
                          .forget_signals = fields.texts("forgetSignals", kSignalsPerTaskMax),
                          .children_read = fields.flag("childrenRead").value_or(false),
                          .cancel_children = fields.flag("cancelChildren").value_or(false),
                          .step_failure = shortened(fields.text("stepFailure").value_or(""))};
  for (const std::string& given : fields.list("received", kInboxMessagesMax)) {
    const std::optional<std::uint64_t> number = parse_typed_count(given);
    fields.require(number.has_value(), "received must be a list of the numbers of messages");
    options.received.push_back(number.value_or(0));
  }
  fields.judge("keep", validate_workflow_options(options));
  fields.require(options.keep || options.step_failure.empty(), "stepFailure needs keep");
  return options.keep ? std::optional(std::move(options)) : std::nullopt;
}

std::optional<std::uint64_t> news_in(Fields& fields) {
  return fields.long_number("news", 0, Fields::kExactNumberMax);
}

ClaimOperation with_options(std::optional<WorkflowOptions> options, ClaimOperation operation) {
  if (!options) return operation;
  return [options = std::move(options), operation = std::move(operation)](
             BearerClaims& claims, const ShownClaim& claim, OperationCallback done) {
    operation(claims, {claim.task, claim.token, options}, std::move(done));
  };
}

ClaimOperation saving(client::Progress progress) {
  return [progress = std::move(progress)](BearerClaims& claims, const ShownClaim& claim,
                                          OperationCallback done) mutable {
    claims.save(claim, std::move(progress), std::move(done));
  };
}

ClaimOperation suspending(client::SuspendOptions wait) {
  return [wait = std::move(wait)](BearerClaims& claims, const ShownClaim& claim,
                                  OperationCallback done) mutable {
    claims.suspend(claim, std::move(wait), std::move(done));
  };
}

}  // namespace

ClaimOperation read_complete(Fields& fields) {
  std::string result = fields.bytes("result", "resultBase64").value_or("");
  client::AckOptions options{checked_text(fields, "resultType", fields.text("resultType")),
                             read_policy(fields, "onFailedChild")};
  options.result_cut = fields.flag("resultCut").value_or(false);
  options.writer_killed = fields.flag("writerKilled").value_or(false);
  if (options.content_type.empty() && !result.empty() && fields.came_as_json("result"))
    options.content_type = kJsonType;
  std::optional<WorkflowOptions> workflow;
  if (const auto news = news_in(fields)) workflow = {.news = news};
  return with_options(
      std::move(workflow),
      [result = std::move(result), options = std::move(options)](
          BearerClaims& claims, const ShownClaim& claim, OperationCallback done) mutable {
        claims.ack(claim, std::move(result), std::move(options), std::move(done));
      });
}

ClaimOperation read_fail(Fields& fields) {
  std::string reason = shortened(fields.text("reason").value_or(""));
  const client::NackOptions options{
      fields.duration("delay", kTaskSpanMax), fields.flag("dead").value_or(false),
      fields.flag("cutOff").value_or(false), fields.text("fingerprint").value_or("")};
  std::optional<WorkflowOptions> workflow;
  if (fields.flag("cancelled").value_or(false)) workflow = {.cancelled = true};
  fields.require(!workflow || !(options.delay || options.dead || options.cut_off),
                 "cancelled takes no delay, dead or cutOff");
  return with_options(std::move(workflow),
                      [reason = std::move(reason), options](
                          BearerClaims& claims, const ShownClaim& claim, OperationCallback done) {
                        claims.nack(claim, reason, options, std::move(done));
                      });
}

ClaimOperation read_release(Fields& fields) {
  const bool started = fields.flag("started").value_or(true);
  const std::optional<Millis> delay = fields.duration("delay", kTaskSpanMax);
  client::SuspendOptions wait{delay, fields.word("signal").value_or(""),
                              fields.flag("children").value_or(false), checkpoint_in(fields)};
  const bool cut_off = fields.flag("cutOff").value_or(false);
  std::optional<WorkflowOptions> workflow = piece_in(fields);
  const std::string name(utf8_cut(fields.text("wait").value_or(""), kTaskTextBytesMax));
  if (const auto news = news_in(fields)) {
    fields.require(wait.signal.empty(), "news ends the wait at any signal, so it takes no signal");
    if (validate_signal_name(name).ok()) wait.signal = name;
    (workflow ? *workflow : workflow.emplace()).news = news;
  }
  if (wait.saved.checkpoint || !wait.signal.empty() || wait.children || workflow) {
    fields.require(!cut_off, "cutOff takes no checkpoint, signal, children or news");
    return with_options(std::move(workflow), suspending(std::move(wait)));
  }
  fields.require(
      !wait.saved.percent && wait.saved.text.empty() && wait.saved.number == 0 && !wait.saved.step,
      "percent, text, step and sequence need a checkpoint, a signal or children");
  if (cut_off) {
    fields.require(started && !delay, "cutOff is for work that had started, and takes no delay");
    return &BearerClaims::cut_off;
  }
  return [started, delay](BearerClaims& claims, const ShownClaim& claim, OperationCallback done) {
    if (delay) return claims.postpone(claim, *delay, std::move(done));
    claims.release(claim, started, std::move(done));
  };
}

ClaimOperation read_heartbeat(Fields& fields) {
  const Millis grace = fields.duration("grace", kGraceMax).value_or(Millis(0));
  return [grace](BearerClaims& claims, const ShownClaim& claim, OperationCallback done) {
    claims.renew(claim, grace, std::move(done));
  };
}

ClaimOperation read_progress(Fields& fields) {
  client::Progress progress = progress_in(fields);
  fields.require(progress.percent || !progress.text.empty(), "percent or text is required");
  return saving(std::move(progress));
}

ClaimOperation read_checkpoint(Fields& fields) {
  client::Progress progress = checkpoint_in(fields);
  fields.require(progress.checkpoint.has_value(), "checkpoint is required; an empty one clears it");
  return with_options(piece_in(fields), saving(std::move(progress)));
}

ClaimOperation read_log(Fields& fields) {
  constexpr std::string_view kStreams[] = {"stdout", "stderr"};
  const auto offset = fields.long_number("offset", 0, Fields::kExactNumberMax);
  std::string text = fields.text("text").value_or("");
  const LogStream stream =
      fields.choice("stream", kStreams) == 1U ? LogStream::kStderr : LogStream::kStdout;
  fields.require(offset.has_value(), "offset is required: the bytes that the attempt wrote before");
  fields.require(is_log_range(0, text.size()), "text must have 1 to 262,144 bytes");
  return [at = offset.value_or(0), stream, text = std::move(text)](
             BearerClaims& claims, const ShownClaim& claim, OperationCallback done) {
    claims.write_log(claim, at, {stream, text}, std::move(done));
  };
}

Status verdict_of(const client::OperationResult& result) {
  if (!result.finished_unknown) return result.status;
  return {ErrorCode::kClaimSuperseded,
          "the task is finished, but the claim that finished it is no longer known"};
}

}  // namespace baton::http
