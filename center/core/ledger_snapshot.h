// LedgerSnapshot: reads out the state of the ledger page by page.
#pragma once

#include <optional>
#include <string>

namespace baton::center {

// A snapshot shows the state at one index. Entries may be applied between calls to next_page(),
// because memory shared with the ledger is copied on write.
class LedgerSnapshot {
 public:
  virtual ~LedgerSnapshot() = default;
  // Returns the next page (at most 64 KiB), or nullopt after the last.
  virtual std::optional<std::string> next_page() = 0;
};

}  // namespace baton::center
