#include "programs/baton/events/event_printer.h"

#include <algorithm>
#include <cstddef>
#include <cstdio>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "client/admin/migration.h"
#include "client/events/output_events.h"
#include "common/base/generations.h"
#include "common/base/messages.h"
#include "common/base/text/time_text.h"
#include "common/base/text/visible.h"
#include "programs/baton/events/event_calls.h"
#include "programs/baton/kit/log_format.h"
#include "programs/baton/kit/short_text.h"

namespace baton::commands {
namespace {

constexpr Millis kPipeCheckEvery{250};

Json event_json(const client::Event& event) {
  static constexpr const char* kKinds[] = {"task", "consumer", "manager", "center", "agent"};
  const auto text = [](const std::string& value) { return value.empty() ? Json() : Json(value); };
  const bool noted = event.from == client::TaskState::kNone && event.to == client::TaskState::kNone;
  Json json{{"cursor", to_string(event.cursor)},
            {"time", event.time.ms > 0 ? Json(rfc3339(event.time.ms)) : Json()},
            {"kind", kKinds[static_cast<std::size_t>(event.kind)]},
            {"cause", event.cause},
            {"task", event.task ? Json(to_string(event.task)) : Json()},
            {"queue", text(event.queue)},
            {"type", text(event.type)},
            {"from", noted ? Json() : Json(std::string(to_string(event.from)))},
            {"to", noted ? Json() : Json(std::string(to_string(event.to)))},
            {"token", event.token ? Json(std::to_string(event.token.value())) : Json()},
            {"manager", text(event.manager)},
            {"consumer", text(event.consumer)},
            {"session", event.session ? Json(to_string(event.session)) : Json()}};
  if (const std::string_view status = client::migration_status(event); !status.empty())
    json["status"] = std::string(status);
  if (!event.user.empty()) json["user"] = event.user;
  if (event.load) {
    json["cpu_percent"] = event.load->cpu_percent;
    json["memory_percent"] = event.load->memory_percent;
    json["running"] = event.load->running;
    json["free_slots"] = event.load->free_slots;
  }
  for (const LogPiece& piece : event.log) json["pieces"].push_back(log_piece_json(piece));
  return json;
}

// Formats the common fields, then key=value pairs. A stream cannot wait to compute column widths.
std::string event_line(const Json& event) {
  std::string line = plain_text(event["time"]);
  for (const char* key : {"cursor", "kind", "task", "cause"}) {
    if (!event[key].is_null()) line += " " + plain_text(event[key]);
  }
  if (event["from"] != event["to"])
    line += " " + plain_text(event["from"]) + "->" + plain_text(event["to"]);
  for (const char* key : {"queue", "type", "consumer", "manager", "cpu_percent", "memory_percent",
                          "running", "free_slots", "status", "user"}) {
    if (event.contains(key) && !event[key].is_null())
      line += std::string(" ") + key + "=" + plain_text(event[key]);
  }
  return visible(line);
}

std::string output_lines(const client::Event& event) {
  std::string lines;
  for (const LogPiece& piece : event.log)
    lines += quoted_lines(piece.has_text() ? piece.text : "--- " + missing_text(piece) + " ---");
  return lines;
}

// For an event of a task. The call stands before the id, and takes the room that the rest of the line leaves.
std::string event_line_with_call(Json event, const std::string& call, std::size_t columns) {
  constexpr std::size_t kCallColumnsMin = 40;
  constexpr std::string_view kBeforeId = " task ";
  event["type"] = nullptr;
  std::string line = event_line(event);
  const std::size_t place = line.find(kBeforeId);
  const std::size_t room = std::max(columns - std::min(columns, line.size() + 1), kCallColumnsMin);
  return line.insert(place + kBeforeId.size(),
                     (call.size() <= room ? call : fitted(call, room)) + " ");
}

class EventPrinter {
 public:
  EventPrinter(Runtime& runtime, client::EventOptions options, bool follow)
      : runtime_(runtime), options_(std::move(options)), follow_(follow) {}

  void start() {
    client_ = runtime_.make_client();
    if (!client_) return;
    if (runtime_.is_for_person()) call_reader_ = runtime_.make_client();
    if (call_reader_) calls_ = std::make_unique<EventCalls>(runtime_.loop(), call_reader_->admin());
    give_up_later();
    watch_pipe();
    const auto take = [this](const client::EventBatch& batch) { on_batch(batch); };
    if (follow_) return read(options_, take);
    // Stop at the ledger's current position: we might never catch up with a busy one.
    read({}, [this, take](const client::EventBatch& now) {
      end_ = now.cursor;
      read(options_, take);
    });
  }

 private:
  void read(const client::EventOptions& options,
            std::function<void(const client::EventBatch&)> on_events) {
    auto reader = client::read_events_with_text(
        *client_, options,
        {.on_events = std::move(on_events),
         .on_link = [this](const Status& status) { on_link(status); },
         .on_refused = [this](const Status& why) { runtime_.fail(why, true); }});
    if (!reader.ok()) return runtime_.fail(reader.status());
    reader_ = std::move(reader).value();
  }

  void on_batch(const client::EventBatch& batch) {
    runtime_.loop().cancel(std::exchange(give_up_, 0));
    begun_ = true;
    if (batch.fell_behind) {
      note("continuing from the archive at " + to_string(*batch.fell_behind));
    }
    if (batch.kept_from != 0) {
      const bool restored = batch.kept_from >> kIndexBits != 0;
      note((restored ? "some events" : "events") + std::string(" before ledger entry ") +
           std::to_string(batch.kept_from) + " are not kept any more" +
           (restored ? ", or were lost in a restore" : ""));
    }
    reader_->pause();
    const bool last = end_ && batch.cursor >= *end_;
    if (!calls_) return print(batch.events, last);
    calls_->read(batch.events, last, [this, events = batch.events, last] { print(events, last); });
  }

  void print(const std::vector<client::Event>& events, bool last) {
    std::string lines;
    for (const client::Event& event : events) {
      if (end_ && event.cursor > *end_) break;
      lines += text_of(event);
    }
    runtime_.async_out().write(std::move(lines), [this, last](bool written) {
      if (!written) return runtime_.finish_unread();
      last ? runtime_.finish(0) : reader_->resume();
    });
  }

  [[nodiscard]] std::string text_of(const client::Event& event) const {
    Json json = event_json(event);
    if (runtime_.options().format != OutputFormat::kTable) return json_text(json) + "\n";
    const std::string call =
        calls_ && event.kind == client::EventKind::kTask ? calls_->of(event) : "";
    const std::string line =
        call.empty() ? event_line(json)
                     : event_line_with_call(std::move(json), call, runtime_.out().columns());
    return line + "\n" + output_lines(event);
  }

  // After the first batch, --follow waits for the cluster indefinitely.
  void on_link(const Status& status) {
    if (!status.ok()) trouble_ = status;
    if (follow_ && begun_) {
      note(status.ok() ? "the cluster is reachable again" : status.message() + "; still trying");
    } else if (!status.ok() && give_up_ == 0) {
      give_up_later();
    }
  }

  void give_up_later() {
    give_up_ = runtime_.loop().call_after(runtime_.options().timeout, [this] {
      runtime_.fail(trouble_, client_->metrics().connections_opened > 0);
    });
  }

  // Polls stdout, so that `baton events -f | head -1` exits even if no more events arrive.
  void watch_pipe() {
    if (stdout_is_closed()) return runtime_.finish_unread();
    runtime_.loop().call_after(kPipeCheckEvery, [this] { watch_pipe(); });
  }

  static void note(const std::string& text) { print_message("note: " + text); }

  Runtime& runtime_;
  const client::EventOptions options_;
  const bool follow_;
  std::unique_ptr<client::Client> client_;
  std::unique_ptr<client::EventReader> reader_;
  std::unique_ptr<client::Client> call_reader_;  // Only on a terminal, like the next.
  std::unique_ptr<EventCalls> calls_;
  std::optional<client::EventCursor> end_;
  bool begun_ = false;
  Status trouble_{ErrorCode::kUnavailable, "no answer in time"};
  Loop::TimerId give_up_ = 0;
};

}  // namespace

int print_events(Runtime& runtime, client::EventOptions options, bool follow) {
  EventPrinter printer(runtime, std::move(options), follow);
  return runtime.run([&] { printer.start(); });
}

}  // namespace baton::commands
