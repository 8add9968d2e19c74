// Test helpers that run a checker on a LifeStory.
#pragma once

#include <string>
#include <vector>

#include "tests/sim/life/life_checkers.h"
#include "tests/sim/life/life_story.h"
#include "tests/support/catch.h"

namespace baton::check {

using Check = std::vector<Violation> (*)(const LifeTasks&);

// Expects exactly one violation and returns its text.
inline std::string only(const LifeStory& story, Check check) {
  const std::vector<Violation> found = check(LifeTasks(story.book));
  REQUIRE(found.size() == 1);
  return std::string(found[0].checker) + ": " + found[0].what;
}

inline bool silent(const LifeStory& story, Check check = check_life) {
  const std::vector<Violation> found = check(LifeTasks(story.book));
  for (const Violation& violation : found) UNSCOPED_INFO(violation.what);
  return found.empty();
}

}  // namespace baton::check
