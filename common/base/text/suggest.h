// Spelling suggestions for "Did you mean ..." hints.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace baton {

// Returns the entry of `known` that is closest to `word`, or an empty string if none is close.
std::string suggest(std::string_view word, const std::vector<std::string>& known);

}  // namespace baton
