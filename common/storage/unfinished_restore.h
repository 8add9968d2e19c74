// The file that keeps daemons out of a data directory while `baton backup restore` writes it.
#pragma once

namespace baton {

inline constexpr char kUnfinishedRestoreFile[] = "restore-unfinished";

}  // namespace baton
