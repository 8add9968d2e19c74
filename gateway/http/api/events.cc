// The event feed as server-sent events, and its past in pages. Each stream has its own reader, which
// pauses while the caller is not reading.

#include "client/events.h"

#include <memory>

#include "client/admin/migration.h"
#include "client/events/output_events.h"
#include "gateway/http/api/call.h"
#include "gateway/http/api/server_events.h"
#include "gateway/http/api/task_fields.h"
#include "gateway/http/api/task_json.h"

namespace baton::http {
namespace {

// The library delivers no other kinds.
std::string_view kind_name_of(const client::Event& event) {
  // In the order of EventKind.
  constexpr std::string_view kNames[] = {"task", "worker", "manager", "center", "agent"};
  return kNames[static_cast<std::size_t>(event.kind)];
}

JsonWriter& write_feed_event(JsonWriter& json, const client::Event& event) {
  json.text("cursor", to_string(event.cursor)).time("time", event.time);
  if (event.kind == client::EventKind::kTask) {
    std::string_view status = client::migration_status(event);
    if (status.empty()) status = status_of(event.to, event.from == client::TaskState::kClaimed);
    write_state(json, event.task, event.to, status)
        .text_if_any("from", word_of(event.from))
        .text("cause", event.cause)
        .text_if_any("queue", event.queue)
        .text_if_any("taskType", event.type)
        .id("token", event.token.value())
        .text_if_any("reason", event.reason)
        .text_if_any("taskName", event.name)
        .text_if_any("user", event.user);
    if (event.priority != 0) json.number("priority", event.priority);
  } else {
    json.text("change", event.cause);
  }
  if (event.load) {
    json.number("cpuPercent", event.load->cpu_percent)
        .number("memoryPercent", event.load->memory_percent)
        .number("running", event.load->running)
        .number("freeSlots", event.load->free_slots);
  }
  if (event.kind == client::EventKind::kAgent) {
    json.text("worker", event.consumer).text("workerId", event.consumer);
  } else {
    write_worker(json, event.consumer, event.session);
  }
  json.text_if_any("manager", event.manager);
  if (!event.log.empty()) write_log_pieces(json, event.log);
  return json;
}

void append_skipped(std::string& out, const client::EventBatch& batch) {
  JsonWriter json;
  std::uint64_t total = 0;
  json.object("byState");
  for (const auto& [state, count] : batch.skipped) {
    total += count;
    if (state != client::TaskState::kNone) json.number(to_string(state), count);
  }
  append_event(out, "skipped", json.end().number("total", total), to_string(batch.cursor));
}

// Owned by the hooks of its exchange, so it ends with the exchange.
class EventStream : public std::enable_shared_from_this<EventStream> {
 public:
  explicit EventStream(const Reply& reply) : cluster_(reply.cluster), exchange_(reply.exchange) {
    ++cluster_.event_streams;
  }
  ~EventStream() {
    --cluster_.event_streams;
    cluster_.loop.cancel(timer_);
  }

  Status start(const client::EventOptions& options) {
    client::EventHandlers handlers = {
        .on_events = [this](const client::EventBatch& batch) { shared_from_this()->tell(batch); },
        .on_link = [this](const Status& link) { shared_from_this()->tell_link(link); },
        .on_refused = [this](const Status& why) { shared_from_this()->refuse(why); },
    };
    BATON_ASSIGN_OR_RETURN(
        reader_, client::read_events_with_text(*cluster_.main, options, std::move(handlers)));
    const auto self = shared_from_this();
    exchange_->hooks.on_gone = [] {};
    exchange_->hooks.on_closing = [self] { self->end_with(self->position()); };
    exchange_->hooks.on_writable = [self] {
      if (std::exchange(self->paused_, false)) self->reader_->resume();
    };
    keep_alive();
    return {};
  }

 private:
  void tell(const client::EventBatch& batch) {
    std::string out;
    if (!cursor_) {
      client::EventCursor first = batch.cursor;
      if (!batch.events.empty())
        first = {batch.events.front().cursor.index, batch.events.front().cursor.n - 1};
      append_event(out, "ready", JsonWriter().text("cursor", to_string(first)), to_string(first));
    }
    cursor_ = batch.cursor;
    if (batch.kept_from != 0)
      append_event(out, "gap", JsonWriter().id("keptFrom", batch.kept_from));
    if (batch.fell_behind)
      append_event(out, "behind", JsonWriter().text("cursor", to_string(*batch.fell_behind)));
    for (const client::Event& event : batch.events) {
      JsonWriter json;
      append_event(out, kind_name_of(event), write_feed_event(json, event),
                   to_string(event.cursor));
    }
    if (!batch.skipped.empty()) append_skipped(out, batch);
    send(out);
    if (exchange_->behind() && !std::exchange(paused_, true)) reader_->pause();
  }

  // The loss of the center is not in the ledger, so this event has no cursor.
  void tell_link(const Status& link) {
    if (link.code() == ErrorCode::kRetryLater) return refuse(link);  // the center is up but full
    std::string out;
    append_event(out, "center",
                 JsonWriter()
                     .time("time", cluster_.loop.wall_now())
                     .text("change", link.ok() ? "up" : "down"));
    send(out);
  }

  void refuse(const Status& why) {
    if (!begun_) return exchange_->refuse({why});
    std::string out;
    JsonWriter json;
    append_event(out, "problem", Problem{why}.write(json));
    end_with(out);
  }

  // Sends an id without an event, so that a reader with a narrow filter resumes from a recent
  // place.
  [[nodiscard]] std::string position() const {
    return cursor_ ? "id: " + to_string(*cursor_) + "\n\n" : "\n";
  }

  void keep_alive() {
    timer_ = cluster_.loop.call_after(kSignOfLifeEvery, [this] {
      keep_alive();
      shared_from_this()->send(":\n" + position());
    });
  }

  void send(std::string_view text) {
    if (!std::exchange(begun_, true)) begin_events(*exchange_);
    exchange_->write(text);
  }

  void end_with(std::string_view text) {
    send(text);
    exchange_->end_stream();
  }

  Cluster& cluster_;
  const ExchangePtr exchange_;
  std::unique_ptr<client::EventReader> reader_;
  std::optional<client::EventCursor> cursor_;
  Loop::TimerId timer_ = 0;
  bool begun_ = false;
  bool paused_ = false;
};

Response past_response(const client::EventBatch& batch) {
  JsonWriter json;
  json.list("events");
  for (const client::Event& event : batch.events)
    write_feed_event(json.object().text("kind", kind_name_of(event)), event).end();
  json.end().text("cursor", to_string(batch.cursor));
  if (batch.before) json.text("before", to_string(*batch.before));
  return json.response();
}

// Owned by the hooks of its exchange, so it ends with the exchange.
class PastRequest : public std::enable_shared_from_this<PastRequest> {
 public:
  explicit PastRequest(const Reply& reply) : cluster_(reply.cluster), exchange_(reply.exchange) {}
  ~PastRequest() { cluster_.loop.cancel(timer_); }

  Status start(const client::EventOptions& options) {
    client::EventHandlers handlers = {
        .on_events = [this](const client::EventBatch& batch) { answer(past_response(batch)); },
        .on_link = [this](const Status& link) { trouble_ = link; },
        .on_refused = [this](const Status& why) { answer(Problem{why}.response()); },
    };
    BATON_ASSIGN_OR_RETURN(
        reader_, client::read_events_with_text(*cluster_.main, options, std::move(handlers)));
    exchange_->hooks.on_closing = [self = shared_from_this()] { self->give_up(); };
    timer_ = cluster_.loop.call_after(kAskTimeout, [this] { give_up(); });
    return {};
  }

 private:
  void give_up() {
    const Status late(ErrorCode::kUnavailable, "the events were not read in time");
    answer(Problem{trouble_.ok() ? late : trouble_}.response());
  }

  void answer(Response response) {
    cluster_.loop.cancel(std::exchange(timer_, 0));
    shared_from_this()->exchange_->respond(std::move(response));
  }

  Cluster& cluster_;
  const ExchangePtr exchange_;
  std::unique_ptr<client::EventReader> reader_;
  Status trouble_;
  Loop::TimerId timer_ = 0;
};

client::EventOptions read_event_options(Fields& fields) {
  client::EventOptions options;
  options.queue = fields.queue().value_or("");
  options.type = checked_text(fields, "type", fields.word("type"));
  options.task = fields.task("task");
  if (const auto name = fields.word("stream")) {
    options.stream = fields.judged("stream", client::parse_event_stream(trimmed(*name)))
                         .value_or(options.stream);
  }
  options.heartbeats = fields.flag("heartbeats").value_or(false);
  options.output = fields.flag("logs").value_or(false);
  options.details = fields.flag("details").value_or(false);
  return options;
}

}  // namespace

Status stream_events(Call& call) {
  Fields& fields = call.fields;
  client::EventOptions options = read_event_options(fields);
  options.rate_max = fields.number("rate", 1, 1'000'000).value_or(0);
  const auto from = fields.word("from");
  // A browser reconnects with its original URL, so Last-Event-ID overrides the query.
  if (const std::string_view last = call.request().header("last-event-id"); !last.empty()) {
    options.after = fields.judged("Last-Event-ID", client::parse_event_cursor(last));
  } else if (from && from->find('-') == std::string::npos) {
    options.after = fields.judged("from", client::parse_event_cursor(*from));
  } else if (from) {
    options.since =
        std::max(fields.judged("from", parse_typed_time(*from)).value_or(WallTime()), WallTime{1});
  }
  BATON_RETURN_IF_ERROR(fields.check());
  BATON_RETURN_IF_ERROR(check_room_for_stream(call.reply.cluster));
  return std::make_shared<EventStream>(call.reply)->start(options);
}

Status list_past_events(Call& call) {
  Fields& fields = call.fields;
  client::EventOptions options = read_event_options(fields);
  options.last = fields.number("limit", 1, 1000).value_or(100);
  if (const auto before = fields.word("before"))
    options.after = fields.judged("before", client::parse_event_cursor(*before));
  BATON_RETURN_IF_ERROR(fields.check());
  return std::make_shared<PastRequest>(call.reply)->start(options);
}

}  // namespace baton::http
