// Converts the values of agent_values.h to and from their messages in proto/broker.proto. The
// functions are templates so that common/base does not depend on protobuf.
//
// Readers do not validate; agent_rules.h does. Writers expect an empty message.
#pragma once

#include <string>

#include "common/base/agent_values.h"
#include "common/base/wire/wire_options.h"

namespace baton {

template <class Message>
AgentProfile agent_profile_from_wire(const Message& wire) {
  AgentProfile profile{.slots = wire.slots()};
  profile.types.assign(wire.type().begin(), wire.type().end());
  profile.labels.assign(wire.label().begin(), wire.label().end());
  return profile;
}

template <class Message>
void to_wire(const AgentProfile& profile, Message* out) {
  out->set_slots(profile.slots);
  for (const std::string& type : profile.types) out->add_type(type);
  for (const std::string& label : profile.labels) out->add_label(label);
}

template <class Message>
AgentLoad agent_load_from_wire(const Message& wire) {
  return {wire.cpu_percent(), wire.memory_percent(), wire.running(),
          wire.free_slots(),  wire.overloaded(),     wire.draining()};
}

template <class Message>
void to_wire(const AgentLoad& load, Message* out) {
  out->set_cpu_percent(load.cpu_percent);
  out->set_memory_percent(load.memory_percent);
  out->set_running(load.running);
  out->set_free_slots(load.free_slots);
  out->set_overloaded(load.overloaded);
  out->set_draining(load.draining);
}

template <class Message>
AgentOrders agent_orders_from_wire(const Message& wire) {
  AgentOrders orders{.draining = wire.draining(), .overloaded = wire.overloaded()};
  for (const auto token : wire.hand_over()) orders.hand_over.emplace_back(token);
  return orders;
}

template <class Message>
void to_wire(const AgentOrders& orders, Message* out) {
  out->set_draining(orders.draining);
  out->set_overloaded(orders.overloaded);
  for (const Token token : orders.hand_over) out->add_hand_over(token.value());
}

template <class Message>
AgentInfo agent_info_from_wire(const Message& wire) {
  return {enum_from_wire<AgentState>(wire.state()), agent_profile_from_wire(wire.profile()),
          agent_load_from_wire(wire.load()), wire.without_room()};
}

template <class Message>
void to_wire(const AgentInfo& info, Message* out) {
  out->set_state(static_cast<decltype(out->state())>(info.state));
  to_wire(info.profile, out->mutable_profile());
  to_wire(info.load, out->mutable_load());
  out->set_without_room(info.without_room);
}

}  // namespace baton
