// The checkers T1 to T5, which docs/internals/simulation.md lists.
#pragma once

#include <string>
#include <vector>

#include "tests/sim/topics/topic_book.h"

namespace baton::sim {

// Returns one line for each checker and topic that fails: the first thing that it finds.
std::vector<std::string> check_topics(const TopicBook& book);

}  // namespace baton::sim
