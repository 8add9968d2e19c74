// The small records about one log, under the keys 'h' | log, big-endian | kind.
#pragma once

#include <cstdint>
#include <functional>
#include <string_view>

#include "common/base/bytes.h"
#include "common/base/status.h"
#include "common/storage/leveldb/kv_store.h"

namespace baton {

// Write and read the record 'h' log `kind`. `read` is not called if the record does not exist.
void put_log_record(std::uint32_t log, char kind, std::string_view body, KvBatch& changes);
Status read_log_record(const KvStore& store, std::uint32_t log, char kind,
                       const std::function<void(ByteReader&)>& read);
void remove_log_records(std::uint32_t log, std::string_view kinds, KvBatch& changes);
// Calls `visit` for each record of one of `kinds`, in the order of their logs.
Status for_each_log_record(const KvStore& store, std::string_view kinds,
                           const std::function<void(std::uint32_t log)>& visit);

}  // namespace baton
