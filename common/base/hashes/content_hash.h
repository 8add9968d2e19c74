// content_hash: a 64-bit payload fingerprint that distinguishes a resent task from a different one.
#pragma once

#include <cstdint>
#include <string_view>

#include "common/base/hashes/crc32c.h"

namespace baton {

// Use this overload if the payload's CRC32C is already known.
constexpr std::uint64_t content_hash(std::uint32_t payload_crc, std::uint32_t payload_bytes) {
  return (std::uint64_t{payload_crc} << 32) | payload_bytes;
}

// Extracts the payload length from a hash.
constexpr std::uint32_t content_bytes(std::uint64_t hash) {
  return static_cast<std::uint32_t>(hash);
}

// REQUIRES: payload.size() < 2^32.
inline std::uint64_t content_hash(std::string_view payload) {
  return content_hash(crc32c(payload), static_cast<std::uint32_t>(payload.size()));
}

}  // namespace baton
