// LedgerSnapshot: reads out the state of the ledger page by page.
#pragma once

#include <memory>
#include <optional>
#include <string>

namespace baton::center {

struct Tables;

// A snapshot shows the state at one index. Entries may be applied between calls to next_page(),
// because memory shared with the ledger is copied on write.
class LedgerSnapshot {
 public:
  explicit LedgerSnapshot(const Tables& tables);
  ~LedgerSnapshot();

  // Returns the next page (at most 64 KiB), or nullopt after the last.
  std::optional<std::string> next_page();

 private:
  class Pages;  // in snapshot_write.cc, so that users of the ledger do not see its tables
  std::unique_ptr<Pages> pages_;
};

}  // namespace baton::center
