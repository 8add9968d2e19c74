// The pages of a center's snapshot: the archive's position, followed by the ledger's pages.
//
//   page 0: "BtCS" | version u8 | 0 x3 | index u64 | archive hash, 32 bytes
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "center/core/ledger.h"
#include "center/storage/archive/archive.h"
#include "common/base/status.h"
#include "common/log/replicated_log.h"

namespace baton::center {

// Produces page 0, then the ledger's pages on demand.
class CenterSnapshotSource final : public SnapshotSource {
 public:
  using OnPage = std::function<void(std::size_t bytes)>;  // Told of each of the ledger's pages.

  CenterSnapshotSource(const Archive::Position& archive, std::unique_ptr<LedgerSnapshot> ledger,
                       OnPage on_page = {});
  std::optional<std::string> next_page() override;

 private:
  std::optional<std::string> first_page_;
  std::unique_ptr<LedgerSnapshot> ledger_;
  OnPage on_page_;
};

struct RestoredCenter {
  Ledger ledger;
  Archive::Position archive;
};
// Builds the ledger from a snapshot's pages, or an empty ledger if there is no snapshot. Fails with
// data_loss if the pages are damaged.
Result<RestoredCenter> restore_center(ReplicatedLog::Restored restored);

}  // namespace baton::center
