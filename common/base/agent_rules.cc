#include "common/base/agent_rules.h"

#include <algorithm>
#include <utility>

#include "common/base/labels.h"
#include "common/base/limits.h"

namespace baton {
namespace {

Status bad_agent(std::string text) { return {ErrorCode::kInvalidArgument, std::move(text)}; }

bool fits_agent_name(char c) {
  return (c >= 'A' && c <= 'Z') || (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') ||
         std::string_view("-_.:+@").find(c) != std::string_view::npos;
}

}  // namespace

Status validate_agent_name(std::string_view name) {
  if (name.empty() || name.size() > kConsumerNameBytesMax)
    return bad_agent("an agent's name must have 1 to 200 bytes");
  if (!std::ranges::all_of(name, fits_agent_name))
    return bad_agent("an agent's name may only have A-Z a-z 0-9 - _ . : + @");
  if (name == "." || name == "..") return bad_agent("an agent's name cannot be . or ..");
  return {};
}

Status validate_agent_profile(const AgentProfile& profile) {
  if (profile.slots == 0 || profile.slots > kSessionWindowMax)
    return bad_agent("an agent must have 1 to 1,024 slots");
  if (profile.types.size() > kAgentTypesMax) return bad_agent("an agent serves at most 16 types");
  for (const std::string& type : profile.types) {
    if (type.size() > kTaskTextBytesMax) return bad_agent("a type has at most 200 bytes");
  }
  return validate_labels(profile.labels, kAgentLabelsMax);
}

std::string_view to_string(AgentState state) {
  switch (state) {
    case AgentState::kIdle:
      return "idle";
    case AgentState::kBusy:
      return "busy";
    case AgentState::kOverloaded:
      return "overloaded";
    case AgentState::kDraining:
      return "draining";
    case AgentState::kOffline:
      return "offline";
  }
  return "unknown";
}

}  // namespace baton
