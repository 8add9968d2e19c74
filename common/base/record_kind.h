// The kinds of record that a claim can store.
//
// Manager and ledger identify such a record by (task, token, kind). Values are never reused. A
// record of an unknown kind comes from a newer Baton and is kept until the ledger releases it.
#pragma once

#include <cstdint>

namespace baton {

enum class RecordKind : std::uint8_t {
  kResult = 1,
  kCheckpoint = 2,
  kOutput = 3,
  kTopicBounds = 4,  // Of no claim: see manager/storage/topics/topic_log.h.
};

}  // namespace baton
