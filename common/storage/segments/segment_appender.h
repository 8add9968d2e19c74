// SegmentAppender writes the batches of a commit to their log segment: one write, straight from the
// batches' own bytes, and one sync. One thread at a time may use it.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/status.h"
#include "common/storage/files/block_file.h"
#include "common/storage/segments/batch_sink.h"
#include "common/storage/segments/log_segments.h"
#include "common/storage/segments/segment_format.h"

namespace baton {

class SegmentAppender {
 public:
  explicit SegmentAppender(LogSegments& segments) : segments_(segments) {}

  // Blocks until the batches are durable and readable. If they go to several segments, each is
  // synced before the next is written. A failure stops the store.
  Status append(std::span<const SealedBatch> batches);
  // Closes the file. REQUIRES: no further batch goes to its segment.
  void close() { file_.reset(); }

 private:
  Status append_to_one(std::span<const SealedBatch> batches);

  LogSegments& segments_;
  LogSegmentHeader segment_;
  BlockFilePtr file_;
  std::uint64_t position_ = 0;
  std::uint32_t count_ = 0;  // batches in the segment

  // Kept between commits for their memory.
  std::string frames_;
  std::vector<std::string_view> parts_;
};

}  // namespace baton
