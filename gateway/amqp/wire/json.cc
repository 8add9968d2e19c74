#include "gateway/amqp/wire/json.h"

#include <algorithm>
#include <array>
#include <bit>
#include <charconv>
#include <cmath>
#include <cstdint>

#include "common/base/text/base64.h"
#include "common/base/text/utf8.h"
#include "common/base/text/visible.h"
#include "gateway/amqp/wire/message.h"

namespace baton::amqp {
namespace {

std::string name_json(std::string_view text) {
  std::string json = "\"";
  while (!text.empty()) {
    const std::size_t length = utf8_length(text);
    const std::string_view character = length == 0 ? kReplacementCharacter : text.substr(0, length);
    if (character == "\"" || character == "\\") json += '\\';
    json += is_control(character) ? json_escape(character) : std::string(character);
    text.remove_prefix(std::max<std::size_t>(length, 1));
  }
  return json + '"';
}

std::string text_json(std::string_view text) {
  return is_utf8(text) ? name_json(text) : R"({"base64":")" + encode_base64(text) + "\"}";
}

template <class Real>
std::string real_json(Real real) {
  if (!std::isfinite(real)) return "null";
  std::array<char, 32> digits{};
  char* const end = std::to_chars(digits.data(), digits.data() + digits.size(), real).ptr;
  return {digits.data(), end};
}

// `open` is an object or a list that is not closed yet.
void add_item(std::string& open, const std::string& item) {
  if (open.size() > 1) open += ',';
  open += item;
}

// Table::parse() has limited the depth.
std::string value_json(const Value& value) {
  if (const auto integer = value.integer()) return std::to_string(*integer);
  if (value.is_text()) return text_json(value.bytes);
  Reader in(value.bytes);
  switch (value.type) {
    case 't':
      return value.is_true() ? "true" : "false";
    case 'T':
      return std::to_string(in.u64());
    case 'f':
      return real_json(std::bit_cast<float>(in.u32()));
    case 'd':
      return real_json(std::bit_cast<double>(in.u64()));
    case 'D': {
      const unsigned decimals = in.u8();
      return std::to_string(static_cast<std::int32_t>(in.u32())) + "e-" + std::to_string(decimals);
    }
    case 'F':
      return table_json(value.bytes);
    case 'A': {
      std::string list = "[";
      for (const Value& item : value.array()) add_item(list, value_json(item));
      return list + ']';
    }
    default:
      return "null";
  }
}

std::string properties_json(const Properties& properties) {
  std::string object = "{";
  const auto text = [&object](const char* name, const std::optional<std::string>& value) {
    if (value) add_item(object, name_json(name) + ':' + text_json(*value));
  };
  const auto number = [&object](const char* name, const auto& value) {
    if (value) add_item(object, name_json(name) + ':' + std::to_string(*value));
  };
  text("contentType", properties.content_type);
  text("contentEncoding", properties.content_encoding);
  number("deliveryMode", properties.delivery_mode);
  number("priority", properties.priority);
  text("correlationId", properties.correlation_id);
  text("replyTo", properties.reply_to);
  text("expiration", properties.expiration);
  text("messageId", properties.message_id);
  number("timestamp", properties.timestamp);
  text("type", properties.type);
  text("userId", properties.user_id);
  text("appId", properties.app_id);
  text("clusterId", properties.reserved);
  return object + '}';
}

}  // namespace

std::string table_json(std::string_view bytes) {
  const Table table = Table::parse(bytes).value_or(Table());
  std::string object = "{";
  for (const auto& [name, value] : table.fields())
    add_item(object, name_json(name) + ':' + value_json(value));
  return object + '}';
}

std::optional<std::string> message_json(std::string_view headers) {
  std::optional<Message> message = Message::of_headers(headers);
  if (!message) return std::nullopt;
  return R"({"exchange":)" + name_json(message->exchange) + R"(,"routingKey":)" +
         name_json(message->routing_key) + R"(,"properties":)" +
         properties_json(message->properties) + R"(,"headers":)" +
         table_json(message->table().bytes()) + '}';
}

}  // namespace baton::amqp
