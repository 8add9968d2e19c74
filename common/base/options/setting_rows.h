// The table of queue settings (queue_settings.h) as values, for code that treats all settings alike:
// validation, flags, REST and printing.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "common/base/features.h"
#include "common/base/options/value_type.h"
#include "common/base/queue_settings.h"

namespace baton {

struct SettingRow {
  std::string_view name;  // "keep_age"
  std::string rest;       // "keepAge", the name in the REST API
  ValueType type;
  // A rate is stored as several settings, but people write it as one, such as max_rate=100/min. For
  // each of those settings, this is the name of the rate. Otherwise it is empty.
  std::string_view rate;
  Since since;
  std::string_view help;
  std::uint64_t default_value;
  std::uint64_t capacity;  // The largest number that the member can hold.
  std::optional<std::uint64_t> (*get)(const QueueChange& change);
  void (*set)(QueueChange& change, std::uint64_t number);  // REQUIRES: number <= capacity

  [[nodiscard]] bool is_rate() const { return rate == name; }
  [[nodiscard]] bool is_part_of_rate() const { return !rate.empty() && !is_rate(); }
};

// Returns a row for each setting, in the order of for_each_setting().
std::span<const SettingRow> setting_rows();
// Returns null if no setting has this name.
const SettingRow* find_setting(std::string_view name);

// Returns the table's column for the feature level.
constexpr Since since(std::uint8_t level, std::string_view feature = {}) {
  return {level, feature};
}

}  // namespace baton
