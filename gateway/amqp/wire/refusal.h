// Refusal: why the door closes a channel or a connection. It converts to false if there is no reason.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "common/base/status.h"

namespace baton::amqp {

enum class Code : std::uint16_t {
  kNone = 0,
  kNoRoute = 312,
  kConnectionForced = 320,
  kAccessRefused = 403,
  kNotFound = 404,
  kResourceLocked = 405,
  kPreconditionFailed = 406,
  kFrameError = 501,
  kCommandInvalid = 503,
  kChannelError = 504,
  kUnexpectedFrame = 505,
  kResourceError = 506,
  kNotAllowed = 530,
  kNotImplemented = 540,
  kInternalError = 541,
};

struct [[nodiscard]] Refusal {
  Code code = Code::kNone;
  std::string why{};

  // A failure that may pass ends the connection, so that the client tries again, perhaps elsewhere.
  static Refusal of(const Status& status);

  explicit operator bool() const { return code != Code::kNone; }
  [[nodiscard]] bool ends_only_channel() const {
    return code >= Code::kAccessRefused && code <= Code::kPreconditionFailed;
  }
  // Returns "NOT_FOUND - why", as valid UTF-8 that fits a short text.
  [[nodiscard]] std::string text() const;
};

inline Refusal needs_level_7(const std::string& what) {
  return {Code::kPreconditionFailed,
          what + " needs feature level 7: finish the upgrade with `baton center finalize`"};
}

// Returns "queue 'mail'", for a message.
std::string quoted(std::string_view kind, std::string_view name);

}  // namespace baton::amqp
