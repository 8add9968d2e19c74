#include "gateway/http/api/claiming.h"

#include <algorithm>
#include <memory>
#include <utility>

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
        .number("failures", claim.failures)
        .time("createdAt", claim.created);
    write_task_options(json, claim.options).bytes("payload", claim.payload);
    if (claim.is_tombstone()) json.flag("tombstone", true);
    if (claim.options.uid.empty()) json.text_if_any("uid", claim.uid());
    // The level that brings the limit also brings the grace period.
    if (claim.attempt_limit != 0)
      json.number("attemptLimit", claim.attempt_limit).seconds("maxGrace", kGraceMax);
    if (claim.time_limit > Millis(0)) json.seconds("timeLimit", claim.time_limit);
    if (!claim.checkpoint.empty()) json.bytes("checkpoint", claim.checkpoint);
    write_signals(json, claim.signals);
    write_progress(json, claim.percent.value_or(0), claim.progress).end();
  }
}

}  // namespace

client::ClaimWish read_wish(Fields& fields, const Exchange& exchange, std::uint32_t tasks_min) {
  client::ClaimWish wish;
  wish.consumer = checked_text(fields, "worker", fields.word("worker"));
  if (wish.consumer.empty()) wish.consumer = "http-" + exchange.remote_host;
  wish.wait = fields.duration("wait", kWaitMax).value_or(Millis(0));
  wish.tasks_max = fields.number("max", tasks_min, kSessionWindowMax).value_or(1);
  wish.lease = fields.duration("lease", kLeaseMax).value_or(Millis(0));
  if (wish.lease != Millis(0)) fields.judge("lease", validate_lease(wish.lease));
  return wish;
}

std::vector<std::string> read_queues(Fields& fields) {
  std::vector<std::string> queues;
  for (std::string& queue : fields.list("queues", kSessionLinesMax)) {
    fields.judge("queues", validate_queue_name(queue));
    if (std::ranges::find(queues, queue) == queues.end()) queues.push_back(std::move(queue));
  }
  fields.require(!queues.empty(), "queues is required: a list of 1 to 64 names");
  return queues;
}

void release_unseen(client::BearerClaims& claims, const Deliveries& deliveries) {
  for (const client::Delivery& unseen : deliveries) {
    claims.release({unseen.task, unseen.token}, /*started=*/false,
                   [](const client::OperationResult&) {});
  }
}

void reply_with_claims(const Reply& reply, JsonWriter json, Deliveries deliveries) {
  std::size_t bytes = 0;
  for (const client::Delivery& claim : deliveries)
    bytes += claim.payload.size() + claim.checkpoint.size() + claim.options.headers.size() +
             claim.signals.size() * kSignalValueBytesMax;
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

}  // namespace baton::http
