// Parses and formats the values of queue settings: "30s", "64MiB", "hold", "default".
#pragma once

#include <string>
#include <string_view>

#include "common/base/queue_settings.h"

namespace baton {

// Sets the setting called `name`. Returns invalid_argument for an unknown name or a bad value.
Status set_setting(QueueChange& change, std::string_view name, std::string_view text, WallTime now);

// Validates `change`, and sets `paused` if paused_until is given. Returns invalid_argument if a
// value is out of range or two values conflict. Only the ledger can detect a conflict with the
// queue's current settings.
Status settle_change(QueueChange& change, WallTime now);

// Returns the syntax of a setting's value: "DURATION", "retry|hold".
std::string setting_form(std::string_view name);
// Returns the value as text, or an empty string if `change` leaves it unset.
std::string setting_text(const QueueChange& change, std::string_view name);

}  // namespace baton
