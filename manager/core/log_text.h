// Fills a page of a task's log with the text of its chunks.
#pragma once

#include <span>
#include <string>

#include "common/base/log_values.h"

namespace baton::manager {

// Replaces each stored piece of `plan` with its text from `chunks`, which has one item per piece. A
// piece whose chunk is empty or does not cover it becomes unavailable.
//
// A boundary inside a character moves to the character's end. The page is cut short if its pieces
// would not fit in a frame's metadata.
LogPage with_log_text(const LogPage& plan, std::span<const std::string> chunks);

}  // namespace baton::manager
