// Parses and formats points in time. Their grammar is in docs/reference/values.md.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "common/base/status.h"
#include "common/base/time.h"

namespace baton {

// "2026-11-22T04:23:03.123Z"
std::string rfc3339(std::int64_t wall_ms);

// Parses RFC 3339 and its usual variants: "2026-12-24T18:00:00Z", "2026-12-24 19:00+01". Returns
// invalid_argument for anything else, including a time without a zone, which would be ambiguous.
Result<WallTime> parse_rfc3339(std::string_view text);
// Parses an RFC 3339 time or a duration relative to `now`: "+10m", "10m".
Result<WallTime> parse_when(std::string_view text, WallTime now);
// Parses only the relative form. Returns nullopt for anything else.
std::optional<Millis> parse_from_now(std::string_view text);

}  // namespace baton
