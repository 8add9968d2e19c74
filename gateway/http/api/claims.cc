// Handlers for workers that use only HTTP. The door keeps no state for a claim: task id and token
// are enough to use it.

#include "gateway/http/api/call.h"
#include "gateway/http/api/claiming.h"

namespace baton::http {
namespace {

client::BearerClaims& claims_of(const Call& call) { return *call.reply.cluster.claims; }
client::ShownClaim shown_in(const Call& call) { return {call.task, call.token}; }

JsonWriter confirmed(const client::ShownClaim& claim) {
  return JsonWriter().id("taskId", claim.task.value()).id("token", claim.token.value());
}

client::OperationCallback confirmation(const Call& call) {
  return [reply = call.reply, claim = shown_in(call)](const client::OperationResult& result) {
    if (!reply.passes(verdict_of(result))) return;
    JsonWriter json = confirmed(claim);
    if (result.news != 0) json.number("news", result.news);
    reply.exchange->respond(json.response());
  };
}

// A completion and the next claim in one request. Both travel at once, so they share a ledger entry.
class Handover : public std::enable_shared_from_this<Handover> {
 public:
  explicit Handover(const Call& call)
      : reply_(call.reply), claims_(claims_of(call)), claim_(shown_in(call)) {}

  void start(const ClaimOperation& complete, client::ClaimWish wish) {
    const auto self = shared_from_this();
    const bool brief = wish.wait == Duration(0);
    complete(claims_, claim_,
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

void take_claims(const Call& call, client::ClaimWish wish) {
  client::BearerClaims& claims = claims_of(call);
  const bool brief = wish.wait == Duration(0);
  const auto id = claims.take(std::move(wish), [reply = call.reply](Result<Deliveries> taken) {
    if (reply.passes(taken.status())) reply_with_claims(reply, {}, std::move(taken).value());
  });
  call.reply.exchange->hooks = {.on_gone = [&claims, id] { claims.withdraw(id); },
                                .on_closing = [&claims] { claims.end_waits(); },
                                .brief = brief};
}

}  // namespace

Status claim_tasks(Call& call) {
  client::ClaimWish wish = read_wish(call.fields, *call.reply.exchange);
  wish.queues = {call.name};
  BATON_RETURN_IF_ERROR(call.fields.check());
  take_claims(call, std::move(wish));
  return {};
}

Status claim_from_queues(Call& call) {
  client::ClaimWish wish = read_wish(call.fields, *call.reply.exchange, /*tasks_min=*/0);
  wish.queues = read_queues(call.fields);
  BATON_RETURN_IF_ERROR(call.fields.check());
  if (wish.tasks_max > 0) {
    take_claims(call, std::move(wish));
    return {};
  }
  // A worker that stops ends its waits like this. If it hung up, an answer could be on its way.
  claims_of(call).end_waits(std::move(wish));
  reply_with_claims(call.reply, {}, {});
  return {};
}

Status take_death_notice(Call& call) {
  client::NoticeWish wish{read_queues(call.fields), read_lease(call.fields),
                          call.fields.task("done"), call.fields.task("keep"),
                          read_types(call.fields)};
  if (call.fields.number("max", 0, 1) == 0U) wish.queues.clear();
  BATON_RETURN_IF_ERROR(call.fields.check());
  claims_of(call).take_notice(
      wish, [reply = call.reply](Result<std::optional<client::DeathNotice>> notice) {
        if (reply.passes(notice.status())) reply_with_notice(reply, std::move(notice).value());
      });
  return {};
}

Status operate_on_claim(Call& call, ClaimOperation (*read)(Fields&)) {
  const ClaimOperation operation = read(call.fields);
  BATON_RETURN_IF_ERROR(call.fields.check());
  operation(claims_of(call), shown_in(call), confirmation(call));
  return {};
}

Status complete_claim(Call& call) {
  const ClaimOperation complete = read_complete(call.fields);
  const std::optional<std::string> queue = call.fields.queue("next");
  client::ClaimWish next = read_wish(call.fields, *call.reply.exchange);
  BATON_RETURN_IF_ERROR(call.fields.check());
  if (queue) {
    next.queues = {*queue};
    std::make_shared<Handover>(call)->start(complete, std::move(next));
  } else {
    complete(claims_of(call), shown_in(call), confirmation(call));
  }
  return {};
}

}  // namespace baton::http
