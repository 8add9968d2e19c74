// Turns the ledger of a backup into that of a new cluster with one copy (docs/internals/backups.md).
#pragma once

#include "center/core/tables/work.h"

namespace baton::center {

SimpleOutcome apply_restore_backup(Work& work, const RestoreBackup& command);

}  // namespace baton::center
