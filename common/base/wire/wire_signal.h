// Converts signals to and from their messages. The functions are templates so that common/base does
// not depend on protobuf.
#pragma once

#include <vector>

#include "common/base/task_signal.h"

namespace baton {

template <class Message>
void to_wire(const Signal& signal, Message* out) {
  out->set_name(signal.name);
  out->set_value(signal.value);
}

// Reads the repeated field `signal` of a message.
template <class Message>
std::vector<Signal> signals_from_wire(const Message& wire) {
  std::vector<Signal> signals;
  for (const auto& signal : wire.signal()) signals.push_back({signal.name(), signal.value()});
  return signals;
}

}  // namespace baton
