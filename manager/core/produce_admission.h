// Classifies each item of a produce request as new, already stored, or in conflict with other
// content stored under the same sequence number.
//
// A moved request is always appended and never enters the table, because only the ledger can tell
// whether it is a duplicate.
#pragma once

#include <algorithm>
#include <cstdint>
#include <vector>

#include "common/base/ids.h"
#include "common/base/status.h"
#include "common/base/time.h"
#include "manager/core/dedup_table.h"

namespace baton::manager {

// Consecutive sequence numbers of one producer. Without a producer, every item is new.
struct ProduceNumbers {
  ProducerId producer;
  ProducerSeq seq;
  ProducerSeq resolved_below;
  std::size_t count = 0;
  bool moved = false;
};

enum class ItemFate : std::uint8_t {
  kAppend,
  kStored,    // A repetition of a stored task.
  kConflict,  // The number belongs to a task with different content.
};

struct AdmittedRun {
  ItemFate fate = ItemFate::kAppend;
  std::size_t item = 0;  // The index of the run's first item.
  std::size_t count = 0;
  Offset offset{};  // For kStored: the first of the tasks' consecutive offsets.
  Lsn lsn{};        // For kStored and kConflict: the reply must wait until this batch is durable.
};

// Calls `content_hash(i)` only for items whose number is already stored. Fails like
// DedupTable::admit(), in which case nothing may be appended.
template <class ContentHash>
Result<std::vector<AdmittedRun>> admit_produce(DedupTable& table, const ProduceNumbers& numbers,
                                               MonoTime now, ContentHash content_hash) {
  if (!numbers.producer) return std::vector{AdmittedRun{.count = numbers.count}};
  if (Status status =
          table.admit(numbers.producer, numbers.seq, numbers.count, numbers.resolved_below, now);
      !status.ok()) {
    return status;
  }
  if (numbers.moved || table.is_new_from(numbers.producer, numbers.seq)) {
    return std::vector{AdmittedRun{.count = numbers.count}};
  }

  std::vector<AdmittedRun> runs;
  for (std::size_t i = 0; i < numbers.count; ++i) {
    AdmittedRun next{.item = i, .count = 1};
    const auto* stored = table.find(numbers.producer, ProducerSeq(numbers.seq.value() + i));
    if (stored != nullptr) {
      const bool same = stored->content_hash == content_hash(i);
      next.fate = same ? ItemFate::kStored : ItemFate::kConflict;
      if (same) next.offset = stored->offset;
      next.lsn = stored->lsn;
    }
    if (!runs.empty() && runs.back().fate == next.fate) {
      AdmittedRun& last = runs.back();
      const bool follows =
          next.fate != ItemFate::kStored || last.offset.value() + last.count == next.offset.value();
      if (follows) {
        ++last.count;
        last.lsn = std::max(last.lsn, next.lsn);
        continue;
      }
    }
    runs.push_back(next);
  }
  return runs;
}

}  // namespace baton::manager
