#include "manager/service/signal_check.h"

#include <string>

#include <nlohmann/json.hpp>

namespace baton::manager {
namespace {

Status check_json(const std::string& what, const std::string& value) {
  // The parser would skip a byte order mark, and take a NUL for the end.
  if (value.starts_with("\xEF\xBB\xBF"))
    return {ErrorCode::kInvalidArgument, "the " + what + "'s value begins with a byte order mark"};
  if (value.find('\0') != std::string::npos || !nlohmann::json::accept(value))
    return {ErrorCode::kInvalidArgument,
            "the " + what + "'s value is not JSON; a text needs double quotes"};
  return {};
}

}  // namespace

Status check_signal(const Signal& signal) {
  BATON_RETURN_IF_ERROR(validate_signal(signal));
  BATON_RETURN_IF_ERROR(check_json("signal", signal.value));
  if (signal.value[signal.value.find_first_not_of(" \t\r\n")] == 'n')
    return {ErrorCode::kInvalidArgument,
            "a signal's value cannot be null, which means that none has come"};
  return {};
}

Status check_message(const TaskMessage& message) {
  BATON_RETURN_IF_ERROR(validate_message(message));
  if (message.id.empty()) return {ErrorCode::kInvalidArgument, "a message needs an id"};
  return check_json("message", message.value);
}

}  // namespace baton::manager
