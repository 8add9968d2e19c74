// Verifier checks the closed stretches, which open() skips, for damage. It works in small steps,
// each a job on the Worker.
#pragma once

#include <cstddef>
#include <optional>
#include <vector>

#include "common/base/ids.h"
#include "common/base/status.h"
#include "common/storage/log/batch_reader.h"
#include "common/storage/segments/store.h"
#include "manager/storage/stretch.h"

namespace baton::manager {

class Verifier {
 public:
  Verifier(const Store& store, ShardId shard) : store_(store), shard_(shard) {}

  // The position in a stretch where the next step resumes.
  struct Cursor {
    Lsn lsn;
    Offset offset;
  };
  struct Step {
    std::optional<Cursor> next;   // nullopt when the stretch is done
    std::vector<Offset> damaged;  // tasks found damaged or missing
  };
  // Verifies about `bytes_max` bytes of an uncollected stretch.
  [[nodiscard]] Step verify_batches(const StretchRecord& stretch, Cursor at,
                                    std::size_t bytes_max) const;
  // Verifies the survivors of a collected stretch.
  [[nodiscard]] Step verify_survivors(const StretchRecord& stretch) const;

 private:
  const Store& store_;
  const ShardId shard_;
};

}  // namespace baton::manager
