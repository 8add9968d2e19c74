// Queue settings on the command line: flags for `baton queue set`, text and JSON for `baton queue
// show`. All are generated from for_each_setting() and a table of help texts.
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include <CLI/CLI.hpp>

#include "common/base/text/setting_text.h"
#include "programs/baton/kit/payload_json.h"

namespace baton::commands {

// Adds a flag per setting that fills `change`, plus --backoff MIN..MAX and the alias --ttl. The
// value "default" resets a setting. Relative times such as "+5m" count from `clock`.
void add_setting_flags(CLI::App& command, QueueChange& change, std::function<WallTime()> clock);

// Returns the help text of a setting, or an empty string if there is no such setting.
std::string_view setting_help(std::string_view name);

// Returns the settings in `change` as people write them: "30s", "64MiB", "hold".
Json settings_text(const QueueChange& change);
// Returns them for programs: durations as NAME_ms, times as RFC 3339 or null.
Json settings_json(const QueueChange& change);

}  // namespace baton::commands
