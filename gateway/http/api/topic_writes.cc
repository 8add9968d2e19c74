// Handlers that publish one event, a list of events, or an entity's value or tombstone.

#include <memory>

#include "gateway/http/api/call.h"
#include "gateway/http/api/topic_values.h"

namespace baton::http {
namespace {

using client::NewEvent;
using client::PublishOutcome;

// Reads the fields that every kind of event has.
NewEvent read_event_head(Fields& fields) {
  NewEvent event{.subject = fields.text("subject").value_or("")};
  if (const auto given = fields.word("ifOffset"))
    event.if_offset = Offset(fields.judged("ifOffset", parse_long_count(*given)).value_or(0));
  return event;
}

Result<NewEvent> read_new_event(Fields& fields) {
  auto payload = fields.bytes("payload", "payloadBase64");
  const bool has_payload = payload.has_value();
  NewEvent event = read_event_head(fields);
  event.payload = std::move(payload).value_or("");
  event.entity = fields.word("entity").value_or("");
  event.deleted = fields.flag("deleted").value_or(false);
  BATON_RETURN_IF_ERROR(fields.check());
  if (fields.empty())
    return wrong(R"(the event is empty: send an object such as {"payload": "hello"})");
  // Elsewhere a payload of null deletes.
  if (!event.entity.empty() && !has_payload && !event.deleted)
    return wrong(R"(an entity's event needs a payload, which may be "", or "deleted": true)");
  return event;
}

Problem problem_of(const PublishOutcome& outcome) {
  if (outcome.state != client::ProduceState::kFailed) {
    return {.error = {ErrorCode::kUnavailable,
                      "the event may or may not exist: " + outcome.status.message(),
                      outcome.status.cause()},
            .hint =
                "Read the topic to see whether the event was stored. Without ifOffset, sending it "
                "again may make a second "
                "event.",
            .outcome_unknown = true};
  }
  if (outcome.status.code() != ErrorCode::kConflict) return {outcome.status};
  return {.error = outcome.status,
          .hint =
              "Read the entity's current value, and repeat the request with its offset if the "
              "change still applies.",
          .offset = outcome.offset.value()};
}

void publish_one(const Call& call, NewEvent event, int status) {
  call.reply.cluster.publisher->publish(
      call.topic, std::move(event),
      [exchange = call.reply.exchange, status](const PublishOutcome& outcome) {
        if (!outcome.confirmed()) return exchange->refuse(problem_of(outcome));
        exchange->respond(JsonWriter().number("offset", outcome.offset.value()).response(status));
      });
}

// Collects the outcomes of a list and responds when the last one arrives.
struct PublishedList {
  void answer_if_whole() const {
    if (open > 0) return;
    JsonWriter json;
    json.list("events");
    for (const PublishOutcome& outcome : outcomes) {
      if (outcome.confirmed()) {
        json.object().number("offset", outcome.offset.value()).end();
      } else {
        problem_of(outcome).write(json.object().object("error")).end().end();
      }
    }
    exchange->respond(json.response());
  }

  ExchangePtr exchange;
  std::vector<PublishOutcome> outcomes;
  std::size_t open = 0;
};

Status publish_list(const Call& call, std::vector<std::vector<Field>> items) {
  BATON_RETURN_IF_ERROR(call.fields.check());
  const auto list = std::make_shared<PublishedList>();
  list->exchange = call.reply.exchange;
  list->outcomes.resize(items.size());
  for (std::size_t at = 0; at < items.size(); ++at) {
    Fields fields(std::move(items[at]));
    Result<NewEvent> event = read_new_event(fields);
    if (!event.ok()) {
      list->outcomes[at].status = event.status();
      continue;
    }
    ++list->open;
    call.reply.cluster.publisher->publish(call.topic, std::move(event).value(),
                                          [list, at](const PublishOutcome& outcome) {
                                            list->outcomes[at] = outcome;
                                            --list->open;
                                            list->answer_if_whole();
                                          });
  }
  list->answer_if_whole();
  return {};
}

// Whoever sends one of these counts on it.
Status refuse_conditions(const Request& request) {
  if (request.find_header("idempotency-key") == nullptr &&
      request.find_header("if-match") == nullptr && request.find_header("if-none-match") == nullptr)
    return {};
  return wrong("a topic takes no Idempotency-Key, If-Match or If-None-Match: use ifOffset");
}

}  // namespace

Status publish_events(Call& call) {
  BATON_RETURN_IF_ERROR(refuse_conditions(call.request()));
  if (call.list) return publish_list(call, std::move(*call.list));
  BATON_ASSIGN_OR_RETURN(NewEvent event, read_new_event(call.fields));
  // `curl -d "$UNSET"` sends an empty body.
  if (event.payload.empty() && !event.deleted && !call.has_body)
    return wrong(R"(the body is empty: send an object such as {"payload": "hello"})");
  publish_one(call, std::move(event), 201);
  return {};
}

Status set_entity(Call& call) {
  BATON_RETURN_IF_ERROR(refuse_conditions(call.request()));
  auto payload = call.fields.bytes("payload", "payloadBase64");
  NewEvent event = read_event_head(call.fields);
  BATON_RETURN_IF_ERROR(call.fields.check());
  if (!payload) return wrong(R"(payload: it is missing: an empty value is {"payload": ""})");
  event.payload = std::move(*payload);
  event.entity = call.name;
  publish_one(call, std::move(event), 200);
  return {};
}

Status delete_entity(Call& call) {
  BATON_RETURN_IF_ERROR(refuse_conditions(call.request()));
  NewEvent event = read_event_head(call.fields);
  BATON_RETURN_IF_ERROR(call.fields.check());
  event.entity = call.name;
  event.deleted = true;
  publish_one(call, std::move(event), 200);
  return {};
}

}  // namespace baton::http
