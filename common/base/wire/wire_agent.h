// Maps the values of agent_values.h to their messages in proto/broker.proto. Reading does not
// validate; agent_rules.h does.
#pragma once

#include "common/base/agent_values.h"
#include "common/base/wire/wire_fields.h"

namespace baton {

void map_fields(auto& wire, Is<AgentProfile> auto& profile) {
  BATON_FIELD(slots, profile.slots);
  BATON_FIELD(type, profile.types);
  BATON_FIELD(label, profile.labels);
}

void map_fields(auto& wire, Is<AgentLoad> auto& load) {
  BATON_FIELD(cpu_percent, load.cpu_percent);
  BATON_FIELD(memory_percent, load.memory_percent);
  BATON_FIELD(running, load.running);
  BATON_FIELD(free_slots, load.free_slots);
  BATON_FIELD(overloaded, load.overloaded);
  BATON_FIELD(draining, load.draining);
}

void map_fields(auto& wire, Is<AgentOrders> auto& orders) {
  BATON_FIELD(draining, orders.draining);
  BATON_FIELD(overloaded, orders.overloaded);
  BATON_FIELD(hand_over, orders.hand_over);
}

void map_fields(auto& wire, Is<AgentInfo> auto& info) {
  BATON_FIELD(state, info.state);
  BATON_FIELD(profile, info.profile);
  BATON_FIELD(load, info.load);
  BATON_FIELD(without_room, info.without_room);
}

}  // namespace baton
