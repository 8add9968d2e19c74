// Parses and formats durations ("250ms", "10s", "1h30m") and sizes ("512", "64KiB", "1GiB").
// Their grammar is in docs/reference/values.md.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "common/base/status.h"
#include "common/base/time.h"

namespace baton {

// Parses a sum of numbers with units: "1.5s", "1h30m", "2 weeks". Only "0" needs no unit. Returns
// invalid_argument if the text is malformed, negative or above 10,000 days.
Result<Millis> parse_duration(std::string_view text);
// Returns the shortest exact form: "1h30m", "250ms", "0s".
std::string to_text(Millis duration);
// Returns the reason of an attempt that reached its time limit: "timeout after 1.5 s".
std::string timeout_reason(Millis limit);

// Parses a whole number with an optional unit: KiB, MiB, GiB, TiB, or K, M, G, T for short.
Result<std::uint64_t> parse_bytes(std::string_view text);
// Formats a size without rounding: "64MiB", "1000".
std::string bytes_text(std::uint64_t bytes);

}  // namespace baton
