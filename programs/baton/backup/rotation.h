// The backups that `baton backup create --keep` has in one directory. Each is named by its time in UTC,
// such as 20270101T030000.000Z. Anything with another name is never touched.
#pragma once

#include <cstdint>
#include <filesystem>
#include <string>

#include "common/base/ids.h"
#include "common/base/status.h"
#include "common/base/time.h"

namespace baton::commands {

// Creates an empty directory in `parent`, and returns its path.
Result<std::string> make_dated_directory(const std::filesystem::path& parent, WallTime now);
// Returns the newest finished backup before `own`, or "" if there is none.
std::string previous_backup(const std::filesystem::path& own);
// Returns the newest finished backup in `parent`, or "" if there is none.
std::string newest_backup(const std::filesystem::path& parent);
// Removes what runs before `own` left when they were killed.
void remove_unfinished_backups(const std::filesystem::path& own);
// Of the backups before `own`, removes all but the newest `kept` finished ones, and says so. Those of
// other clusters neither count nor are removed. A failure is only a warning: a timer would repeat a
// failed run, and each repetition would push out a good backup.
void remove_older_backups(const std::filesystem::path& own, ClusterId cluster, std::uint64_t kept);

}  // namespace baton::commands
