#include "client/events/output_events.h"

#include <cstddef>
#include <deque>
#include <iterator>
#include <utility>

#include "client/admin.h"

namespace baton::client {
namespace {

constexpr Millis kEventTextTimeout{5000};

// Returns the part of the event's output that Event::log does not cover yet.
LogPiece rest_of(const Event& event, LogPiece::Kind kind) {
  const std::uint64_t end = event.log_offset + event.log_length;
  const std::uint64_t at = event.log.empty() ? event.log_offset : event.log.back().end().offset;
  return {kind, 0, {event.token, at}, at < end ? end - at : 0};
}

void add_text(Event& event, Result<LogPage> page) {
  if (!page.ok()) return event.log.push_back(rest_of(event, LogPiece::Kind::kUnavailable));
  const std::size_t before = event.log.size();
  for (LogPiece& piece : page.value().pieces) {
    const std::uint64_t left = rest_of(event, piece.kind).length;
    if (left == 0 || piece.at.token != event.token) break;
    if (!piece.has_text() && piece.length > left) piece.length = left;
    event.log.push_back(std::move(piece));
  }
  if (event.log.size() == before) event.log.push_back(rest_of(event, LogPiece::Kind::kOmitted));
}

// A reader that looks back gets a single batch, so its oldest events give way to the limit on text.
void keep_one_page_of_text(EventBatch& batch) {
  std::vector<Event>& events = batch.events;
  if (events.empty()) return;
  auto first = std::prev(events.end());
  for (std::size_t bytes = first->log_length; first != events.begin(); --first) {
    bytes += std::prev(first)->log_length;
    if (bytes >= kLogPageBytesMax) break;
  }
  if (first == events.begin()) return;
  batch.before = std::prev(first)->cursor;
  batch.kept_from = 0;
  events.erase(events.begin(), first);
}

class TextEventReader final : public EventReader {
 public:
  explicit TextEventReader(Client& client) : client_(client) {}

  Status start(const EventOptions& options, EventHandlers handlers) {
    on_events_ = std::make_shared<OnEvents>(std::move(handlers.on_events));
    handlers.on_events = [this, looks_back = options.last != 0](const EventBatch& batch) {
      batches_.push_back(batch);
      if (looks_back) keep_one_page_of_text(batches_.back());
      feed_->pause();
      advance();
    };
    BATON_ASSIGN_OR_RETURN(feed_, client_.read_events(options, std::move(handlers)));
    return {};
  }

  void pause() override { paused_ = true; }
  void resume() override {
    if (std::exchange(paused_, false)) advance();
  }

 private:
  using OnEvents = std::function<void(const EventBatch&)>;

  void advance() {
    const std::weak_ptr<OnEvents> alive = on_events_;  // The handler may destroy the reader.
    while (!alive.expired() && !paused_ && !fetching_) {
      if (batches_.empty()) return feed_->resume();
      const std::vector<Event>& events = batches_.front().events;
      if (complete_ == events.size() || bytes_ >= kLogPageBytesMax) {
        (*alive.lock())(take_complete());
      } else if (const LogPiece rest = rest_of(events[complete_], {}); rest.length > 0) {
        fetch(events[complete_].task, rest);
      } else {
        bytes_ += events[complete_++].log_length;
      }
    }
  }

  void fetch(TaskId task, const LogPiece& part) {
    fetching_ = true;
    client_.admin().task_log({.task = task,
                              .from = part.at,
                              .live = true,
                              .bytes_max = static_cast<std::uint32_t>(part.length)},
                             kEventTextTimeout,
                             [this, alive = std::weak_ptr(on_events_)](Result<LogPage> page) {
                               if (alive.expired()) return;
                               fetching_ = false;
                               add_text(batches_.front().events[complete_], std::move(page));
                               advance();
                             });
  }

  EventBatch take_complete() {
    EventBatch& whole = batches_.front();
    const auto end = whole.events.begin() + static_cast<std::ptrdiff_t>(complete_);
    complete_ = bytes_ = 0;
    EventBatch part;
    if (end == whole.events.end()) {
      part = std::move(whole);
      batches_.pop_front();
      return part;
    }
    part.events.assign(std::make_move_iterator(whole.events.begin()), std::make_move_iterator(end));
    whole.events.erase(whole.events.begin(), end);
    part.cursor = part.events.back().cursor;
    part.fell_behind = std::exchange(whole.fell_behind, std::nullopt);
    part.kept_from = std::exchange(whole.kept_from, 0);
    return part;
  }

  Client& client_;
  std::shared_ptr<OnEvents> on_events_;
  std::unique_ptr<EventReader> feed_;
  std::deque<EventBatch> batches_;  // The feed is paused while there are any.
  std::size_t complete_ = 0;        // The events of the first batch that have their text.
  std::size_t bytes_ = 0;           // The size of that text.
  bool paused_ = false;
  bool fetching_ = false;
};

}  // namespace

Result<std::unique_ptr<EventReader>> read_events_with_text(Client& client,
                                                           const EventOptions& options,
                                                           EventHandlers handlers) {
  if (!options.output && options.stream != EventStream::kLog)
    return client.read_events(options, std::move(handlers));
  auto reader = std::make_unique<TextEventReader>(client);
  BATON_RETURN_IF_ERROR(reader->start(options, std::move(handlers)));
  return std::unique_ptr<EventReader>(std::move(reader));
}

}  // namespace baton::client
