// ChainHash: the SHA-256 that links an archived entry to all earlier ones, so that edits are
// detected.
#pragma once

#include <array>
#include <cstdint>
#include <string_view>

#include "common/base/status.h"

namespace baton::center {

// The hash before the first entry is all zeros.
using ChainHash = std::array<std::uint8_t, 32>;

// Returns the SHA-256 of `previous` followed by `record`.
ChainHash chain_hash(const ChainHash& previous, std::string_view record);

// Returns the 32 bytes in their stored form.
inline std::string_view bytes_of(const ChainHash& hash) {
  return {reinterpret_cast<const char*>(hash.data()), hash.size()};
}
// REQUIRES: bytes.size() == 32.
ChainHash to_chain_hash(std::string_view bytes);

}  // namespace baton::center
