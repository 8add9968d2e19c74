// A stretch's dedup record lists the tasks that its producers sent, so that the dedup table can be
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

#include <string>
#include <string_view>
#include <vector>

#include "common/base/status.h"
#include "manager/storage/log_store.h"

namespace baton::manager {

inline constexpr std::uint8_t kDedupVersion = 1;

// Returns true if a run with these attributes belongs in a dedup record.
bool is_deduplicated(const TaskAttributes& attributes);

std::string encode_dedup(const std::vector<StoredRun>& runs);
// Restores only the fields that the dedup table needs: offsets, producer, seq, content hashes and
// time.
Result<std::vector<StoredRun>> decode_dedup(std::string_view body);

}  // namespace baton::manager
