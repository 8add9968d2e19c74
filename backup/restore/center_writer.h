// Reads the ledger of a backup, and writes the directory of the restored center. All functions block.
#pragma once

#include <cstdint>
#include <functional>

#include "backup/reader.h"
#include "backup/restore/plan.h"
#include "center/storage/snapshot_pages.h"
#include "common/storage/data_dir.h"

namespace baton::backup {

Result<center::RestoredCenter> read_ledger(DurableEnv& env, const Reader& backup);

// Copies the archive, adds the entry of the restore to it and to `center`, and saves that as the
// snapshot of a sole center with an empty log. `on_read` is told the size of each file that is done.
Status write_center(DurableEnv& env, DataDir& directory, const Reader& backup,
                    const RestorePlan& plan, center::RestoredCenter& center,
                    const std::function<void(std::uint64_t)>& on_read);

}  // namespace baton::backup
