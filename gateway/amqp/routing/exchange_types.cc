#include "gateway/amqp/routing/exchange_types.h"

#include <algorithm>
#include <bit>
#include <cmath>
#include <initializer_list>

#include "common/base/hashes/hash64.h"
#include "common/base/limits.h"
#include "common/base/text/plain_text.h"

namespace baton::amqp {
namespace {

bool is_one_of(std::string_view text, std::initializer_list<std::string_view> all) {
  return std::ranges::find(all, text) != all.end();
}

bool is_routing_type(std::string_view type) {
  return is_one_of(type, {"direct", "fanout", "topic", "headers", kConsistentHash});
}

// Returns 0 unless the text is an integer.
std::int64_t integer_in(std::string_view text) {
  if (text.starts_with('+')) text.remove_prefix(1);
  return parse_integer<std::int64_t>(text).value_or(0);
}

std::string text_to_hash(const v1::StoredExchange& exchange, const Message& message) {
  if (!exchange.hash_header().empty()) {
    const Value value = message.header(exchange.hash_header()).value_or(Value());
    const std::optional<std::int64_t> number = value.integer();
    return number ? std::to_string(*number) : value.bytes;
  }
  const Properties& properties = message.properties;
  if (exchange.hash_property() == "message_id") return properties.message_id.value_or("");
  if (exchange.hash_property() == "correlation_id") return properties.correlation_id.value_or("");
  if (exchange.hash_property() == "timestamp")
    return std::to_string(properties.timestamp.value_or(0));
  return message.routing_key;
}

}  // namespace

Refusal read_exchange_type(const std::string& type, const Table& arguments,
                           v1::StoredExchange& into) {
  const auto invalid = [](const std::string& why) {
    return Refusal{Code::kPreconditionFailed, why};
  };
  if (type != kDelayedMessage && !is_routing_type(type))
    return invalid("unknown " + quoted("exchange type", type));
  into.set_type(type);
  if (const std::optional<Value> alternate = arguments.find("alternate-exchange")) {
    if (!alternate->is_text() || alternate->bytes.size() > UINT8_MAX)
      return invalid("invalid arg 'alternate-exchange': it must be a name");
    into.set_alternate(alternate->bytes);
  }
  if (type == kDelayedMessage) {
    const std::string routing(arguments.text("x-delayed-type").value_or(""));
    if (!is_routing_type(routing))
      return invalid("invalid arg 'x-delayed-type': it must be another type of exchange");
    into.set_delayed_type(routing);
  }
  if (routing_type(into) != kConsistentHash) return {};
  into.set_hash_header(std::string(arguments.text("hash-header").value_or("")));
  const std::string property(arguments.text("hash-property").value_or(""));
  if (!is_one_of(property, {"", "message_id", "correlation_id", "timestamp"}))
    return invalid("invalid arg 'hash-property': it is message_id, correlation_id or timestamp");
  if (!property.empty() && !into.hash_header().empty())
    return invalid("give hash-header or hash-property, not both");
  into.set_hash_property(property);
  return {};
}

Refusal check_binding(std::string_view type, std::string_view key, const Table& arguments) {
  const std::optional<Value> match = arguments.find("x-match");
  if (type == "headers" && match &&
      !is_one_of(match->bytes, {"all", "any", "all-with-x", "any-with-x"}))
    return {Code::kPreconditionFailed, "x-match is all, any, all-with-x or any-with-x"};
  if (type == kConsistentHash && integer_in(key) < 1)
    return {Code::kPreconditionFailed,
            "the binding key is a weight, so it must be an integer above 0"};
  return {};
}

// Clients send it as an integer, a text or a floating-point number.
Millis delay_of(const Message& message) {
  const Value value = message.header("x-delay").value_or(Value());
  auto ms =
      static_cast<double>(value.is_text() ? integer_in(value.bytes) : value.integer().value_or(0));
  if (value.type == 'd') ms = std::bit_cast<double>(Reader(value.bytes).u64());
  if (value.type == 'f') ms = static_cast<double>(std::bit_cast<float>(Reader(value.bytes).u32()));
  return Millis(ms > 0 ? std::llround(std::min(ms, static_cast<double>(kTaskSpanMax.count()))) : 0);
}

// This is weighted rendezvous hashing. It depends on no order of binding, so all doors agree.
const Binding& choose_by_hash(const v1::StoredExchange& exchange, const Bindings& bindings,
                              const Message& message) {
  Hash64 of_message;
  of_message.add(text_to_hash(exchange, message));
  std::pair<double, const Binding*> best{0, bindings.begin()->second};
  for (const auto& [item, binding] : bindings) {
    Hash64 hash = of_message;
    hash.add(binding->stored.destination());
    const double uniform = (static_cast<double>(hash64(hash.value()) >> 12) + 0.5) * 0x1p-52;
    const double score =
        static_cast<double>(integer_in(binding->stored.key())) / -std::log(uniform);
    if (score > best.first) best = {score, binding};
  }
  return *best.second;
}

}  // namespace baton::amqp
