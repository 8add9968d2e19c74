// Whole numbers in JSON input, which spreadsheets and data frames write as 7.0.
#pragma once

#include <cmath>
#include <cstdint>
#include <optional>

#include "programs/baton/kit/info_json.h"

namespace baton::commands {

// Returns nullopt for anything else, and for a fraction so large that it may have lost digits.
inline std::optional<Json> as_integer(const Json& value) {
  if (value.is_number_integer()) return std::make_optional(value);
  const double number = value.is_number_float() ? value.get<double>() : -1;
  if (number < 0 || number > 1e15 || number > std::floor(number)) return std::nullopt;
  return std::make_optional<Json>(static_cast<std::uint64_t>(number));
}

}  // namespace baton::commands
