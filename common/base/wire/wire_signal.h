// Maps a Signal to its message.
#pragma once

#include "common/base/task_signal.h"
#include "common/base/wire/wire_fields.h"

namespace baton {

void map_fields(auto& wire, Is<Signal> auto& signal) {
  BATON_FIELD(name, signal.name);
  BATON_FIELD(value, signal.value);
}

}  // namespace baton
