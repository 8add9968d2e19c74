#include "common/storage/segments/segment_preparer.h"

#include <algorithm>
#include <string_view>
#include <utility>

namespace baton {
namespace {

// Zeros per sync. A commit may have to wait for the disk to take this many.
constexpr std::uint64_t kZerosPerStep = std::uint64_t{512} << 10;
// A file that a huge batch has stretched would waste its room at every later use.
constexpr std::uint64_t kSpareExcessMax = std::uint64_t{5} << 20;

}  // namespace

SegmentPreparer::Step SegmentPreparer::step(std::uint64_t bytes) {
  if (!scratch_) {
    if (const auto spare = segments_.spares().take()) return recycle(*spare, bytes);
  }
  Step done = fill(bytes);
  if (done.ok() || !env_.failure().ok()) return done;
  // Only lack of room leaves the store running.
  BATON_RETURN_IF_ERROR(abandon());
  done = fill(0);
  if (!done.ok()) BATON_RETURN_IF_ERROR(abandon());
  return done;
}

Status SegmentPreparer::abandon() {
  scratch_.reset();
  const std::string name = segments_.scratch_path(log_);
  return env_.FileExists(name) ? from_leveldb(env_.RemoveFile(name)) : Status();
}

SegmentPreparer::Step SegmentPreparer::recycle(const SpareFiles::Spare& spare,
                                               std::uint64_t bytes) {
  const Result<BlockFilePtr> file = env_.begin_preparing(spare.path, BlockMode::kWrite);
  if (file.status().code() == ErrorCode::kNotFound) return std::optional<Prepared>();
  if (file.ok() && spare.bytes >= bytes && spare.bytes <= bytes + kSpareExcessMax) {
    Step done = finish(*file.value(), spare.path, spare.bytes, /*recycled=*/true);
    // On a copy-on-write file system even the header may find no room.
    if (done.ok() || !env_.failure().ok()) return done;
  }
  BATON_RETURN_IF_ERROR(from_leveldb(env_.RemoveFile(spare.path)));
  return std::optional<Prepared>();
}

SegmentPreparer::Step SegmentPreparer::fill(std::uint64_t bytes) {
  const std::string name = segments_.scratch_path(log_);
  if (!scratch_) {
    BATON_ASSIGN_OR_RETURN(scratch_, env_.begin_preparing(name));
    filled_ = 0;
    // A segment's last batch reaches beyond `bytes`. A sector that is part zeros and part appended
    // could be torn in between, which would look like damage.
    goal_ = kLogSegmentHeaderBytes + affordable(bytes + bytes / 64) / kSectorBytes * kSectorBytes;
  }
  if (bytes > 0) {
    const std::uint64_t zeros = std::min(goal_ - filled_, kZerosPerStep);
    BATON_RETURN_IF_ERROR(write_zeros(*scratch_, filled_, zeros));
    filled_ += zeros;
    if (filled_ < goal_) {
      BATON_RETURN_IF_ERROR(scratch_->sync());
      return std::optional<Prepared>();
    }
  }
  const BlockFilePtr file = std::move(scratch_);
  return finish(*file, name, filled_, /*recycled=*/false);
}

// The room below the floor belongs to acks and the ledger, so zeros take only a sliver of it.
std::uint64_t SegmentPreparer::affordable(std::uint64_t bytes) const {
  const SpareFiles::Room room = segments_.spares().room();
  return room.is_short ? std::min(bytes, room.free) / 32 : std::min(bytes, room.free / 2);
}

// The header comes first, so that a file never has a segment's name without its generation.
SegmentPreparer::Step SegmentPreparer::finish(BlockFile& file, const std::string& name,
                                              std::uint64_t bytes, bool recycled) {
  const std::uint64_t number = segments_.next_number(log_);
  // Log and number never repeat, even if the seed should.
  const std::uint64_t generation =
      Random(generations_.next() ^ number ^ (std::uint64_t{log_} << 40)).next();
  const LogSegmentHeader header{log_, number, generation, recycled};
  const std::string sector = encode_log_segment_header(header);
  const std::string_view part = sector;
  BATON_RETURN_IF_ERROR(file.write_at(0, {&part, 1}));
  BATON_RETURN_IF_ERROR(file.sync());
  BATON_RETURN_IF_ERROR(from_leveldb(env_.RenameFile(name, segments_.path(log_, number))));
  return std::optional(Prepared{header, bytes});
}

}  // namespace baton
