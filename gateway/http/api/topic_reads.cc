// Handlers that read a topic: a page, a stream of server-sent events, or an entity's value.

#include <memory>
#include <utility>

#include "common/base/text/plain_text.h"
#include "gateway/http/api/call.h"
#include "gateway/http/api/server_events.h"
#include "gateway/http/api/topic_values.h"

namespace baton::http {
namespace {

using client::TopicBatch;

std::string topic_cursor_text(const client::TopicCursor& cursor) {
  return std::to_string(cursor.shard.value()) + "." + std::to_string(cursor.next.value()) + "." +
         std::to_string(cursor.begun.value());
}

Result<client::TopicCursor> parse_topic_cursor(std::string_view text) {
  const auto shard = parse_typed_count(take_until(text, '.'));
  const auto next = parse_typed_count(take_until(text, '.'));
  const auto begun = parse_typed_count(text);
  if (!shard || !next || !begun || *shard > UINT32_MAX)
    return wrong("it is not a cursor that a page of events returned");
  return client::TopicCursor{ShardId(static_cast<std::uint32_t>(*shard)), Offset(*next),
                             Offset(*begun)};
}

std::size_t text_bytes_of(const TopicBatch& batch) {
  std::size_t bytes = 0;
  for (const client::TopicEvent& event : batch.events)
    bytes += event.subject.size() + event.entity.size() + event.payload.size();
  return bytes;
}

Response page_response(const TopicBatch& batch) {
  JsonWriter json;
  json.list("events");
  for (const client::TopicEvent& event : batch.events)
    write_topic_event(json.object(), event).end();
  return json.end()
      .number("next", batch.next.value())
      .text("cursor", topic_cursor_text(batch.cursor))
      .number("gone", batch.gone)
      .flag("caughtUp", batch.caught_up)
      .response();
}

// The reader is owned by the hooks of the exchange, so it ends with the exchange.
Status read_topic_page(const Call& call, const client::ReadOptions& options) {
  const auto reader = std::make_shared<std::unique_ptr<client::TopicReader>>();
  const auto refuse = [exchange = call.reply.exchange](const Status& why) {
    const bool starts_again = why.code() == ErrorCode::kConflict;
    exchange->refuse({why, starts_again ? "Forget what you have read, and use from=first." : ""});
  };
  const auto answer = [reply = call.reply, weak = std::weak_ptr(reader)](const TopicBatch& batch) {
    weak.lock()->reset();
    reply.aside(text_bytes_of(batch), [batch] { return page_response(batch); });
  };
  BATON_ASSIGN_OR_RETURN(*reader,
                         call.topics().read(call.topic, options, {answer, refuse, refuse}));
  call.reply.exchange->hooks.on_closing = [reader, refuse] {
    if (*reader) refuse({ErrorCode::kUnavailable, "the manager is stopping"});
  };
  return {};
}

// An id is the last offset that was looked at.
std::string id_before(Offset next) { return std::to_string(next.value() - 1); }

std::string stream_text(const TopicBatch& batch, bool tells_caught_up) {
  std::string out;
  if (batch.gone > 0) append_event(out, "gone", JsonWriter().number("count", batch.gone));
  for (const client::TopicEvent& event : batch.events) {
    JsonWriter json;
    append_event(out, "event", write_topic_event(json, event), id_before(event.offset.next()));
  }
  if (tells_caught_up) {
    append_event(out, "caughtUp", JsonWriter().number("next", batch.next.value()),
                 id_before(batch.next));
  } else if (batch.events.empty() || batch.events.back().offset.next() != batch.next) {
    // A reader with a narrow pattern then resumes from a recent place.
    out += "id: " + id_before(batch.next) + "\n\n";
  }
  return out;
}

// Owned by the hooks of its exchange, so it ends with the exchange. It asks for the next batch only
// when the last one is written and the caller is not behind, so it holds one batch at most.
class TopicStream : public std::enable_shared_from_this<TopicStream> {
 public:
  TopicStream(const Call& call, client::ReadOptions options, bool resumes)
      : cluster_(call.reply.cluster),
        exchange_(call.reply.exchange),
        topic_(call.topic),
        options_(std::move(options)),
        resumes_(resumes) {
    ++cluster_.event_streams;
  }
  ~TopicStream() {
    --cluster_.event_streams;
    cluster_.loop.cancel(timer_);
  }

  Status start() {
    BATON_RETURN_IF_ERROR(read());
    const auto self = shared_from_this();
    exchange_->hooks.on_gone = [] {};
    exchange_->hooks.on_closing = [self] { self->end_with(""); };
    exchange_->hooks.on_writable = [self] { self->go_on(); };
    keep_alive();
    return {};
  }

 private:
  Status read() {
    client::ReadHandlers handlers = {
        .on_events = [this](const TopicBatch& batch) { shared_from_this()->tell(batch); },
        .on_link = [this](const Status& link) { shared_from_this()->tell_link(link); },
        .on_refused = [this](const Status& why) { shared_from_this()->on_refused(why); },
    };
    BATON_ASSIGN_OR_RETURN(reader_, cluster_.topics->read(topic_, options_, std::move(handlers)));
    return {};
  }

  void tell(const TopicBatch& batch) {
    reader_->pause();
    writing_ = true;
    resumes_ = false;
    if (!std::exchange(ready_, true)) send_event("ready", JsonWriter());
    const bool catches_up = batch.caught_up && !std::exchange(caught_up_, true);
    exchange_->aside(
        text_bytes_of(batch), [batch, catches_up] { return stream_text(batch, catches_up); },
        [self = shared_from_this()](const std::string& text) {
          self->send(text);
          self->writing_ = false;
          self->go_on();
        });
  }

  void go_on() {
    if (!writing_ && !exchange_->over() && !exchange_->behind()) reader_->resume();
  }

  // An EventSource gives up for good after a 503, so even a stream that begins so is kept open.
  void tell_link(const Status& link) {
    link_down_ = !link.ok();
    send_event("link", JsonWriter()
                           .text("change", link.ok() ? "up" : "down")
                           .text_if_any("reason", link.message()));
  }

  void on_refused(Status why) {
    // An id beyond the end is one of an earlier topic of this name.
    const bool is_unknown_id = resumes_ && why.code() == ErrorCode::kInvalidArgument;
    if (why.code() == ErrorCode::kConflict || is_unknown_id) why = start_again(why);
    if (why.ok()) return;
    if (!begun_) return exchange_->refuse({why});
    std::string out;
    JsonWriter json;
    // A browser reconnects. No topic reaches this id, so a new one of the name is read from its start.
    append_event(out, "problem", Problem{why}.write(json),
                 why.code() == ErrorCode::kNotFound ? std::to_string(kOffsetMax) : "");
    end_with(out);
  }

  Status start_again(const Status& why) {
    if (!std::exchange(ready_, true)) send_event("ready", JsonWriter());
    if (link_down_) tell_link({});  // The next reader does not know.
    send_event("restart", JsonWriter().text("reason", why.message()), "0");
    options_.from = client::TopicStart::first();
    options_.cursor.reset();
    resumes_ = caught_up_ = false;
    return read();
  }

  void keep_alive() {
    timer_ = cluster_.loop.call_after(kSignOfLifeEvery, [this] {
      keep_alive();
      shared_from_this()->send(":\n\n");
    });
  }

  void send_event(std::string_view name, JsonWriter data, std::string_view id = {}) {
    std::string out;
    append_event(out, name, data, id);
    send(out);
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
  const std::string topic_;
  client::ReadOptions options_;
  std::unique_ptr<client::TopicReader> reader_;
  Loop::TimerId timer_ = 0;
  bool resumes_;  // the start is from Last-Event-ID, and has not been found yet
  bool begun_ = false;
  bool ready_ = false;
  bool caught_up_ = false;
  bool writing_ = false;
  bool link_down_ = false;
};

}  // namespace

Status read_topic(Call& call) {
  Fields& fields = call.fields;
  client::ReadOptions options;
  options.from = read_topic_start(fields, "from", call.now()).value_or(options.from);
  options.match = read_patterns(fields);
  const Paging paging(fields);
  if (!paging.cursor.empty())
    options.cursor = fields.judged("cursor", parse_topic_cursor(paging.cursor));
  if (!wants_events(call.request())) {
    BATON_RETURN_IF_ERROR(fields.check());
    options.batch_max = paging.limit;
    return read_topic_page(call, options);
  }
  // A browser reconnects with its original URL, so Last-Event-ID overrides the query.
  const std::string_view last = call.request().header("last-event-id");
  if (!last.empty()) {
    const Offset seen(fields.judged("Last-Event-ID", parse_long_count(last)).value_or(0));
    options.from = client::TopicStart::at(seen.next());
    options.cursor.reset();
  }
  BATON_RETURN_IF_ERROR(fields.check());
  BATON_RETURN_IF_ERROR(check_room_for_stream(call.reply.cluster));
  options.batch_max = kBatchItemsMax;
  return std::make_shared<TopicStream>(call, std::move(options), !last.empty())->start();
}

Status show_entity(Call& call) {
  BATON_RETURN_IF_ERROR(call.fields.check());
  const auto answer = [reply = call.reply](Result<std::optional<client::TopicEvent>> found) {
    if (!reply.passes(found.status())) return;
    std::optional<client::TopicEvent> value = std::move(found).value();
    if (!value) {
      return reply.exchange->refuse({{ErrorCode::kNotFound, "this entity has no value"},
                                     "It never had one, or was deleted. ifOffset=0 creates it."});
    }
    const std::size_t bytes = value->payload.size();
    reply.aside(bytes, [event = std::move(*value)] {
      JsonWriter json;
      return write_topic_event(json, event).response();
    });
  };
  call.topics().get(call.topic, call.name, answer);
  return {};
}

}  // namespace baton::http
