// What a HELLO says about the forwarding of a client's connection from one manager to another.
#pragma once

#include <string_view>

#include "proto/broker.pb.h"

namespace baton {

// A client's feature: it neither produces nor consumes on this connection, so any manager will do.
inline constexpr std::string_view kNeedsNoShard = "needs_no_shard";
// The kind of credentials with which a manager vouches for a client. It must prove its own name.
inline constexpr std::string_view kForwardedKind = "forwarded";

inline bool is_forwarded(const v1::Hello& hello) {
  return hello.role() == v1::ROLE_CLIENT && hello.credentials_kind() == kForwardedKind;
}

}  // namespace baton
