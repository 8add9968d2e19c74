// Renders an entry's effects as text, with one line per outcome, grant, lost claim, rule change and
// transition.
//
// It includes every value in 0.1.0's effects except Status messages, on which replay does not
// depend.
#pragma once

#include <string>

#include "center/core/effects.h"

namespace baton::center {

std::string effects_text(const Effects& effects);

// Returns both versions of the first differing line, or "" if the texts are equal.
std::string first_difference(const std::string& recorded, const std::string& replayed);

}  // namespace baton::center
