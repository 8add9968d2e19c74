// Reads and writes small files, such as those of /proc and of cgroups.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include <sys/types.h>

#include "common/base/status.h"

namespace baton::agent {

// Returns about the first `bytes_max`, or an empty string if the file cannot be read.
std::string contents_of(const std::string& path, std::size_t bytes_max = std::size_t{1} << 20);
// The same for /proc/PID/NAME.
std::string contents_of(pid_t pid, const char* name);
std::string process_file(pid_t pid, const char* name);  // Its path.
// Creates or replaces the file. Returns unavailable if that fails.
Status put_contents(const std::string& path, std::string_view bytes);
// Returns the number after `key` in the line that begins with it, or 0.
std::uint64_t number_after(const std::string& text, const std::string& key, int base = 10);
// Returns unavailable with "`what`: " and the text of errno.
Status system_failure(const std::string& what);

}  // namespace baton::agent
