#include "common/base/schedule_values.h"

#include "common/base/limits.h"
#include "common/base/options/task_option_table.h"
#include "common/base/text/time_text.h"
#include "common/base/text/utf8.h"

namespace baton {

Status validate_schedule_name(std::string_view name) {
  if (name.empty() || name.size() > kScheduleNameBytesMax)
    return {ErrorCode::kInvalidArgument, "the name of a schedule has 1 to 160 bytes"};
  return validate_new_name("schedule", name);
}

Status validate_schedule(const Schedule& schedule) {
  constexpr ErrorCode kInvalid = ErrorCode::kInvalidArgument;
  BATON_RETURN_IF_ERROR(validate_schedule_name(schedule.name));
  BATON_RETURN_IF_ERROR(validate_new_queue_name(schedule.queue));
  if (schedule.missed > MissedPolicy::kSkip) return {kInvalid, "missed is not a valid policy"};
  if (schedule.overlap > OverlapPolicy::kAllow) return {kInvalid, "overlap is not a valid policy"};
  if (schedule.app.size() > kTaskTextBytesMax || !is_utf8(schedule.app))
    return {kInvalid, "the name of an application has at most 200 bytes of UTF-8"};
  for (const TaskOption& option : kTaskOptions) {
    if (option.not_for_runs.empty() || !option.is_set_in(schedule.options)) continue;
    return {kInvalid, "the runs of a schedule cannot have the option " + std::string(option.name) +
                          ": " + std::string(option.not_for_runs)};
  }
  if (!schedule.options.order_key.empty() && schedule.overlap != OverlapPolicy::kAllow)
    return {kInvalid,
            "the runs already share an ordering key; to choose your own, set overlap to allow"};
  return validate_task_options(schedule.options);
}

std::string order_key_of_schedule(std::string_view name) {
  return std::string(kScheduleOrderKeys).append(name);
}

TaskOptions options_of_run(const Schedule& schedule, WallTime time) {
  std::string text = rfc3339(time.ms);
  if (text.ends_with(".000Z")) text = text.substr(0, text.find('.')) + "Z";
  TaskOptions options = schedule.options;
  options.name = schedule.name + "@" + text;
  if (schedule.overlap != OverlapPolicy::kAllow)
    options.order_key = order_key_of_schedule(schedule.name);
  return options;
}

}  // namespace baton
