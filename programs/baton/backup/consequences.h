// What `baton backup restore` tells before it writes: what runs again, what is deleted, and what is lacking.
// `baton backup release` tells again what the schedules will do.
#pragma once

#include <string>
#include <vector>

#include "backup/restore/plan.h"
#include "client/schedules.h"
#include "programs/baton/kit/output.h"

namespace baton::commands {

struct Consequences {
  std::vector<std::string> lines;
  std::vector<std::string> warnings;
  Json json;  // The same facts, as fields of the command's result.
};

// `ledger` is that of the backup.
Consequences consequences_of(const backup::RestorePlan& plan, const v1::BackupManifest& manifest,
                             const center::Ledger& ledger, WallTime now);
// Returns a whole line on the times that the schedule has missed during a hold, or "" if there are none.
std::string catching_up_of(const client::ScheduleInfo& info, WallTime now);
// Returns a sentence for each part that was already damaged when the backup was taken.
std::vector<std::string> gaps_of_backup(const v1::BackupManifest& manifest);

}  // namespace baton::commands
