// LedgerSnapshot: reads out the state of the ledger page by page.
#pragma once

#include <optional>
#include <string>

namespace baton::center {

// Pages of a snapshot, taken at one index and unaffected by what is applied later. The pages may be
// fetched a few at a time between two applies: what they share with the ledger is copied on write.
class LedgerSnapshot {
 public:
  virtual ~LedgerSnapshot() = default;
  // The next page (at most 64 KiB), or nothing after the last.
  virtual std::optional<std::string> next_page() = 0;
};

}  // namespace baton::center
