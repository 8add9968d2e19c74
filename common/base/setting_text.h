// The settings of a queue as people write them: "30s", "64MiB", "hold", "default".
#pragma once

#include <string>
#include <string_view>

#include "common/base/queue_settings.h"

namespace baton {

// Sets the member called `name`. invalid_argument: no such setting, or the text is no value of it.
Status set_setting(QueueChange& change, std::string_view name, std::string_view text, WallTime now);

// A time until which the queue is paused says that it is paused. invalid_argument: a value is out of
// its range, or two of those given do not go together. What one of them means beside the queue's own
// settings only the ledger can tell.
Status settle_change(QueueChange& change, WallTime now);

// What a setting takes: "DURATION", "retry|hold".
std::string setting_form(std::string_view name);
// Empty when the change does not name the setting.
std::string setting_text(const QueueChange& change, std::string_view name);

}  // namespace baton
