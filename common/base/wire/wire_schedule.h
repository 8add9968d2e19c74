// Converts a Schedule to and from its message.
#pragma once

#include <cstdint>

#include "common/base/schedule_values.h"
#include "common/base/wire/wire_options.h"

namespace baton {

template <class Message>
Schedule schedule_from_wire(const Message& wire) {
  return {wire.name(),
          wire.queue(),
          {wire.cron(), wire.zone(), millis_from_wire(wire.every_ms())},
          wire.payload(),
          task_options_from_wire(wire.options()),
          enum_from_wire<MissedPolicy>(wire.missed()),
          enum_from_wire<OverlapPolicy>(wire.overlap()),
          wire.app()};
}

template <class Message>
void to_wire(const Schedule& schedule, Message* out) {
  out->set_name(schedule.name);
  out->set_queue(schedule.queue);
  out->set_cron(schedule.timing.cron);
  out->set_zone(schedule.timing.zone);
  out->set_every_ms(static_cast<std::uint64_t>(schedule.timing.every.count()));
  out->set_payload(schedule.payload);
  to_wire(schedule.options, out->mutable_options());
  out->set_missed(static_cast<decltype(out->missed())>(schedule.missed));
  out->set_overlap(static_cast<decltype(out->overlap())>(schedule.overlap));
  out->set_app(schedule.app);
}

}  // namespace baton
