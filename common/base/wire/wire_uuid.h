// Converts a Uuid to and from its protobuf message. The functions are templates so that common/base
// does not depend on protobuf.
#pragma once

#include <concepts>
#include <cstdint>

#include "common/base/ids.h"

namespace baton {

template <class Message>
concept UuidMessage = requires(const Message& message) {
  { message.hi() } -> std::convertible_to<std::uint64_t>;
  { message.lo() } -> std::convertible_to<std::uint64_t>;
};

template <UuidMessage Message>
Uuid from_wire(const Message& message) {
  return Uuid{message.hi(), message.lo()};
}

template <UuidMessage Message>
void to_wire(const Uuid& uuid, Message* out) {
  out->set_hi(uuid.hi);
  out->set_lo(uuid.lo);
}

}  // namespace baton
