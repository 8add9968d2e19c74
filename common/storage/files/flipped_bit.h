// Finds one flipped bit in LevelDB's files, and decides whether it may be corrected.
//
// A CRC32C tells exactly which single bit has flipped. But wider damage points at one of n bits too,
// with a chance of n in 2^32, and a value's own CRC32C would accept that wrong correction. So n is kept
// small. The keys, lengths, headers and checksums of a block of any size have fewer than 2^18 bits. Of
// the values, only bookkeeping of up to 2^15 bits is corrected, and its own checksum must then fit.
// The corrected bytes must also parse, and all their survivors must be intact.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace baton {

inline void flip_bit(std::string& bytes, std::size_t bit) {
  bytes[bit / 8] = static_cast<char>(bytes[bit / 8] ^ (1 << (bit % 8)));
}

// Returns the bit among `bytes` bytes whose flip changes their CRC32C by `difference`, if there is one.
// It tries only the first and the last 64 KiB, because it runs at every uncached read of a damaged block.
// A block ends with the entry that takes it beyond 16 KiB, so the bytes between belong to one large value.
std::optional<std::size_t> find_flipped_bit(std::size_t bytes, std::uint32_t difference);

// Returns false if this entry speaks against a correction. `corrected` points to the changed byte.
bool allows_correction(std::string_view key, std::string_view value, const char* corrected);

}  // namespace baton
