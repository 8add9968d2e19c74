#include "gateway/amqp/routing/arguments.h"

#include <algorithm>
#include <array>

#include "common/base/text/plain_text.h"

namespace baton::amqp {
namespace {

struct NumberArgument {
  std::string_view name;
  std::optional<std::int64_t> QueueArguments::* field;
  std::int64_t least;
  std::int64_t most;
};
constexpr std::array kNumberArguments{
    NumberArgument{"x-message-ttl", &QueueArguments::message_ttl, 0, kTaskSpanMax.count()},
    NumberArgument{"x-expires", &QueueArguments::expires, 1, kTaskSpanMax.count()},
    NumberArgument{"x-max-length", &QueueArguments::max_length, 0, INT64_MAX},
    NumberArgument{"x-max-length-bytes", &QueueArguments::max_length_bytes, 0, INT64_MAX},
    NumberArgument{"x-max-priority", &QueueArguments::max_priority, 0, UINT8_MAX},
    NumberArgument{"x-delivery-limit", &QueueArguments::delivery_limit, INT32_MIN, INT32_MAX}};

struct TextArgument {
  std::string_view name;
  std::optional<std::string> QueueArguments::* field;
};
constexpr std::array kTextArguments{
    TextArgument{"x-dead-letter-exchange", &QueueArguments::dead_letter_exchange},
    TextArgument{"x-dead-letter-routing-key", &QueueArguments::dead_letter_routing_key}};

constexpr std::array<std::string_view, 3> kOverflows{"drop-head", "reject-publish",
                                                     "reject-publish-dlx"};

Refusal bad_argument(std::string_view name, const std::string& why) {
  return {Code::kPreconditionFailed, "invalid arg '" + std::string(name) + "': " + why};
}

// To Baton 0 means no limit. A task that can be granted at once is, so 1 ms does what 0 asks for.
Millis as_limit(Millis ttl) { return std::clamp<Millis>(ttl, Millis(1), kTaskSpanMax); }

}  // namespace

Refusal QueueArguments::read(const Table& table) {
  for (const auto& [name, field, least, most] : kNumberArguments) {
    const std::optional<Value> value = table.find(name);
    if (!value) continue;
    const std::int64_t number = value->integer().value_or(INT64_MIN);
    if (number < least || number > most) {
      return bad_argument(name, "it must be an integer from " + std::to_string(least) + " to " +
                                    std::to_string(most));
    }
    this->*field = number;
  }
  for (const auto& [name, field] : kTextArguments) {
    const std::optional<Value> value = table.find(name);
    if (!value) continue;
    if (!value->is_text() || value->bytes.size() > UINT8_MAX)
      return bad_argument(name, "it must be a text of at most 255 bytes");
    this->*field = value->bytes;
  }
  if (dead_letter_routing_key && !dead_letter_exchange)
    return bad_argument("x-dead-letter-routing-key", "it needs x-dead-letter-exchange");
  if (const std::optional<Value> value = table.find("x-overflow")) {
    const auto* const found = std::ranges::find(kOverflows, value->bytes);
    if (found == kOverflows.end())
      return bad_argument("x-overflow", "it is drop-head, reject-publish or reject-publish-dlx");
    overflow = static_cast<Overflow>(found - kOverflows.begin());
  }
  if (const std::optional<Value> value = table.find("x-single-active-consumer")) {
    single_active_consumer = value->is_true();
  }
  is_quorum = table.text("x-queue-type") == "quorum";
  keeps_dead_letters = is_quorum && overflow == Overflow::kRejectPublish &&
                       table.text("x-dead-letter-strategy") == "at-least-once";
  if (table.text("x-queue-type") == "stream")
    return bad_argument("x-queue-type", "Baton has no streams; use a topic");
  return {};
}

Table QueueArguments::known_of(const Table& table) {
  Table known;
  const auto keep = [&](std::string_view name) {
    if (const std::optional<Value> value = table.find(name)) known.set(name, *value);
  };
  for (const NumberArgument& one : kNumberArguments) keep(one.name);
  for (const TextArgument& one : kTextArguments) keep(one.name);
  for (const std::string_view name :
       {"x-overflow", "x-single-active-consumer", "x-queue-type", "x-dead-letter-strategy"})
    keep(name);
  return known;
}

Refusal QueueArguments::check_level(bool has_level_7) const {
  if (has_level_7) return {};
  if (max_length_bytes) return needs_level_7("x-max-length-bytes");
  if (single_active_consumer) return needs_level_7("x-single-active-consumer");
  return delivery_limit.value_or(0) < 0 ? needs_level_7("a negative x-delivery-limit") : Refusal();
}

std::string_view QueueArguments::differs_from(const QueueArguments& other) const {
  for (const NumberArgument& one : kNumberArguments) {
    if (this->*one.field != other.*one.field) return one.name;
  }
  for (const TextArgument& one : kTextArguments) {
    if (this->*one.field != other.*one.field) return one.name;
  }
  if (single_active_consumer != other.single_active_consumer) return "x-single-active-consumer";
  return overflow == other.overflow ? "" : "x-overflow";
}

// A task that outlives its time to live is cancelled. One that must become a dead letter has to die,
// which the wait timeout makes it do. These limits are for tasks that come by other ways than AMQP.
QueueChange QueueArguments::settings(bool adopted) const {
  QueueChange change;
  if (!adopted) {
    change.max_expiries = kMaxAttemptsMax;  // A manager's death is not the message's fault.
    change.time_to_live = change.wait_timeout = Millis(0);
  }
  if (!adopted || max_priority) change.ageing = max_priority ? 0 : kAgeingDefault;
  if (message_ttl)
    (dead_letter_exchange ? change.wait_timeout : change.time_to_live) =
        as_limit(Millis(*message_ttl));
  return change;
}

void QueueArguments::fill(const Properties& properties, TaskOptions& options,
                          bool has_level_7) const {
  if (max_priority) {
    const std::int64_t asked =
        std::min<std::int64_t>(properties.priority.value_or(0), *max_priority);
    const std::int64_t scaled = *max_priority > 10 ? asked * 10 / (*max_priority + 1) : asked;
    options.priority = std::min(static_cast<std::uint32_t>(scaled) + 1, kPriorityMax);
  }
  const auto own = properties.expiration ? parse_expiration(*properties.expiration) : std::nullopt;
  if (!own && !message_ttl) return;
  const Millis ttl = std::min(own.value_or(Millis::max()), Millis(message_ttl.value_or(INT64_MAX)));
  if (!dead_letter_exchange) {
    options.time_to_live = as_limit(options.delay + ttl);
  } else if (has_level_7) {
    options.total_timeout = as_limit(options.delay + ttl);
    options.soft_total_timeout = true;
  } else {
    options.wait_timeout = as_limit(ttl);  // It begins anew after a requeue.
  }
}

std::optional<Millis> parse_expiration(std::string_view text) {
  const std::int64_t ms = parse_integer<std::int64_t>(text).value_or(-1);
  if (ms < 0 || ms > kTaskSpanMax.count()) return std::nullopt;
  return Millis(ms);
}

}  // namespace baton::amqp
