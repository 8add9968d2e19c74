// Names the features that entries and effects use, to check that the recordings cover them all.
#pragma once

#include <set>
#include <string>

#include "center/core/effects.h"

namespace baton::center {

// Adds each command of the entry and each set field: "created", "created.run.options.after".
void add_used(const std::string& entry, std::set<std::string>& used);
// Adds each transition: "cause granted", "ready > claimed granted".
void add_used(const Effects& effects, std::set<std::string>& used);

// Returns the names of all commands, fields and causes in this build.
std::set<std::string> all_there_is();

}  // namespace baton::center
