// Handlers for workers that use only HTTP. The door keeps no state for a claim: task id and token
// are enough to use it.

#include "common/base/text/utf8.h"
#include "gateway/http/api/call.h"
#include "gateway/http/api/task_fields.h"
#include "gateway/http/api/task_json.h"

namespace baton::http {
namespace {

void write_claims(JsonWriter& json, const std::vector<client::Delivery>& deliveries,
                  const std::optional<std::string>& prefix) {
  json.list("claims");
  for (const client::Delivery& claim : deliveries) {
    json.object()
        .id("taskId", claim.task.value())
        .id("token", claim.token.value())
        .text("url", path_of(claim.task, prefix) + "/claims/" + std::to_string(claim.token.value()))
        .text("queue", claim.queue)
        .number("attempt", claim.attempt)
        .number("expiries", claim.expiries)
        .seconds("lease", claim.lease)
        .text_if_any("taskName", claim.options.name)
        .text_if_any("orderKey", claim.options.order_key)
        .text_if_any("taskType", claim.options.type)
        .bytes("payload", claim.payload);
    if (is_tombstone_name(claim.options.name)) json.flag("tombstone", true);
    if (claim.time_limit > Millis(0)) json.seconds("timeLimit", claim.time_limit);
    if (!claim.checkpoint.empty()) json.bytes("checkpoint", claim.checkpoint);
    write_progress(json, claim.percent.value_or(0), claim.progress).end();
  }
}

client::BearerClaims& claims_of(const Call& call) { return *call.reply.cluster.claims; }
client::ShownClaim shown_in(const Call& call) { return {call.task, call.token}; }

client::Progress read_progress(Fields& fields) {
  return {fields.rounded("percent", 100), checked_text(fields, "text", fields.text("text"))};
}

// Cuts out the middle, because a stack trace has its cause at the start or at the end.
std::string shortened(const std::string& reason) {
  if (reason.size() <= kReasonBytesMax) return reason;
  constexpr std::size_t kEachEnd = kReasonBytesMax / 2 - 8;
  return std::string(utf8_cut(reason, kEachEnd)) + "\n[...]\n" +
         reason.substr(utf8_cut(reason, reason.size() - kEachEnd).size());
}

Status verdict_of(const client::OperationResult& result) {
  if (!result.finished_unknown) return result.status;
  return {ErrorCode::kClaimSuperseded,
          "the task is finished, but the claim that finished it is no longer known"};
}

JsonWriter confirmed(client::ShownClaim claim) {
  return JsonWriter().id("taskId", claim.task.value()).id("token", claim.token.value());
}

client::OperationCallback confirmation(const Call& call) {
  return [reply = call.reply, claim = shown_in(call)](const client::OperationResult& result) {
    if (reply.passes(verdict_of(result))) reply.exchange->respond(confirmed(claim).response());
  };
}

client::ClaimWish read_wish(Call& call, std::string queue) {
  Fields& fields = call.fields;
  client::ClaimWish wish;
  wish.queue = std::move(queue);
  wish.consumer = checked_text(fields, "worker", fields.word("worker"));
  if (wish.consumer.empty()) wish.consumer = "http-" + call.reply.exchange->remote_host;
  wish.wait = fields.duration("wait", kWaitMax).value_or(Millis(0));
  wish.tasks_max = fields.number("max", 1, kSessionWindowMax).value_or(1);
  wish.lease = fields.duration("lease", kLeaseMax).value_or(Millis(0));
  if (wish.lease != Millis(0)) fields.judge("lease", validate_lease(wish.lease));
  return wish;
}

using Deliveries = std::vector<client::Delivery>;

void release_unseen(client::BearerClaims& claims, const Deliveries& deliveries) {
  for (const client::Delivery& unseen : deliveries) {
    claims.release({unseen.task, unseen.token}, /*started=*/false,
                   [](const client::OperationResult&) {});
  }
}

// `json` may have other members already.
void reply_with_claims(const Reply& reply, JsonWriter json, Deliveries deliveries) {
  std::size_t bytes = 0;
  for (const client::Delivery& claim : deliveries)
    bytes += claim.payload.size() + claim.checkpoint.size();
  const auto kept = std::make_shared<const Deliveries>(std::move(deliveries));
  reply.exchange->hooks.on_gone = [&claims = *reply.cluster.claims, kept] {
    release_unseen(claims, *kept);
  };
  reply.aside(bytes,
              [json = std::move(json), kept, prefix = reply.exchange->request.prefix]() mutable {
                write_claims(json, *kept, prefix);
                return json.response();
              });
}

// A completion and the next claim in one request. Both travel at once, so they share a ledger entry.
class Handover : public std::enable_shared_from_this<Handover> {
 public:
  explicit Handover(const Call& call)
      : reply_(call.reply), claims_(claims_of(call)), claim_(shown_in(call)) {}

  void start(std::string result, client::AckOptions options, client::ClaimWish wish) {
    const auto self = shared_from_this();
    const bool brief = wish.wait == Duration(0);
    claims_.ack(
        claim_, std::move(result), std::move(options),
        [self](const client::OperationResult& done) { self->on_completed(verdict_of(done)); });
    wish_ = claims_.take(std::move(wish), [self](Result<Deliveries> taken) {
      // The completion stands even if the next claim fails.
      self->next_ = taken.ok() ? std::move(taken).value() : Deliveries();
      self->answer_if_whole();
    });
    reply_.exchange->hooks = {.on_gone = [self] { self->give_back(); },
                              .on_closing = [self] { self->claims_.end_waits(); },
                              .brief = brief};
  }

 private:
  void on_completed(const Status& verdict) {
    if (reply_.exchange->over()) return;
    completed_ = verdict.ok();
    if (completed_) return answer_if_whole();
    give_back();
    reply_.exchange->refuse({verdict});
  }

  void answer_if_whole() {
    if (!completed_ || !next_ || reply_.exchange->over()) return;
    reply_with_claims(reply_, confirmed(claim_), std::move(*next_));
  }

  void give_back() { next_ ? release_unseen(claims_, *next_) : claims_.withdraw(wish_); }

  const Reply reply_;
  client::BearerClaims& claims_;
  const client::ShownClaim claim_;
  client::BearerClaims::WishId wish_ = 0;
  bool completed_ = false;
  std::optional<Deliveries> next_;
};

}  // namespace

Status claim_tasks(Call& call) {
  client::ClaimWish wish = read_wish(call, call.name);
  BATON_RETURN_IF_ERROR(call.fields.check());
  client::BearerClaims& claims = claims_of(call);
  const bool brief = wish.wait == Duration(0);
  const auto id = claims.take(std::move(wish), [reply = call.reply](Result<Deliveries> taken) {
    if (reply.passes(taken.status())) reply_with_claims(reply, {}, std::move(taken).value());
  });
  call.reply.exchange->hooks = {.on_gone = [&claims, id] { claims.withdraw(id); },
                                .on_closing = [&claims] { claims.end_waits(); },
                                .brief = brief};
  return {};
}

Status renew_claim(Call& call) {
  BATON_RETURN_IF_ERROR(call.fields.check());
  claims_of(call).renew(shown_in(call), confirmation(call));
  return {};
}

Status save_progress(Call& call) {
  client::Progress progress = read_progress(call.fields);
  BATON_RETURN_IF_ERROR(call.fields.check());
  if (!progress.percent && progress.text.empty()) return wrong("percent or text is required");
  claims_of(call).save(shown_in(call), std::move(progress), confirmation(call));
  return {};
}

Status save_checkpoint(Call& call) {
  client::Progress progress = read_progress(call.fields);
  progress.checkpoint = call.fields.bytes("checkpoint", "checkpointBase64");
  BATON_RETURN_IF_ERROR(call.fields.check());
  if (!progress.checkpoint) return wrong("checkpoint is required; an empty one clears it");
  claims_of(call).save(shown_in(call), std::move(progress), confirmation(call));
  return {};
}

Status complete_claim(Call& call) {
  Fields& fields = call.fields;
  std::string result = fields.bytes("result", "resultBase64").value_or("");
  client::AckOptions options{checked_text(fields, "resultType", fields.text("resultType")),
                             read_policy(fields, "onFailedChild")};
  options.result_cut = fields.flag("resultCut").value_or(false);
  options.writer_killed = fields.flag("writerKilled").value_or(false);
  client::ClaimWish next = read_wish(call, fields.queue("next").value_or(""));
  BATON_RETURN_IF_ERROR(fields.check());
  if (options.content_type.empty() && !result.empty() && fields.came_as_json("result"))
    options.content_type = kJsonType;
  if (next.queue.empty()) {
    claims_of(call).ack(shown_in(call), std::move(result), std::move(options), confirmation(call));
  } else {
    std::make_shared<Handover>(call)->start(std::move(result), std::move(options), std::move(next));
  }
  return {};
}

Status fail_claim(Call& call) {
  Fields& fields = call.fields;
  std::string reason = shortened(fields.text("reason").value_or(""));
  const client::NackOptions options{fields.duration("delay", kTaskSpanMax),
                                    fields.flag("dead").value_or(false)};
  BATON_RETURN_IF_ERROR(fields.check());
  claims_of(call).nack(shown_in(call), std::move(reason), options, confirmation(call));
  return {};
}

Status release_claim(Call& call) {
  const bool started = call.fields.flag("started").value_or(true);
  BATON_RETURN_IF_ERROR(call.fields.check());
  claims_of(call).release(shown_in(call), started, confirmation(call));
  return {};
}

}  // namespace baton::http
