#include "manager/service/signal_check.h"

#include <string>

#include <nlohmann/json.hpp>

namespace baton::manager {

Status check_signal(const Signal& signal) {
  BATON_RETURN_IF_ERROR(validate_signal(signal));
  const std::string& value = signal.value;
  // The parser would skip a byte order mark, and take a NUL for the end.
  if (value.starts_with("\xEF\xBB\xBF"))
    return {ErrorCode::kInvalidArgument, "the signal's value begins with a byte order mark"};
  if (value.find('\0') != std::string::npos || !nlohmann::json::accept(value))
    return {ErrorCode::kInvalidArgument,
            "the signal's value is not JSON; a text needs double quotes"};
  if (value[value.find_first_not_of(" \t\r\n")] == 'n')
    return {ErrorCode::kInvalidArgument,
            "a signal's value cannot be null, which means that none has come"};
  return {};
}

}  // namespace baton::manager
