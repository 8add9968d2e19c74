// CRC32C (Castagnoli), the checksum of frames, batches, records and identity files.
//
// Uses SSE4.2 or ARMv8 CRC instructions if available, and a table otherwise. It detects accidental
// damage but does not authenticate the data.
#pragma once

#include <cstdint>
#include <string_view>

namespace baton {

// Returns the CRC32C of A followed by `data`, where `crc` is the CRC32C of A. Start with 0.
std::uint32_t crc32c_extend(std::uint32_t crc, std::string_view data);

inline std::uint32_t crc32c(std::string_view data) { return crc32c_extend(0, data); }

// The table-based implementation, which tests use as the reference.
std::uint32_t crc32c_extend_portable(std::uint32_t crc, std::string_view data);

}  // namespace baton
