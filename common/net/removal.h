// The reason that a drained manager gives for its end after `baton manager remove`. It is no failure.
#pragma once

#include "common/base/status.h"

namespace baton {

inline Status removal() {
  return {ErrorCode::kDenied, "this manager was drained, and then removed from the cluster",
          ErrorCause::kDrained};
}
inline bool is_removal(const Status& reason) { return reason.cause() == ErrorCause::kDrained; }

}  // namespace baton
