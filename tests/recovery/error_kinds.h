// The I/O errors that a sweep injects, and the check on how a store reports them.
#pragma once

#include "common/base/status.h"
#include "tests/support/sim_env.h"

namespace baton::recovery {

struct ErrorKind {
  sim::Fault fault;
  const char* name;
};
inline constexpr ErrorKind kErrorKinds[] = {
    {sim::Fault::kError, "EIO"},
    {sim::Fault::kNoSpace, "ENOSPC"},
    {sim::Fault::kShortWrite, "a short write"},
    {sim::Fault::kCleanPages, "EIO that cleans pages"},
};

// Throws a Violation unless the message names the error and the file.
void require_clear(const Status& status);

}  // namespace baton::recovery
