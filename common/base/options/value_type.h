// The vocabulary of the tables of task options and of queue settings: what kind of value a row has,
// which values are valid, and from which feature level on.
//
// A scalar is any value that fits in one number: a count, a size in bytes, a duration or a time in
// milliseconds, the index of a word, or 0 and 1 for a boolean. The functions here work on that number,
// so that the code that a table drives needs no case for each C++ type.
#pragma once

#include <cstdint>
#include <limits>
#include <span>
#include <string>
#include <string_view>
#include <type_traits>

#include "common/base/limits.h"
#include "common/base/status.h"
#include "common/base/time.h"

namespace baton {

enum class ValueKind : std::uint8_t {
  // Scalars.
  kBoolean,
  kCount,
  kSize,
  kDuration,
  kTime,
  kChoice,
  kTask,
  kToken,
  // For these kinds, the range limits the number of bytes or items.
  kText,   // UTF-8
  kBytes,  // any bytes
  kTasks,
  kLabels,
};

struct ValueType {
  static constexpr std::uint64_t kNoMax = std::numeric_limits<std::uint64_t>::max();

  ValueKind kind;
  std::uint64_t min = 0;
  std::uint64_t max = kNoMax;
  std::span<const std::string_view> words{};  // Of a choice. The first word has the number `min`.

  [[nodiscard]] constexpr bool admits(std::uint64_t number) const {
    return number >= min && number <= max;
  }
};

// Returns a scalar as its number. A negative duration or time becomes a number that no range admits.
template <class T>
constexpr std::uint64_t to_scalar(const T& value) {
  if constexpr (std::is_same_v<T, Millis>) {
    return static_cast<std::uint64_t>(value.count());
  } else if constexpr (std::is_same_v<T, WallTime>) {
    return static_cast<std::uint64_t>(value.ms);
  } else if constexpr (std::is_class_v<T>) {
    return value.value();  // a TaskId or a Token
  } else {
    return static_cast<std::uint64_t>(value);
  }
}

// The inverse of to_scalar(). REQUIRES: the number fits in T.
template <class T>
constexpr T from_scalar(std::uint64_t number) {
  if constexpr (std::is_same_v<T, Millis> || std::is_same_v<T, WallTime>) {
    return T{static_cast<std::int64_t>(number)};
  } else {
    return static_cast<T>(number);
  }
}

// The types, as the tables write them.
namespace value_types {

inline constexpr ValueType kBoolean{ValueKind::kBoolean, 0, 1};
inline constexpr ValueType kTime{ValueKind::kTime, 0, to_scalar(kNotBeforeMax)};

constexpr ValueType count(std::uint64_t min, std::uint64_t max) {
  return {ValueKind::kCount, min, max};
}
constexpr ValueType size(std::uint64_t max = ValueType::kNoMax) {
  return {ValueKind::kSize, 0, max};
}
constexpr ValueType duration(Millis min = Millis(0), Millis max = kTaskSpanMax) {
  return {ValueKind::kDuration, to_scalar(min), to_scalar(max)};
}
// `first` is the number of the first word.
constexpr ValueType choice(std::span<const std::string_view> words, std::uint64_t first = 0) {
  return {ValueKind::kChoice, first, first + words.size() - 1, words};
}

}  // namespace value_types

// What a cluster needs before a row may be used. common/compat/needs.h makes a Need of it.
struct Since {
  std::uint8_t level = 1;      // The cluster's feature level.
  std::string_view feature{};  // A daemon that does not announce this feature would ignore the row.
  std::string_view what{};     // Completes the message "the feature level is too low for ...".
};

// Parses a scalar as a flag takes it: "5", "64MiB", "1h30m", "2026-12-24T18:00:00Z", "hold", "true".
// Returns invalid_argument if the text is malformed. It does not check the range.
Result<std::uint64_t> parse_scalar(const ValueType& type, std::string_view text);
// Formats a scalar so that parse_scalar() reads it. A choice that has no word is shown as a number.
std::string scalar_text(const ValueType& type, std::uint64_t number);

// Returns the syntax of a value for --help: "DURATION", "retry|hold".
std::string form_text(const ValueType& type);
// Returns the range of a scalar for messages: "1 to 1,000", "60 s to 10 years", "retry, hold".
std::string range_text(const ValueType& type);
// Returns invalid_argument, "NAME is outside RANGE", unless the type admits the number.
Status check_range(std::string_view name, const ValueType& type, std::uint64_t number);

}  // namespace baton
