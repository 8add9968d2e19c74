// Loads time zones from tzdata, which is in the directory TZDIR or else in /usr/share/zoneinfo.
#pragma once

#include <string>

#include <cctz/time_zone.h>

#include "common/base/status.h"

namespace baton {

// Returns invalid_argument with the reason. A zone that was loaded keeps its rules for the life of
// the process, while a zone that was missing is looked for again. "UTC" needs no tzdata.
Result<cctz::time_zone> load_zone(const std::string& name);

}  // namespace baton
