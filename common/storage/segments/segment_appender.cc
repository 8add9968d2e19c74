#include "common/storage/segments/segment_appender.h"

#include <utility>

namespace baton {

Status SegmentAppender::append(std::span<const SealedBatch> batches) {
  DurableEnv& env = segments_.env();
  while (!batches.empty()) {
    if (batches.front().segment != segment_) {
      segment_ = batches.front().segment;
      file_.reset();
      Result<BlockFilePtr> opened =
          env.open_block_file(segments_.path(segment_.log, segment_.number), BlockMode::kWrite);
      if (!opened.ok()) env.stop(Status(ErrorCode::kUnavailable, opened.status().message()));
      BATON_ASSIGN_OR_RETURN(file_, std::move(opened));
      position_ = kLogSegmentHeaderBytes;
      count_ = 0;
    }
    std::size_t together = 1;
    while (together < batches.size() && batches[together].segment == segment_) ++together;
    BATON_RETURN_IF_ERROR(append_to_one(batches.first(together)));
    batches = batches.subspan(together);
  }
  // If other work failed meanwhile, the state on disk is unknown: do not acknowledge.
  return env.failure();
}

Status SegmentAppender::append_to_one(std::span<const SealedBatch> batches) {
  const std::uint64_t start = position_;
  const std::uint32_t synced = count_;
  frames_.clear();
  frames_.reserve(batches.size() * kSegmentFrameBytes);  // so that the views stay valid
  parts_.clear();
  for (const SealedBatch& sealed : batches) {
    const std::string& bytes = sealed.batch->bytes;
    const SegmentFrame frame{static_cast<std::uint32_t>(bytes.size()), count_++, synced,
                             sealed.batch->crc};
    append_segment_frame(frame, segment_.generation, position_, frames_);
    parts_.push_back(std::string_view(frames_).substr(frames_.size() - kSegmentFrameBytes));
    parts_.emplace_back(bytes);
    position_ += kSegmentFrameBytes + bytes.size();
  }
  BATON_RETURN_IF_ERROR(file_->write_at(start, parts_));
  BATON_RETURN_IF_ERROR(file_->sync());
  for (const SealedBatch& sealed : batches)
    segments_.add_batch(segment_, sealed.batch->bytes.size());
  return {};
}

}  // namespace baton
