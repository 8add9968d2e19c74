#include "common/base/options/setting_rows.h"

#include <algorithm>
#include <type_traits>
#include <vector>

#include "common/base/strategies.h"

namespace baton {
namespace {

// The words of the choices, in the order of their enums.
constexpr std::string_view kKeepWords[] = {"none", "results", "all"};
constexpr std::string_view kOnUncertainWords[] = {"retry", "hold"};
constexpr std::string_view kOnDeadWords[] = {"release", "hold"};
constexpr std::string_view kCutOffWords[] = {"stop", "finish"};
constexpr std::string_view kFailedKeysWords[] = {"keep", "free"};

std::span<const std::string_view> strategy_words() {
  static const std::vector<std::string_view> kWords = [] {
    std::vector<std::string_view> words;
    for (const NamedStrategy& strategy : strategies()) words.push_back(strategy.name);
    return words;
  }();
  return kWords;
}

// The table's column for the valid values.
struct SettingValues {
  ValueType type;
  std::string_view rate{};
};

ValueType any_count() { return {ValueKind::kCount}; }
SettingValues rate_count(std::string_view rate) { return {value_types::count(0, kRateMax), rate}; }
SettingValues rate_period(std::string_view rate) {
  return {value_types::duration(kRatePeriodMin, kRatePeriodMax), rate};
}

std::string in_camel_case(std::string_view snake_case) {
  std::string name(snake_case);
  for (std::size_t at = name.find('_'); at != std::string::npos; at = name.find('_', at))
    name.replace(at, 2, 1, static_cast<char>(name[at + 1] - 'a' + 'A'));
  return name;
}

template <class T, std::optional<T> QueueChange::* kMember>
SettingRow setting_row(std::string_view name, T default_value, const SettingValues& values,
                       const Since& level, std::string_view help) {
  const auto get = [](const QueueChange& change) {
    const std::optional<T>& value = change.*kMember;
    return value ? std::optional(to_scalar(*value)) : std::nullopt;
  };
  const auto set = [](QueueChange& change, std::uint64_t number) {
    change.*kMember = from_scalar<T>(number);
  };
  const std::uint64_t capacity = std::is_same_v<T, std::uint32_t> ? UINT32_MAX : UINT64_MAX;
  const std::uint64_t usual = to_scalar(default_value);
  return {name, in_camel_case(name), values.type, values.rate, level, help, usual, capacity, get,
          set};
}

}  // namespace

std::span<const SettingRow> setting_rows() {
  using namespace value_types;
  // NOLINTBEGIN(bugprone-macro-parentheses): the arguments are names and types
#define BATON_ROW(name, Type, default_value, values, level, help) \
  setting_row<Type, &QueueChange::name>(#name, default_value, SettingValues{values}, level, help),
  // NOLINTEND(bugprone-macro-parentheses)
  static const SettingRow kRows[] = {BATON_QUEUE_SETTINGS(BATON_ROW, BATON_SKIP_ROW)};
#undef BATON_ROW
  return kRows;
}

const SettingRow* find_setting(std::string_view name) {
  const auto rows = setting_rows();
  const auto found = std::ranges::find(rows, name, &SettingRow::name);
  return found == rows.end() ? nullptr : &*found;
}

}  // namespace baton
