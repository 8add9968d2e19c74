#include "common/net/channel.h"

#include <algorithm>
#include <utility>

#include "common/base/check.h"
#include "common/net/forwarding.h"
#include "common/net/server.h"
#include "common/net/tls/secret.h"

namespace baton {
namespace {

// A connection that lasts this long resets the reconnect backoff.
constexpr Duration kProvenAfter = std::chrono::seconds(1);
// How long a daemon that was paused may go by old users: it reconnects, perhaps after an election.
constexpr Duration kCatchUpTakes = std::chrono::seconds(3);
constexpr Duration kAskAgainAfter = std::chrono::milliseconds(500);
// For most_refuse_since_, once the channel is locked out.
constexpr MonoTime kDecided = MonoTime::min();

}  // namespace

std::unique_ptr<Channel> Channel::create(Loop& loop, Transport& transport, Logger& logger,
                                         std::uint64_t seed, ChannelOptions options,
                                         ChannelEvents events) {
  return std::unique_ptr<Channel>(
      new Channel(loop, transport, logger, seed, std::move(options), std::move(events)));
}

Channel::Channel(Loop& loop, Transport& transport, Logger& logger, std::uint64_t seed,
                 ChannelOptions options, ChannelEvents events)
    : loop_(loop),
      transport_(transport),
      logger_(logger),
      options_(std::move(options)),
      events_(std::move(events)),
      policy_(Random(seed), options_.retry_max) {}

Channel::~Channel() {
  cancel_timers();
  for (const auto& [number, attempt] : attempts_) loop_.cancel(attempt.hello_timer);
}

template <class Call>
auto Channel::guarded(std::uint64_t number, Call call) {
  return
      [this, alive = std::weak_ptr<char>(alive_), number, call = std::move(call)](auto&&... args) {
        if (!alive.expired() && (number == connection_number_ || attempts_.contains(number)))
          call(std::forward<decltype(args)>(args)...);
      };
}

template <class Call>
auto Channel::guarded(Call call) {
  return guarded(connection_number_, std::move(call));
}

// ---- connecting ---------------------------------------------------------------------------------

void Channel::start() {
  BATON_CHECK(state_ == State::kIdle && !options_.addresses.empty());
  attempt();
}

// Returns false if an attempt is under way at every listed address.
bool Channel::choose_address() {
  if (const auto detour = options_.detours ? options_.detours->next() : std::nullopt) {
    address_ = *detour;
    address_index_ = kDetour;
    return true;
  }
  const std::size_t all = options_.addresses.size();
  const auto is_listed = [](const auto& open) { return open.second.index != kDetour; };
  if (std::cmp_greater_equal(std::ranges::count_if(attempts_, is_listed), all)) return false;
  const auto is_there = [this](const auto& open) { return open.second.index == address_index_; };
  address_index_ = next_address_++ % all;
  while (std::ranges::any_of(attempts_, is_there)) address_index_ = next_address_++ % all;
  address_ = options_.addresses[address_index_];
  return true;
}

void Channel::attempt() {
  state_ = State::kConnecting;
  if (!choose_address()) return;  // The first that ends schedules the next.
  const std::uint64_t number = ++last_number_;
  attempts_.emplace(number, Attempt{address_, address_index_});
  const bool has_others =
      options_.addresses.size() > 1 || (options_.detours && options_.detours->knows_others());
  if (options_.next_address_after && has_others)
    timer_ = loop_.call_after(*options_.next_address_after, guarded([this] { on_slow_attempt(); }));
  transport_.connect(address_, options_.connect_timeout,
                     guarded(number, std::bind_front(&Channel::on_connected, this, number)));
}

void Channel::on_slow_attempt() {
  timer_ = 0;
  // A refusal from another daemon tells the user more than this does.
  if (last_error_.ok() || last_error_.code() == ErrorCode::kDeadlineExceeded) {
    std::string silent;
    for (const auto& [number, open] : attempts_)
      silent += (silent.empty() ? "" : ", ") + open.address.to_string();
    last_error_ = Status(ErrorCode::kDeadlineExceeded, "no answer from " + silent);
  }
  attempt();
}

void Channel::on_connected(std::uint64_t number, Result<ConnectionPtr> result) {
  if (!result.ok()) return fail_attempt(number, result.status());
  Attempt& attempt = attempts_.at(number);
  attempt.connection = std::move(result).value();
  const auto on_any_frame = [this, number](const Frame& frame) {
    if (number != connection_number_) return on_hello_answer(number, frame);
    on_frame(frame);
  };
  const auto on_end = [this, number](const Status& reason) {
    if (number != connection_number_) return fail_attempt(number, reason);
    end_connection(told_reason_.ok() ? reason : told_reason_);
  };
  // HELLO_OK lists the other daemons, so it needs a higher limit than HELLO.
  attempt.connection->set_frame_bytes_max(kFrameMetadataBytesMax);
  attempt.connection->start({guarded(number, on_any_frame), guarded(number, on_end)});
  if (Status said = say_hello(attempt); !said.ok()) return fail_attempt(number, std::move(said));
  const auto time_out = [this, number, from = attempt.address.to_string()] {
    fail_attempt(number, {ErrorCode::kDeadlineExceeded, "no answer to HELLO from " + from});
  };
  attempt.hello_timer = loop_.call_after(options_.hello_timeout, guarded(number, time_out));
}

void Channel::make_current(std::uint64_t number) {
  BATON_CHECK(connection_number_ == 0);
  Attempt attempt = std::move(attempts_.extract(number).mapped());
  loop_.cancel(attempt.hello_timer);
  connection_number_ = number;
  connection_ = std::move(attempt.connection);
  address_ = attempt.address;
  address_index_ = attempt.index;
}

void Channel::fail_attempt(std::uint64_t number, Status reason) {
  if (attempts_.at(number).index == kDetour) return skip_attempt(number, reason);
  make_current(number);
  end_connection(std::move(reason));
}

void Channel::skip_attempt(std::uint64_t number, const Status& reason) {
  Attempt skipped = std::move(attempts_.extract(number).mapped());
  loop_.cancel(skipped.hello_timer);
  close(std::move(skipped.connection), reason);
  refused_hello_ = false;
  logger_.debug("address passed over",
                {kv("address", skipped.address.to_string()), kv("reason", reason)});
  loop_.cancel(std::exchange(timer_, 0));
  attempt();
}

void Channel::drop_attempts() {
  for (auto& [number, attempt] : std::exchange(attempts_, {})) {
    loop_.cancel(attempt.hello_timer);
    close(std::move(attempt.connection), {ErrorCode::kUnavailable, "the attempt was given up"});
  }
}

Status Channel::say_hello(Attempt& attempt) {
  v1::Hello hello;
  if (events_.fill_hello) events_.fill_hello(hello);
  if (options_.needs_no_shard) hello.add_feature(std::string(kNeedsNoShard));
  if (options_.role != v1::ROLE_CLIENT) {
    BATON_RETURN_IF_ERROR(attempt.connection->admit(
        options_.other_role.value_or(options_.role),
        hello.to().empty() ? std::nullopt : std::optional<std::string_view>(hello.to())));
  }
  if (options_.secret) {
    if (!attempt.connection->is_encrypted() && !attempt.address.is_loopback()) {
      return {ErrorCode::kUnauthenticated, "a secret is not sent in plain to " +
                                               attempt.address.to_string() + ": use --tls-dir"};
    }
    hello.set_credentials_kind(std::string(kSecretKind));
    hello.set_credentials(options_.secret());
  }
  hello.set_version_min(kProtocolVersion);
  hello.set_version_max(kProtocolVersion);
  hello.set_role(options_.role);
  hello.set_software(options_.software);
  attempt.hello_request = next_request_id();
  attempt.connection->send(v1::HELLO, attempt.hello_request, hello, {});
  return {};
}

void Channel::on_hello_answer(std::uint64_t number, const Frame& frame) {
  if (frame.type == v1::ERROR) {
    v1::Error error;
    const Status parsed = parse_metadata(frame.metadata, error);
    retry_at_ = std::max(retry_at_, loop_.now() + Millis(error.retry_after_ms()));
    refused_hello_ = true;
    if (parsed.ok() && events_.on_refused) {
      loop_.post([this, alive = std::weak_ptr<char>(alive_), error] {
        if (!alive.expired()) events_.on_refused(error);
      });
    }
    return fail_attempt(number, parsed.ok() ? from_error(error) : parsed);
  }
  v1::HelloOk answer;
  if (frame.type != v1::HELLO_OK || frame.request_id != attempts_.at(number).hello_request) {
    return fail_attempt(number, Status(ErrorCode::kBadFrame, "the first frame was not HELLO_OK"));
  }
  if (const Status parsed = parse_metadata(frame.metadata, answer); !parsed.ok())
    return fail_attempt(number, parsed);
  if (answer.version() != kProtocolVersion) {
    return fail_attempt(number,
                        Status(ErrorCode::kUnsupportedVersion,
                               "the daemon chose version " + std::to_string(answer.version())));
  }
  if (options_.detours && !options_.detours->stays_at(attempts_.at(number).address, answer))
    return skip_attempt(number, {ErrorCode::kUnavailable, "another daemon is preferred"});
  on_hello_ok(number, answer);
}

void Channel::on_hello_ok(std::uint64_t number, const v1::HelloOk& answer) {
  make_current(number);
  for (const auto& [other, attempt] : attempts_) {
    if (other < number && attempt.index != kDetour && options_.on_silent)
      options_.on_silent(attempt.address);
  }
  drop_attempts();
  // The addresses that were tried after this one are next in turn again.
  if (number != last_number_ && address_index_ != kDetour) next_address_ = address_index_ + 1;
  bytes_sent_ = connection_->bytes_queued();
  loop_.cancel(std::exchange(timer_, 0));
  // Cap the daemon's limit, so that it cannot make us buffer arbitrary amounts.
  const std::uint64_t stated =
      std::max<std::uint64_t>(answer.frame_bytes_max(), kFrameMetadataBytesMax);
  frame_bytes_max_ = static_cast<std::size_t>(std::min<std::uint64_t>(
      stated, options_.role == v1::ROLE_COPY ? kCopyFrameBytesMax : kFrameBytesHardMax));
  connection_->set_frame_bytes_max(frame_bytes_max_);
  state_ = State::kOpen;
  opened_at_ = loop_.now();
  heard_at_ = opened_at_;
  arm_ping();
  logger_.debug("channel open", {kv("to", options_.what), kv("address", address_.to_string())});
  if (!events_.on_open) return;

  const std::weak_ptr<char> alive = alive_;
  const Status accepted = events_.on_open(answer);
  if (alive.expired() || number != connection_number_ || accepted.ok()) return;
  state_ = State::kConnecting;  // report a failed attempt, not a closed channel
  end_connection(accepted);
}

// ---- frames -------------------------------------------------------------------------------------

void Channel::send(v1::FrameType type, std::uint64_t request_id,
                   const google::protobuf::MessageLite& metadata,
                   std::span<const std::string_view> payload) {
  if (state_ == State::kOpen) send_frame(type, request_id, metadata, payload);
}

void Channel::send_frame(v1::FrameType type, std::uint64_t request_id,
                         const google::protobuf::MessageLite& metadata,
                         std::span<const std::string_view> payload) {
  const std::size_t before = connection_->bytes_queued();
  connection_->send(type, request_id, metadata, payload);
  bytes_sent_ += connection_->bytes_queued() - before;
}

void Channel::on_frame(const Frame& frame) {
  heard_at_ = loop_.now();
  switch (frame.type) {
    case v1::PONG:
      return;
    case v1::PING: {
      v1::Ping ping;
      if (parse_metadata(frame.metadata, ping).ok()) send_frame(v1::PONG, frame.request_id, ping);
      return;
    }
    case v1::GOODBYE:
      return on_goodbye(frame);
    case v1::ERROR:
      if (frame.request_id == 0) return on_connection_error(frame);
      break;
    default:
      break;
  }
  if (events_.on_frame) events_.on_frame(frame);
}

void Channel::on_connection_error(const Frame& frame) {
  v1::Error error;
  const Status parsed = parse_metadata(frame.metadata, error);
  told_reason_ = parsed.ok() ? from_error(error) : parsed;
}

void Channel::on_goodbye(const Frame& frame) {
  if (leaving_) return;
  v1::Goodbye goodbye;
  const bool parsed = parse_metadata(frame.metadata, goodbye).ok();
  told_reason_ = Status(ErrorCode::kUnavailable, parsed ? goodbye.reason() : "goodbye");
  leaving_ = true;
  timer_ = loop_.call_after(outstanding_ ? options_.goodbye_patience : Duration(0),
                            guarded([this] { end_connection(told_reason_); }));
  if (events_.on_goodbye) events_.on_goodbye();
}

// ---- signs of life ------------------------------------------------------------------------------

void Channel::set_outstanding(bool outstanding) {
  if (std::exchange(outstanding_, outstanding) == outstanding || state_ != State::kOpen) return;
  if (!outstanding) {
    loop_.cancel(std::exchange(ping_timer_, 0));
    if (leaving_) end_connection(told_reason_);
    return;
  }
  heard_at_ = loop_.now();
  arm_ping();
}

void Channel::arm_ping() {
  if (!outstanding_ || ping_timer_ != 0) return;
  const MonoTime due = loop_.now() + options_.ping_interval;
  ping_timer_ = loop_.call_with_slack(due, guarded([this, due] {
                                        ping_timer_ = 0;
                                        on_ping_time(due);
                                      }));
}

// A large frame in either direction delays pings and pongs, so any progress counts as liveness.
bool Channel::bytes_moved() {
  const std::uint64_t received = connection_->bytes_received();
  const std::uint64_t drained = bytes_sent_ - connection_->bytes_queued();
  // What this turn of the loop has queued is no backlog, and the kernel of a paused peer takes it too.
  const bool backlog = connection_->bytes_queued() > bytes_sent_ - bytes_pinged_;
  const bool sending = backlog && drained != bytes_drained_;
  const bool moved = received != bytes_received_ || sending;
  bytes_received_ = received;
  bytes_drained_ = drained;
  return moved;
}

void Channel::on_ping_time(MonoTime due) {
  const MonoTime now = loop_.now();
  // If this process was suspended, the daemon's replies may still be unread.
  const bool we_slept = now - due > options_.ping_interval;
  if (bytes_moved() || we_slept) heard_at_ = now;
  if (now - heard_at_ >= options_.dead_after) {
    return end_connection(
        Status(ErrorCode::kUnavailable, "no sign of life from " + address_.to_string()));
  }
  v1::Ping ping;
  ping.set_sent(now.time_since_epoch().count());
  send_frame(v1::PING, next_request_id(), ping);
  bytes_pinged_ = bytes_sent_;
  arm_ping();
}

// ---- the end of a connection --------------------------------------------------------------------

void Channel::reconnect(Status reason) {
  if (state_ != State::kOpen && attempts_.empty()) return;
  drop_attempts();
  end_connection(std::move(reason));
}

void Channel::stop(Status reason) {
  if (state_ == State::kStopped) return;
  const bool was_open = state_ == State::kOpen;
  if (!was_open) last_error_ = reason;
  options_.addresses.clear();  // no further attempt
  drop_attempts();
  end_connection(std::move(reason));
}

void Channel::set_addresses(std::vector<Address> addresses) {
  BATON_CHECK(!addresses.empty());
  if (state_ == State::kStopped) return;
  options_.addresses = std::move(addresses);
  next_address_ = 0;
}

void Channel::cancel_timers() {
  loop_.cancel(std::exchange(timer_, 0));
  loop_.cancel(std::exchange(ping_timer_, 0));
}

void Channel::close(ConnectionPtr connection, const Status& reason) {
  if (!connection) return;
  connection->close(reason);
  // Destroy the connection later, because we may be inside one of its callbacks.
  loop_.post([connection = std::move(connection)] {});
}

void Channel::end_connection(Status reason) {
  const bool was_open = state_ == State::kOpen;
  const bool stopping = options_.addresses.empty();
  cancel_timers();
  connection_number_ = 0;  // ignore further callbacks from this connection
  close(std::exchange(connection_, nullptr), reason);
  last_error_ = reason;
  told_reason_ = Status();
  leaving_ = false;
  bytes_received_ = bytes_sent_ = bytes_drained_ = bytes_pinged_ = 0;
  if (was_open && loop_.now() - opened_at_ >= kProvenAfter) policy_.reset();
  const bool locked_out = counts_as_locked_out(was_open, reason);
  if (was_open || !stopping) {
    loop_.post([this, alive = std::weak_ptr<char>(alive_), was_open, reason] {
      if (!alive.expired()) tell_end(was_open, reason);
    });
  }
  if (locked_out && events_.on_locked_out) {
    loop_.post([this, alive = std::weak_ptr<char>(alive_), reason] {
      if (!alive.expired() && state_ != State::kStopped) events_.on_locked_out(reason);
    });
  }
  state_ = stopping ? State::kStopped : State::kConnecting;
  if (!stopping) schedule_attempt();
}

// Call once for each end of a connection or an attempt.
bool Channel::counts_as_locked_out(bool was_open, const Status& reason) {
  const bool answered = std::exchange(refused_hello_, false);
  const bool never_open = frame_bytes_max_ == 0;
  const bool refused = reason.code() == ErrorCode::kUnauthenticated && (answered || never_open);
  const std::size_t all = options_.addresses.size();
  round_[address_index_] = refused ? std::optional(loop_.now()) : std::nullopt;
  round_.erase(round_.lower_bound(was_open ? 0 : all), round_.end());
  const auto refusals_since = [this](MonoTime since) {
    return static_cast<std::size_t>(
        std::ranges::count_if(round_, [since](const auto& at) { return at.second >= since; }));
  };
  const std::size_t refusals = refusals_since(MonoTime::min());
  if (2 * refusals <= all) {
    most_refuse_since_.reset();
    return false;
  }
  const MonoTime since = most_refuse_since_.value_or(loop_.now());
  most_refuse_since_ = since;
  if (!refused || round_.size() < all) return false;
  if (!never_open && refusals < all && 2 * refusals_since(since + kCatchUpTakes) <= all)
    return false;
  most_refuse_since_ = kDecided;
  return true;
}

void Channel::tell_end(bool was_open, const Status& reason) {
  const LogField fields[] = {kv("to", options_.what), kv("reason", reason)};
  const LogLevel level = was_open ? LogLevel::kInfo : LogLevel::kDebug;
  if (logger_.enabled(level))
    logger_.write(level, was_open ? "channel closed" : "cannot connect", fields);
  const auto& event = was_open ? events_.on_closed : events_.on_failed;
  if (event) event(reason);
}

void Channel::schedule_attempt() {
  Duration delay = policy_.next_delay();
  // The back-off must not put off the verdict on a log-in, since a worker's commands run until then.
  if (most_refuse_since_.value_or(kDecided) != kDecided) delay = std::min(delay, kAskAgainAfter);
  delay = std::max(delay, retry_at_ - loop_.now());
  timer_ = loop_.call_after(delay, guarded([this] {
                              timer_ = 0;
                              attempt();
                            }));
}

}  // namespace baton
