// A stretch's dedup record lists the tasks that its producers might send again, so that the dedup
// table can be
// rebuilt at startup without reading payloads. It omits records that wait, which the ledger
// deduplicates.
//
//   producers  count varint, producer ids
//   runs       count varint, then per run:
//                producer, as an index into the list above, varint
//                first offset, relative to the previous run, varint
//                seq of the first task varint
//                stored at, relative to the previous run, zigzag varint
//                tasks varint, content hash u64 of each
#pragma once

#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/status.h"
#include "manager/storage/log_store.h"

namespace baton::manager {

inline constexpr std::uint8_t kDedupVersion = 1;

// Returns true if a run with these attributes belongs in a dedup record.
bool is_deduplicated(const TaskAttributes& attributes);

// The contents of a dedup record, in log order.
class DedupRuns {
 public:
  void add(const TaskAttributes& attributes, Offset first, WallTime stored_at,
           std::span<const std::uint64_t> content_hash);
  void add(const StoredRun& run) {
    add(run.attributes, run.first, run.stored_at, run.content_hash);
  }
  // Drops the runs that lie a whole window behind their producer's highest number. The producer
  // had to resolve them before it could send that number.
  void drop_resolved();
  void clear() { *this = {}; }  // frees the memory too
  [[nodiscard]] bool empty() const { return runs_.empty(); }
  // Sets only the fields that the dedup table needs: offsets, producer, seq, content hashes and time.
  void for_each(const std::function<void(const StoredRun&)>& visit) const;

 private:
  friend std::string encode_dedup(const DedupRuns& runs);
  friend Result<DedupRuns> decode_dedup(std::string_view body);

  struct Run {
    ProducerId producer;
    ProducerSeq seq;
    Offset first;
    WallTime stored_at;
    std::uint32_t first_hash = 0;  // index into hashes_
    std::uint32_t count = 0;

    [[nodiscard]] std::uint64_t last_seq() const { return seq.value() + count - 1; }
  };
  [[nodiscard]] std::span<const std::uint64_t> hashes_of(const Run& run) const {
    return std::span(hashes_).subspan(run.first_hash, run.count);
  }

  std::vector<Run> runs_;
  std::vector<std::uint64_t> hashes_;
};

std::string encode_dedup(const DedupRuns& runs);
Result<DedupRuns> decode_dedup(std::string_view body);

}  // namespace baton::manager
