// Reads and checks the conditions of a search, such as customer=4711.
#pragma once

#include <cstddef>
#include <string_view>
#include <vector>

#include "common/base/list_values.h"
#include "common/base/status.h"

namespace baton::client {

inline constexpr std::size_t kFieldMatchesMax = 8;

// Reads FIELD=VALUE. Each part, or the whole, may be in quotes. Double quotes take the escapes of JSON.
Result<FieldMatch> parse_field_match(std::string_view text);
Status validate_field_matches(const std::vector<FieldMatch>& matches);

}  // namespace baton::client
