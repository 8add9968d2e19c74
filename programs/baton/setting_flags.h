// Queue settings on the command line: flags for `baton queue set`, text and JSON for `baton queue
// show`. All follow the table in common/base/queue_settings.h.
#pragma once

#include <functional>

#include <CLI/CLI.hpp>

#include "common/base/options/setting_text.h"
#include "programs/baton/kit/payload_json.h"

namespace baton::commands {

// Adds a flag per setting that fills `change`, plus --backoff MIN..MAX and the alias --ttl. The
// value "default" resets a setting. Relative times such as "+5m" count from `clock`.
void add_setting_flags(CLI::App& command, QueueChange& change, std::function<WallTime()> clock);

// Returns the settings in `change` as people write them: "30s", "64MiB", "hold".
Json settings_text(const QueueChange& change);
// Returns them for programs: durations as NAME_ms, times as RFC 3339 or null.
Json settings_json(const QueueChange& change);

}  // namespace baton::commands
