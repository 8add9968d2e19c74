// BatchWalk reads the batches of a range one after the other, many with one read of the disk. It
// blocks.
#pragma once

#include <deque>
#include <string>
#include <utility>

#include "common/storage/log/batch_reader.h"

namespace baton::manager {

class BatchWalk {
 public:
  BatchWalk(const Store& store, ShardId shard, Lsn last)
      : reader_(store, shard.value()), last_(last) {}

  // Like BatchReader::get_raw(). REQUIRES: `lsn` follows that of the call before.
  Result<std::string> get_raw(Lsn lsn);

 private:
  const BatchReader reader_;
  const Lsn last_;
  std::deque<std::pair<Lsn, std::string>> ahead_;
};

}  // namespace baton::manager
