// Errors that several parts of Baton report in the same words.
#pragma once

#include "common/base/status.h"

namespace baton {

inline Status center_unreachable() {
  return {ErrorCode::kUnavailable, "the center cannot be reached", ErrorCause::kCenterUnreachable};
}

}  // namespace baton
