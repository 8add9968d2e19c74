// The names of AMQP's queues and exchanges, which may have any bytes, as names that Baton allows.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace baton::amqp {

inline constexpr std::string_view kReservedPrefix = "amq.";
// No name of a client becomes one of these, and no right on amq.* covers them.
inline constexpr std::string_view kPoolPrefix = "amq+adhoc.";
inline constexpr std::string_view kReplyTo = "amq.rabbitmq.reply-to";

// Writes each byte that Baton does not allow, and a + before two hex digits, as +XX. A name that
// gets over 200 bytes ends in ++ and a hash. `vhost` is the prefix of the virtual host.
std::string baton_name(std::string_view vhost, std::string_view name);
// Returns the prefix of a virtual host's names: empty for "/".
std::string vhost_prefix(std::string_view vhost);
inline std::string pool_queue(std::uint32_t slot) {
  return std::string(kPoolPrefix) + std::to_string(slot);
}

}  // namespace baton::amqp
