#include "gateway/http/door.h"

#include <algorithm>
#include <map>
#include <utility>

#include "gateway/http/site.h"

namespace baton::http {
namespace {

constexpr Duration kDeadlinesEvery = std::chrono::seconds(1);
constexpr Duration kClosePatience = std::chrono::milliseconds(2500);

// Room for the largest payload in base64, and for the largest result with every byte escaped.
std::size_t body_bytes_max_of(const DoorOptions& options) {
  return options.manager ? 2 * options.manager->payload_bytes_max + 6 * kResultBytesMax
                         : kHeaderBytesMax;
}

}  // namespace

Result<std::unique_ptr<Door>> Door::open(Loop& loop, Logger& logger, DoorOptions options) {
  BATON_ASSIGN_OR_RETURN(std::unique_ptr<Site> site, Site::open(loop, logger, options));
  return std::unique_ptr<Door>(new Door(loop, logger, options, std::move(site)));
}

Door::Door(Loop& loop, Logger& logger, const DoorOptions& options, std::unique_ptr<Site> site)
    : logger_(logger),
      connections_max_(options.connections_max),
      extra_connections_max_(options.extra_connections_max),
      site_(std::move(site)),
      server_{loop, body_bytes_max_of(options), options.worker} {}

Door::~Door() {
  server_.loop.cancel(deadline_timer_);
  server_.loop.cancel(close_timer_);
}

void Door::accept(std::shared_ptr<ByteStream> stream) {
  const std::uint64_t number = ++accepted_;
  const auto conversation = std::make_shared<Conversation>(
      server_, std::move(stream), std::bind_front(&Door::serve, this, number),
      [this, number] { forget(number); });
  conversations_[number] = conversation;
  conversation->start();
  if (closing_) {
    conversation->refuse({{ErrorCode::kUnavailable, "this daemon is stopping"}});
  } else if (is_over_limit()) {
    // Only its request tells whether this is a probe. A probe asks at once, so the oldest gives way.
    extra_.insert(number);
    if (extra_.size() > extra_connections_max_)
      std::shared_ptr(conversations_.at(*extra_.begin()))->abort();
  }
  watch_deadlines();
}

DoorCounts Door::counts() const {
  DoorCounts counts{conversations_.size()};
  std::ranges::copy(server_.responses, counts.responses);
  return counts;
}

void Door::announce_drain() { server_.draining = true; }

void Door::close(Closure done) {
  server_.draining = closing_ = true;
  on_closed_ = std::move(done);
  close_timer_ =
      server_.loop.call_after(kClosePatience, [this] { tell_all(&Conversation::abort); });
  tell_all(&Conversation::wind_up);
  report_if_closed();
}

void Door::serve(std::uint64_t number, const ExchangePtr& exchange) {
  const bool was_extra = extra_.erase(number) > 0;
  if (was_extra && is_over_limit()) {
    exchange->request.keep_alive = false;
    const std::string& path = exchange->request.path;
    if (path != "/livez" && path != "/readyz" && path != "/metrics") {
      return exchange->refuse(
          {{ErrorCode::kRetryLater, "too many connections are open"},
           "Reuse connections, try another manager, or raise --http-connections-max.",
           503});
    }
  }
  if (logger_.enabled(LogLevel::kDebug)) {
    logger_.debug("request",
                  {kv("method", exchange->request.method), kv("path", exchange->request.path),
                   kv("from", exchange->remote_host)});
  }
  site_->serve(exchange, server_.draining);
}

void Door::forget(std::uint64_t number) {
  extra_.erase(number);
  conversations_.erase(number);
  report_if_closed();
}

void Door::report_if_closed() {
  if (!on_closed_ || !conversations_.empty()) return;
  server_.loop.cancel(close_timer_);
  close_timer_ = server_.loop.call_after(Duration(0), std::exchange(on_closed_, {}));
}

void Door::watch_deadlines() {
  if (deadline_timer_ != 0 || conversations_.empty()) return;
  deadline_timer_ = server_.loop.call_after(kDeadlinesEvery, [this] {
    deadline_timer_ = 0;
    tell_all(&Conversation::check_deadlines);
    watch_deadlines();
  });
}

// Iterates over a copy, because the call may end a conversation.
void Door::tell_all(void (Conversation::*what)()) {
  for (const auto& [number, conversation] : std::map(conversations_)) (*conversation.*what)();
}

}  // namespace baton::http
