// The limits on what an agent says about itself, and the names of its states.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "common/base/agent_values.h"
#include "common/base/status.h"

namespace baton {

inline constexpr std::size_t kAgentTypesMax = 16;
inline constexpr std::size_t kAgentLabelsMax = 32;

// Each returns invalid_argument with the cause.
// A name is part of URLs, so it is 1 to 200 bytes of A-Z a-z 0-9 - _ . : + @
Status validate_agent_name(std::string_view name);
Status validate_agent_profile(const AgentProfile& profile);

// Returns "idle", "busy", "overloaded", "draining" or "offline".
std::string_view to_string(AgentState state);

}  // namespace baton
