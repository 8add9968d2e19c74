// Validates queue settings by their table. queue_settings.h declares these functions.

#include <string_view>

#include "common/base/options/setting_rows.h"
#include "common/base/queue_settings.h"

namespace baton {
namespace {

// Messages name a part of a rate as people write the rate.
std::string_view name_in_messages(const SettingRow& row) {
  if (!row.is_part_of_rate()) return row.name;
  return row.type.kind == ValueKind::kDuration ? "the period of a rate" : row.rate;
}

}  // namespace

Status validate_pause(const QueueChange& change) {
  const Millis length = change.paused_for.value_or(Millis(0));
  return check_range("paused_for", value_types::duration(), to_scalar(length));
}

Status validate_queue_settings(const QueueSettings& settings) {
  // A wrong lease has the same message wherever it is given.
  BATON_RETURN_IF_ERROR(validate_lease(settings.lease));
  const QueueChange all = change_to(settings);
  for (const SettingRow& row : setting_rows())
    BATON_RETURN_IF_ERROR(check_range(name_in_messages(row), row.type, row.get(all).value_or(0)));
  if (settings.backoff_max >= settings.backoff_min) return {};
  return {ErrorCode::kInvalidArgument, "backoff_max is outside backoff_min to 10 years"};
}

}  // namespace baton
