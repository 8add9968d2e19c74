#include "gateway/amqp/routing/dead_letter.h"

#include <algorithm>
#include <utility>

#include "common/base/task_reasons.h"

namespace baton::amqp {
namespace {

// A copy of a long CC would not fit into the headers.
constexpr std::size_t kDeathKeysBytesMax = 512;

// The latest comes first.
std::vector<Value> deaths_of(const Message& message) {
  return message.header("x-death").value_or(Value()).array();
}

Table first_death(const Message& message, const Queue& queue, std::string_view reason,
                  WallTime now) {
  std::vector<Value> keys;
  std::size_t bytes = 0;
  for (std::string& key : message.routing_keys()) {
    bytes += key.size() + 5;
    if (bytes <= kDeathKeysBytesMax) keys.push_back(Value::of_text(std::move(key)));
  }
  Table death{{{"reason", Value::of_text(std::string(reason))},
               {"queue", Value::of_text(queue.stored.name())},
               {"time", Value::of_integer(now.ms / 1000, 'T')},
               {"exchange", Value::of_text(message.exchange)},
               {"routing-keys", Value::of_array(keys)}}};
  if (const auto& expiration = message.properties.expiration)
    death.set("original-expiration", Value::of_text(*expiration));
  return death;
}

}  // namespace

Message message_of(const Queue& queue, const TaskOptions& options, std::string payload) {
  std::optional<Message> kept = Message::of_headers(options.headers);
  const bool came_by_amqp = kept.has_value();
  Message message = std::move(kept).value_or(Message{.routing_key = queue.stored.name()});
  message.body = std::move(payload);
  if (came_by_amqp) return message;
  message.properties.delivery_mode = 2;
  if (Table named = named_headers(options.headers); !named.bytes().empty())
    message.table() = std::move(named);
  if (!options.type.empty()) message.properties.type = options.type;
  if (!options.name.empty()) message.properties.message_id = options.name;
  return message;
}

std::string_view death_reason(std::string_view reason) {
  if (reason == kMaxLength) return kMaxLength;
  if (reason == kDeliveryLimit) return kDeliveryLimit;
  return reason == kWaitTimeoutReason || reason == kTotalTimeoutReason ? kExpired : kRejected;
}

void make_dead_letter(Message& message, const Queue& queue, std::string_view reason, WallTime now) {
  message.table().erase("BCC");
  if (message.header(kRepublished)) message.table().erase("x-death");
  message.table().erase(kRepublished);
  std::vector<Value> deaths = deaths_of(message);
  Table death = first_death(message, queue, reason, now);
  for (const std::string name : {"reason", "queue", "exchange"}) {
    const Value value = death.find(name).value_or(Value());
    if (deaths.empty()) message.table().set("x-first-death-" + name, value);
    message.table().set("x-last-death-" + name, value);
  }
  std::int64_t before = 0;
  const auto same = std::ranges::find_if(deaths, [&](const Value& earlier) {
    const Table table = earlier.table();
    return table.text("queue") == queue.stored.name() && table.text("reason") == reason;
  });
  if (same != deaths.end()) {
    death = same->table();
    const std::optional<Value> count = death.find("count");
    before = std::min(!count ? 1 : count->integer().value_or(1), INT64_MAX - 1);
    deaths.erase(same);
  }
  death.set("count", Value::of_integer(before + 1));
  deaths.insert(deaths.begin(), Value::of_table(death));
  message.table().set("x-death", Value::of_array(deaths));

  message.properties.expiration.reset();
  message.exchange = queue.arguments.dead_letter_exchange.value_or("");
  if (const auto& key = queue.arguments.dead_letter_routing_key) {
    message.routing_key = *key;
    message.table().erase("CC");
  }
}

void break_circles(const Message& message, std::vector<QueuePtr>& queues) {
  for (const Value& value : deaths_of(message)) {
    const Table death = value.table();
    if (death.text("reason") == kRejected) return;
    std::erase_if(queues, [name = death.text("queue")](const QueuePtr& queue) {
      return name == queue->stored.name();
    });
  }
}

void shorten_deaths(Message& message, std::size_t headers_bytes_max) {
  std::size_t bytes = message.headers().size();
  if (bytes <= headers_bytes_max) return;
  std::vector<Value> deaths = deaths_of(message);
  for (; bytes > headers_bytes_max && !deaths.empty(); deaths.pop_back())
    bytes -= deaths.back().bytes.size();
  message.table().set("x-death", Value::of_array(deaths));
}

}  // namespace baton::amqp
