// The limits of BACKUP_REQUEST, which the daemons and `baton backup` share.
#pragma once

#include <cstddef>

#include "common/base/time.h"

namespace baton {

inline constexpr Millis kBackupLeaseMax = std::chrono::minutes(10);
inline constexpr std::size_t kBackupsAtOnceMax = 8;
inline constexpr std::size_t kBackupRequestBytesMax = std::size_t{8} << 10;
// How long any request but that for a snapshot may take.
inline constexpr Duration kBackupRequestTimeout = std::chrono::seconds(30);

}  // namespace baton
