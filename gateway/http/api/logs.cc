// A task's log: page by page, as server-sent events, or its last lines.

#include <memory>
#include <utility>

#include "client/admin/log_reader.h"
#include "common/base/text/plain_text.h"
#include "gateway/http/api/call.h"
#include "gateway/http/api/server_events.h"

namespace baton::http {
namespace {

constexpr std::uint32_t kLastLinesBytesMax = 64 * 1024;
// Follows the cursor in the id of the event `end`.
constexpr std::string_view kEndMark = ".end";

std::string log_cursor_text(LogCursor cursor) {
  return std::to_string(cursor.token.value()) + "." + std::to_string(cursor.offset);
}

Result<LogCursor> parse_log_cursor(std::string_view text) {
  if (text.ends_with(kEndMark)) text.remove_suffix(kEndMark.size());
  if (text.empty()) return LogCursor{};
  const auto token = parse_integer<std::uint64_t>(take_until(text, '.'));
  const auto offset = parse_integer<std::uint64_t>(text);
  if (token && offset) return LogCursor{Token(*token), *offset};
  return wrong("it is not a cursor that a log returned");
}

JsonWriter& write_log_piece(JsonWriter& json, const LogPiece& piece) {
  if (piece.attempt != 0) json.number("attempt", piece.attempt);
  if (piece.kind == LogPiece::Kind::kOmitted) return json.number("omittedBytes", piece.length);
  if (!piece.has_text())
    return json.number("unavailableBytes", piece.length).text_if_any("manager", piece.manager);
  return json.text("stream", piece.kind == LogPiece::Kind::kStdout ? "stdout" : "stderr")
      .text("text", piece.text);
}

// Owned by the hooks of its exchange, so it ends with the exchange.
class LogEvents : public std::enable_shared_from_this<LogEvents> {
 public:
  LogEvents(const Reply& reply, TaskId task, LogCursor from)
      : cluster_(reply.cluster),
        exchange_(reply.exchange),
        reader_(std::make_shared<client::LogReader>(
            cluster_.loop, cluster_.contents->admin(),
            client::LogReader::Options{task, from, true, kAskTimeout})),
        position_(from) {
    ++cluster_.event_streams;
  }
  ~LogEvents() { --cluster_.event_streams; }

  void start() {
    const auto self = shared_from_this();
    exchange_->hooks.on_gone = [] {};
    exchange_->hooks.on_closing = [self] { self->end_with(""); };
    exchange_->hooks.on_writable = [self] {
      if (std::exchange(self->paused_, false)) self->read();
    };
    read();
  }

 private:
  void read() {
    if (exchange_->over()) return;
    reader_->next([this](const Result<LogPage>& page) {
      const auto self = shared_from_this();
      page.ok() ? tell(page.value()) : on_error(page.status());
    });
  }

  void tell(const LogPage& page) {
    // EventSource reconnects after every stream, until it gets 204.
    if (!begun_ && page.ended && page.pieces.empty() &&
        exchange_->request.header("last-event-id").ends_with(kEndMark))
      return exchange_->respond({204});
    std::string out;
    for (const LogPiece& piece : page.pieces) {
      JsonWriter json;
      position_ = piece.end();
      append_event(out, "log", write_log_piece(json, piece), log_cursor_text(position_));
    }
    if (page.ended) {
      JsonWriter nothing;
      append_event(out, "end", nothing, log_cursor_text(position_).append(kEndMark));
      return end_with(out);
    }
    send(out.empty() ? ":\n\n" : out);  // Proxies close idle connections.
    paused_ = exchange_->behind();
    if (!paused_) read();
  }

  void on_error(const Status& why) {
    if (!begun_) return exchange_->refuse({why});
    if (client::is_outage(why)) return tell({});
    std::string out;
    JsonWriter json;
    append_event(out, "problem", Problem{why}.write(json));
    end_with(out);
  }

  void send(std::string_view text) {
    if (!std::exchange(begun_, true)) begin_events(*exchange_);
    exchange_->write(text);
  }

  void end_with(std::string_view text) {
    const auto self = shared_from_this();
    send(text);
    exchange_->end_stream();
  }

  Cluster& cluster_;
  const ExchangePtr exchange_;
  const std::shared_ptr<client::LogReader> reader_;
  LogCursor position_;
  bool begun_ = false;
  bool paused_ = false;
};

// Returns the text at the page's end, without a line whose beginning is missing.
std::string last_lines_of(const LogPage& page) {
  std::string text;
  bool lacks_beginning = false;
  for (const LogPiece& piece : page.pieces) {
    if (!piece.has_text()) text.clear();
    if (text.empty()) lacks_beginning = piece.at.offset > 0;
    const bool begins_attempt = piece.at.offset == 0 && !text.empty();
    if (begins_attempt && !text.ends_with('\n')) text += '\n';
    text += piece.text;
  }
  const std::size_t line_end = text.find('\n');
  if (line_end != std::string::npos && line_end + 1 < text.size() && lacks_beginning)
    text.erase(0, line_end + 1);
  return text;
}

void read_last_bytes(const Reply& reply, TaskId task, std::uint32_t bytes,
                     const std::function<void(std::string)>& done) {
  reply.cluster.contents->admin().task_log(
      {.task = task, .bytes_max = bytes, .last = true, .all_attempts = true}, kAskTimeout,
      [=](const Result<LogPage>& page) {
        if (reply.exchange->over()) return;
        if (!page.ok()) return done("");
        // Text that changes streams very often takes more than one page.
        if (page.value().more && bytes >= 4) return read_last_bytes(reply, task, bytes / 4, done);
        done(last_lines_of(page.value()));
      });
}

}  // namespace

void write_log_pieces(JsonWriter& json, const std::vector<LogPiece>& pieces) {
  json.list("pieces");
  for (const LogPiece& piece : pieces) write_log_piece(json.object(), piece).end();
  json.end();
}

void read_last_lines(const Reply& reply, const client::TaskInfo& task,
                     const std::function<void(std::string)>& done) {
  if (task.log_bytes == 0) return done("");
  read_last_bytes(reply, task.task, kLastLinesBytesMax, done);
}

Status show_log(Call& call) {
  Fields& fields = call.fields;
  LogCursor from = fields.judged("cursor", parse_log_cursor(fields.cursor())).value_or(LogCursor());
  // A browser reconnects with its original URL, so Last-Event-ID overrides the query.
  if (const std::string_view last = call.request().header("last-event-id"); !last.empty())
    from = fields.judged("Last-Event-ID", parse_log_cursor(last)).value_or(from);
  BATON_RETURN_IF_ERROR(fields.check());
  if (wants_events(call.request())) {
    BATON_RETURN_IF_ERROR(check_room_for_stream(call.reply.cluster));
    std::make_shared<LogEvents>(call.reply, call.task, from)->start();
    return {};
  }
  call.reply.cluster.contents->admin().task_log(
      {call.task, from}, kAskTimeout,
      call.reply.with([from](JsonWriter& json, const LogPage& page) {
        write_log_pieces(json, page.pieces);
        json.text("cursor", log_cursor_text(page.pieces.empty() ? from : page.pieces.back().end()))
            .flag("more", page.more)
            .flag("ended", page.ended);
      }));
  return {};
}

}  // namespace baton::http
