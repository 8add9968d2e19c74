// What the KvStore records about the segments of a log.
//
//   'h' log 't'      the take-over: where the log goes on in segments
//   'h' log 'n'      the tail: the segments that may still grow, and a batch that is known as synced
//   'g' log number   a closed segment: its batches and their positions
//
// A file before the tail that has no record is a spare.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "common/base/ids.h"
#include "common/base/status.h"
#include "common/storage/leveldb/kv_store.h"
#include "common/storage/segments/segment_format.h"

namespace baton {

struct TakeOver {
  Lsn first;                // the first batch in segments; older ones are keys of the store
  std::uint32_t chain = 0;  // CRC of the batch before it
};

struct SegmentTail {
  std::uint64_t from = 1;  // the segments [from, to) exist and are not closed
  std::uint64_t to = 1;
  std::uint64_t generation = 0;  // of the last of them
  Lsn first;                     // the batch that segment `from` begins with
  Lsn synced;                    // the log reaches at least this far
};

struct SegmentRecord {
  // Batches that are read together: at most 32 KiB, or a single larger one.
  struct Part {
    std::uint32_t place = 0;     // of its first batch
    std::uint32_t position = 0;  // of that batch's frame
  };

  std::uint64_t number = 0;
  std::uint64_t generation = 0;
  Lsn first;
  Lsn last;
  std::uint64_t bytes = kLogSegmentHeaderBytes;  // the position behind the last batch
  std::vector<Part> index;

  [[nodiscard]] std::uint32_t place_of(Lsn lsn) const {
    return static_cast<std::uint32_t>(lsn.value() - first.value());
  }
};

// The segments of one log that hold batches.
struct SegmentTable {
  TakeOver take_over;
  SegmentTail tail;
  std::map<Lsn, SegmentRecord> segments;  // by first batch
  Lsn last;                               // the log's last batch

  // Adds the next batch, to the last segment or to a new one.
  void add_batch(const LogSegmentHeader& segment, std::size_t batch_bytes);
  // Returns the segment that holds `lsn`, or else the next one, or null.
  [[nodiscard]] const SegmentRecord* at_or_after(Lsn lsn) const;
};

std::string segment_key(std::uint32_t log, std::uint64_t number);
void put_take_over(std::uint32_t log, const TakeOver& take_over, KvBatch& changes);
void put_segment_tail(std::uint32_t log, const SegmentTail& tail, KvBatch& changes);
void put_segment_record(std::uint32_t log, const SegmentRecord& record, KvBatch& changes);

// Reads the records of every log that has segments. Returns data_loss if one is damaged.
Result<std::map<std::uint32_t, SegmentTable>> read_segment_tables(const KvStore& store);

}  // namespace baton
