// Short forms of texts, durations and times, for tables that must fit a terminal.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "common/base/time.h"

namespace baton::commands {

// Returns how many columns of a terminal the text takes, counting two for East Asian characters and emoji.
std::size_t text_columns(std::string_view text);

// Returns visible(text), cut to `columns` with "…" if it is wider. A call keeps its closing bracket.
std::string fitted(std::string_view text, std::size_t columns);

// Rounds to one unit: "340ms", "1.5s", "12m", "3d".
std::string rounded(Millis duration);
// Returns "12m ago", or "" if the time is 0.
std::string ago(WallTime time, WallTime now);

// Returns "1 task" or "2 tasks".
std::string counted(std::uint64_t count, std::string_view noun);

}  // namespace baton::commands
