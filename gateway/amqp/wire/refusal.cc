#include "gateway/amqp/wire/refusal.h"

#include "common/base/text/utf8.h"
#include "common/base/text/visible.h"

namespace baton::amqp {
namespace {

std::string_view name_of(Code code) {
  // clang-format off
  switch (code) {
    case Code::kNoRoute:            return "NO_ROUTE";
    case Code::kConnectionForced:   return "CONNECTION_FORCED";
    case Code::kAccessRefused:      return "ACCESS_REFUSED";
    case Code::kNotFound:           return "NOT_FOUND";
    case Code::kResourceLocked:     return "RESOURCE_LOCKED";
    case Code::kPreconditionFailed: return "PRECONDITION_FAILED";
    case Code::kFrameError:         return "FRAME_ERROR";
    case Code::kCommandInvalid:     return "COMMAND_INVALID";
    case Code::kChannelError:       return "CHANNEL_ERROR";
    case Code::kUnexpectedFrame:    return "UNEXPECTED_FRAME";
    case Code::kResourceError:      return "RESOURCE_ERROR";
    case Code::kNotAllowed:         return "NOT_ALLOWED";
    case Code::kNotImplemented:     return "NOT_IMPLEMENTED";
    case Code::kInternalError:
    case Code::kNone:               break;
  }
  // clang-format on
  return "INTERNAL_ERROR";
}

Code code_of(ErrorCode code) {
  // clang-format off
  switch (code) {
    case ErrorCode::kOk:                 return Code::kNone;
    case ErrorCode::kNotFound:           return Code::kNotFound;
    case ErrorCode::kDenied:
    case ErrorCode::kUnauthenticated:    return Code::kAccessRefused;
    case ErrorCode::kInvalidArgument:
    case ErrorCode::kConflict:
    case ErrorCode::kTooLarge:           return Code::kPreconditionFailed;
    case ErrorCode::kUnsupportedVersion: return Code::kNotAllowed;
    default:                             break;
  }
  // clang-format on
  return is_retriable(code) ? Code::kConnectionForced : Code::kInternalError;
}

}  // namespace

Refusal Refusal::of(const Status& status) { return {code_of(status.code()), status.message()}; }

std::string Refusal::text() const {
  const std::string all = std::string(name_of(code)) + (why.empty() ? "" : " - " + visible(why));
  return std::string(utf8_cut(all, UINT8_MAX));
}

std::string quoted(std::string_view kind, std::string_view name) {
  return std::string(kind) + " '" + std::string(utf8_cut(name, 100)) + "'";
}

}  // namespace baton::amqp
