// Decides which reasons of failures count as the same error.
#pragma once

#include <string>
#include <string_view>

namespace baton {

// Returns what similar reasons have in common. Numbers, also decimal and hexadecimal ones, times and
// UUIDs become '#', except for exit codes and signals.
std::string reason_pattern(std::string_view reason);

// Returns a text that every reason with this pattern contains, by which the center can filter.
std::string common_text(std::string_view pattern);

// Like reason_pattern(), but it also ignores addresses and ids, and keeps HTTP statuses apart.
std::string error_pattern(std::string_view reason);

// Returns the HTTP statuses that the reason names, each followed by a blank.
std::string http_statuses_in(std::string_view reason);

}  // namespace baton
