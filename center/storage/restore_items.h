// The items that a restore leaves in the catalog: the hold, the cluster's size at the backup, and the
// base of its uids.
#pragma once

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <string>
#include <utility>

#include "proto/backup.pb.h"

#include "center/core/ledger.h"
#include "common/base/task_uid.h"

namespace baton::center {

inline constexpr char kRestoreSizeItem[] = "restore/size";
// In decimal. The first restore that replaces the cluster's id writes it, and it is never changed.
inline constexpr char kUidBaseItem[] = "restore/uid_base";

// Returns the base that the cluster's uids have, or will have once the feature level allows them.
inline UidBase lasting_uid_base(const Ledger& ledger) {
  UidBase base = uid_base_of(ledger.cluster());
  if (const std::string* kept = ledger.catalog_value(kUidBaseItem); kept != nullptr)
    std::from_chars(kept->data(), kept->data() + kept->size(), base);
  return base;
}

// Returns 0 while the feature level is too low for uids.
inline UidBase current_uid_base(const Ledger& ledger) {
  return ledger.rules() >= Rules::k8 ? lasting_uid_base(ledger) : 0;
}

inline bool has_restore_hold(const Ledger& ledger) {
  return ledger.catalog_value(kRestoreHoldItem) != nullptr;
}

// Returns zeros unless the cluster has yet to grow back after a restore.
inline v1::ClusterSize size_at_backup(const Ledger& ledger) {
  v1::ClusterSize size;
  const std::string* value = ledger.catalog_value(kRestoreSizeItem);
  if (value != nullptr && !size.ParseFromString(*value)) size.Clear();
  return size;
}

// Returns what a restore writes to `ledger`, which is that of the backup. There may be no item.
inline WriteCatalog items_of_restore(const Ledger& ledger, std::uint32_t replicas,
                                     std::uint32_t voters, bool holds) {
  WriteCatalog write;
  const auto put = [&](const std::string& name, std::string value) {
    write.items.push_back({name, ledger.position_of(name, {}).version, std::move(value)});
  };
  v1::ClusterSize size = size_at_backup(ledger);
  size.set_replicas(std::max(size.replicas(), replicas));
  size.set_voters(std::max(size.voters(), voters));
  if (replicas > 1 || voters > 1) put(kRestoreSizeItem, size.SerializeAsString());
  if (holds) put(kRestoreHoldItem, "on");
  return write;
}

// How much smaller a restored cluster is than it was at the backup.
struct Shortfall {
  std::uint32_t copies = 0;
  std::uint32_t centers = 0;
};

inline Shortfall shortfall_of(const Ledger& ledger, std::uint32_t voters) {
  const v1::ClusterSize before = size_at_backup(ledger);
  const auto missing = [](std::uint32_t then, std::uint32_t now) {
    return then > now ? then - now : 0;
  };
  return {missing(before.replicas(), ledger.replicas()), missing(before.voters(), voters)};
}

}  // namespace baton::center
