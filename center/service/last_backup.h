// The record of the last finished backup, which is an item of the ledger's catalog.
#pragma once

#include <string>

#include "proto/backup.pb.h"

#include "center/core/ledger.h"

namespace baton::center {

inline constexpr char kLastBackupItem[] = "backup/last";

// Returns zeros if there has been no backup.
inline v1::BackupRecord last_backup(const Ledger& ledger) {
  v1::BackupRecord record;
  const std::string* value = ledger.catalog_value(kLastBackupItem);
  if (value != nullptr && !record.ParseFromString(*value)) record.Clear();
  return record;
}

}  // namespace baton::center
