#include "common/base/task_signal.h"

#include <algorithm>

#include "common/base/limits.h"
#include "common/base/text/utf8.h"

namespace baton {

Status validate_signal_name(std::string_view name) {
  const auto is_control = [](unsigned char c) { return c < ' ' || c == 0x7f; };
  if (name.empty() || name.size() > kTaskTextBytesMax || !is_utf8(name) ||
      std::ranges::any_of(name, is_control)) {
    return {ErrorCode::kInvalidArgument,
            "a signal's name must be 1 to 200 bytes of UTF-8 without control characters"};
  }
  if (name == "." || name == "..")
    return {ErrorCode::kInvalidArgument,
            "a signal cannot be called . or .., which no URL can name"};
  return {};
}

Status validate_signal(const Signal& signal) {
  if (signal.value.size() > kSignalValueBytesMax) {
    return {ErrorCode::kTooLarge, "the signal's value has " + std::to_string(signal.value.size()) +
                                      " bytes, the limit is 1,024"};
  }
  if (signal.value.empty() || !is_utf8(signal.value))
    return {ErrorCode::kInvalidArgument, "a signal's value must be JSON in UTF-8"};
  return validate_signal_name(signal.name);
}

}  // namespace baton
