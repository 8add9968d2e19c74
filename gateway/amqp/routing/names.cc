#include "gateway/amqp/routing/names.h"

#include "common/base/hashes/key_hash.h"
#include "common/base/limits.h"

namespace baton::amqp {
namespace {

bool is_hex_digit(char c) {
  return (c >= '0' && c <= '9') || (c >= 'A' && c <= 'F') || (c >= 'a' && c <= 'f');
}

void append_escaped(std::string& out, std::string_view name) {
  const bool is_dots = name == "." || name == "..";  // No URL can name those.
  for (std::size_t at = 0; at < name.size(); ++at) {
    const std::string_view rest = name.substr(at);
    const bool looks_escaped =
        rest[0] == '+' && rest.size() > 2 && is_hex_digit(rest[1]) && is_hex_digit(rest[2]);
    if (is_name_byte(rest[0]) && !looks_escaped && !is_dots) {
      out += rest[0];
    } else {
      constexpr std::string_view kDigits = "0123456789ABCDEF";
      const auto byte = static_cast<unsigned char>(rest[0]);
      out += {'+', kDigits[byte >> 4], kDigits[byte & 15]};
    }
  }
}

}  // namespace

std::string baton_name(std::string_view vhost, std::string_view name) {
  std::string out(vhost);
  append_escaped(out, name);
  if (out.size() <= kQueueNameBytesMax) return out;
  // No other name ends so: its + would stand before two hex digits.
  const std::string hash = "++" + to_string(key_hash(out));
  return out.substr(0, kQueueNameBytesMax - hash.size()) + hash;
}

std::string vhost_prefix(std::string_view vhost) {
  return vhost == "/" ? "" : baton_name({}, vhost) + "/";
}

}  // namespace baton::amqp
