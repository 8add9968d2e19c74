// BatchReader reads the batches of one log and verifies them, whether they are in log segments or
// are keys of the store.
//
// It is stateless and thread-safe. All calls block.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "common/base/ids.h"
#include "common/base/status.h"
#include "common/storage/batch_envelope.h"
#include "common/storage/segments/store.h"

namespace baton {

class BatchReader {
 public:
  BatchReader(const Store& store, std::uint32_t log) : store_(store), log_(log) {}

  // Returns not_found if the batch does not exist, or data_loss if it is damaged or misplaced.
  [[nodiscard]] Result<StoredBatch> get(Lsn lsn) const;
  // Returns the stored bytes unverified, for salvaging records from a damaged batch.
  [[nodiscard]] Result<std::string> get_raw(Lsn lsn) const;
  // Passes the unverified batches in [from, last] to `visit` until it returns false. Skips removed
  // ones. A damaged one may be empty. Small batches share a read, unlike with get_raw().
  using VisitRaw = std::function<bool(Lsn lsn, std::string_view bytes)>;
  Status scan_raw(Lsn from, Lsn last, const VisitRaw& visit) const;

  // Passes the batches in [from, last] to `visit` in order, and stops if it returns an error.
  // Returns data_loss, naming the batch, if one is missing, damaged or not chained to its
  // predecessor. `chain` is the CRC of batch from - 1, if known.
  using Visit = std::function<Status(const StoredBatch& batch)>;
  Status scan(Lsn from, Lsn last, std::optional<std::uint32_t> chain, const Visit& visit) const;
  // Like scan(), but continues to the end of the log.
  Status scan_to_end(Lsn from, std::optional<std::uint32_t> chain, const Visit& visit) const;

 private:
  const Store& store_;
  const std::uint32_t log_;
};

// Verifies that `bytes` are an intact batch `lsn` of `log`. Returns data_loss otherwise.
Result<StoredBatch> check_batch(std::uint32_t log, Lsn lsn, std::string bytes);

}  // namespace baton
