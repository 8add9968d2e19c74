#include "gateway/amqp/wire/message.h"

namespace baton::amqp {
namespace {

constexpr std::string_view kHeadersMark = "AMQP";

}  // namespace

std::optional<Message> Message::of_headers(std::string_view headers) {
  Reader in(headers);
  if (in.take(kHeadersMark.size()) != kHeadersMark) return std::nullopt;
  Message message{.use = in.u64()};
  message.exchange = in.short_text();
  message.routing_key = in.short_text();
  message.properties.read(in);
  return in.at_end() ? std::optional(std::move(message)) : std::nullopt;
}

std::string Message::headers() const {
  std::string bytes(kHeadersMark);
  Writer out(bytes);
  out.u64(use);
  out.short_text(exchange);
  out.short_text(routing_key);
  properties.write(out);
  return bytes;
}

void Message::set_use(std::string& headers, std::uint64_t use) {
  std::string number;
  Writer(number).u64(use);
  headers.replace(kHeadersMark.size(), number.size(), number);
}

std::vector<std::string> Message::routing_keys() const {
  std::vector<std::string> keys{routing_key};
  for (const std::string_view name : {"CC", "BCC"}) {
    const std::optional<Value> more = header(name);
    if (!more) continue;
    for (Value& key : more->array()) {
      if (key.is_text() && key.bytes.size() <= UINT8_MAX) keys.push_back(std::move(key.bytes));
    }
  }
  return keys;
}

}  // namespace baton::amqp
