#include "gateway/http/api/claiming.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "gateway/http/api/task_fields.h"
#include "gateway/http/api/task_headers.h"
#include "gateway/http/api/task_json.h"

namespace baton::http {
namespace {

void write_notice(JsonWriter& json, const client::DeathNotice& notice) {
  const client::Delivery& task = notice.task;
  json.object()
      .id("taskId", task.task.value())
      .text("queue", task.queue)
      .text("reason", notice.reason)
      .number("attempt", task.attempt)
      .number("expiries", task.expiries)
      .number("failures", task.failures)
      .time("createdAt", task.created)
      .text("uid", task.uid())
      .text_if_any("taskType", task.options.type)
      .text_if_any("taskName", task.options.name)
      .text_if_any("requestId", task.options.key)
      .text_if_any("orderKey", task.options.order_key);
  write_text_headers(json, task.options.headers).bytes("payload", task.payload);
  if (!task.checkpoint.empty()) json.bytes("checkpoint", task.checkpoint);
  if (task.is_tombstone()) json.flag("tombstone", true);
  json.end();
}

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
    if (claim.checkpoint_pieces != 0) json.number("checkpointPieces", claim.checkpoint_pieces);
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
  wish.lease = read_lease(fields);
  wish.reads_pieces = parse_typed_count(exchange.request.header("baton-saved-steps")) >= 2U;
  return wish;
}

Millis read_lease(Fields& fields) {
  const Millis lease = fields.duration("lease", kLeaseMax).value_or(Millis(0));
  if (lease != Millis(0)) fields.judge("lease", validate_lease(lease));
  return lease;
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

std::vector<std::string> read_types(Fields& fields) {
  std::vector<std::string> types = fields.texts("types", kBatchItemsMax);
  fields.require(!types.empty() || fields.find("types") == nullptr, "types must not be empty");
  return types;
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

void reply_with_notice(const Reply& reply, std::optional<client::DeathNotice> notice) {
  const std::size_t bytes =
      notice ? notice->task.payload.size() + notice->task.checkpoint.size() : 0;
  reply.aside(bytes, [notice = std::move(notice)] {
    JsonWriter json;
    json.list("notices");
    if (notice) write_notice(json, *notice);
    return json.response();
  });
}

}  // namespace baton::http
