// Maps a Schedule to its message.
#pragma once

#include "common/base/schedule_values.h"
#include "common/base/wire/wire_fields.h"
#include "common/base/wire/wire_options.h"

namespace baton {

void map_fields(auto& wire, Is<Schedule> auto& schedule) {
  BATON_FIELD(name, schedule.name);
  BATON_FIELD(queue, schedule.queue);
  BATON_FIELD(cron, schedule.timing.cron);
  BATON_FIELD(zone, schedule.timing.zone);
  BATON_FIELD(every_ms, schedule.timing.every);
  BATON_FIELD(payload, schedule.payload);
  BATON_FIELD(options, schedule.options);
  BATON_FIELD(missed, schedule.missed);
  BATON_FIELD(overlap, schedule.overlap);
  BATON_FIELD(app, schedule.app);
}

}  // namespace baton
