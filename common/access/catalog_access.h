// CatalogAccess: what a door may do with its manager's copy of the catalog, and with the queues that
// are declared there. It checks no rights.
//
// Use it only on the loop.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "common/base/catalog_values.h"
#include "common/base/queue_settings.h"
#include "common/base/status.h"

namespace baton {
namespace v1 {
class ExchangeImport;
}

// All of it happens in one ledger entry, or nothing.
struct CatalogChange {
  std::vector<CatalogItem> items = {};  // 1 to 64, each with the version that it must have
  std::string queue = {};               // The remaining fields are about this queue.
  std::optional<QueueChange> set = {};
  std::optional<std::string> purge_by = {};  // the user, or empty
  bool remove = false;
};

struct ItemCount {
  std::string item;
  CatalogVersion version = 0;
  std::uint64_t more = 0;
};

struct ExpiredTasks {
  std::string queue;
  std::vector<TaskId> dead;
  std::uint64_t cancelled = 0;
};

class CatalogAccess {
 public:
  virtual ~CatalogAccess() = default;

  // From now on calls `changed` with each item that is written or deleted, beginning with those that
  // exist. An empty function ends that.
  virtual void watch(std::function<void(const CatalogItem&)> changed) = 0;
  // Returns unavailable until there has been a copy, and unsupported_version at too low a level.
  [[nodiscard]] virtual Status check() const = 0;
  [[nodiscard]] virtual bool has_level_7() const = 0;
  // Returns false while writes may be missing from the copy.
  [[nodiscard]] virtual bool is_current() const = 0;

  // Succeeds once every manager that is up has the change, or after up to 5 s. Fails with conflict if
  // an item has another version. After unavailable or deadline_exceeded it may have happened.
  virtual void write(const CatalogChange& change, std::function<void(const Status&)> done) = 0;
  // Adds to the counts of items. What cannot be added now is dropped.
  virtual void count(const std::vector<ItemCount>& counts) = 0;

  // Finds up to 1,024 ready tasks at the front of the queue that exceed these limits. It finds none if
  // the center cannot be asked. `done` may run inside the call.
  virtual void find_surplus(const std::string& queue, std::uint64_t tasks_max,
                            std::uint64_t bytes_max,
                            std::function<void(std::vector<TaskId>)> done) = 0;

  // Set by the door. It hears only of tasks that expire while the center is connected.
  std::function<void(const ExpiredTasks&)> on_expired;
  // Set by the door. It answers with the number of definitions that change something.
  std::function<void(const v1::ExchangeImport&, std::function<void(const Result<std::uint32_t>&)>)>
      on_import;
};

}  // namespace baton
