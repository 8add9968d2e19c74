// Turns the generator's entries into those that a center of some feature level would log.
#pragma once

#include <string>

#include "center/core/command.h"

namespace baton::center::model {

// Encodes the entry as it is, under its own rules.
std::string bytes_of(const Entry& entry);

// Returns the entry under `rules`. Below the newest level it is rewritten as the center would, and
// loses the commands that the center would refuse.
Entry at_level(const Entry& entry, Rules rules);

}  // namespace baton::center::model
