// SegmentPreparer makes the file for a log's next segment, from a spare or from real zeros, so that
// a commit's sync has only data to write.
//
// That is only a matter of speed. For lack of time or room a file is shorter, down to its header,
// and grows as it is written. It works in short steps that block, on one thread at a time.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "common/base/random.h"
#include "common/base/status.h"
#include "common/storage/files/block_file.h"
#include "common/storage/segments/log_segments.h"
#include "common/storage/segments/segment_format.h"

namespace baton {

class SegmentPreparer {
 public:
  // A file whose header and name are durable.
  struct Prepared {
    LogSegmentHeader header;
    std::uint64_t bytes = 0;
  };
  using Step = Result<std::optional<Prepared>>;

  SegmentPreparer(LogSegments& segments, std::uint32_t log, Random generations)
      : segments_(segments), env_(segments.env()), log_(log), generations_(generations) {}

  // Works towards a file for `bytes` of batches, and returns it when it is done. With 0 it finishes
  // as soon as it can. If there is no room even for a header, it fails without stopping the store,
  // and may be called again. Record each file before asking for the next.
  Step step(std::uint64_t bytes);
  // Removes an unfinished file.
  Status abandon();

 private:
  Step recycle(const SpareFiles::Spare& spare, std::uint64_t bytes);
  Step fill(std::uint64_t bytes);
  [[nodiscard]] std::uint64_t affordable(std::uint64_t bytes) const;
  Step finish(BlockFile& file, const std::string& name, std::uint64_t bytes, bool recycled);

  LogSegments& segments_;
  DurableEnv& env_;
  const std::uint32_t log_;
  Random generations_;

  BlockFilePtr scratch_;  // the file that is being filled with zeros
  std::uint64_t filled_ = 0;
  std::uint64_t goal_ = 0;
};

}  // namespace baton
