#include "tests/sim/cluster/sim_damage.h"

#include <string_view>
#include <vector>

#include "common/base/bytes.h"
#include "common/storage/segments/segment_format.h"
#include "manager/storage/records/task_batch.h"
#include "tests/support/sim_payload.h"

namespace baton::sim {
namespace {

// The payloads of the newest commit on `disk`, if that is in a recycled file.
std::vector<PayloadBit> in_last_recycled_commit(const SimDisk& disk) {
  std::vector<PayloadBit> places;
  for (const auto& [path, file] : disk.files()) {
    if (!path.starts_with("/data/segments/log-")) continue;
    const Result<LogSegmentHeader> header = decode_log_segment_header(file->data, path);
    if (!header.ok()) continue;
    const ScannedSegment scanned = scan_log_segment(header.value(), file->data);
    if (scanned.batches.empty()) continue;
    places.clear();
    if (!header.value().recycled) continue;
    ByteReader in({scanned.batches.back().data() - kSegmentFrameBytes, kSegmentFrameBytes});
    const SegmentFrame last{in.u32(), in.u32(), in.u32(), in.u32()};
    const auto from =
        static_cast<std::size_t>(scanned.batches.at(last.synced).data() - file->data.data());
    for (const std::size_t at : payload_places(file->data)) {
      if (at >= from && at < scanned.end) places.push_back({path, at});
    }
  }
  return places;
}

// Reads frames and batches up to the first that is not intact, or from an earlier use of the file.
std::set<StoredPayload> tasks_in_frames(std::string_view bytes) {
  std::set<StoredPayload> tasks;
  Lsn last;
  for (ByteReader in(bytes);;) {
    const std::uint32_t length = ByteReader(in.bytes(kSegmentFrameBytes)).u32();
    const std::string_view stored = in.bytes(length);
    const Result<OpenedBatch> opened = open_batch(stored);
    if (!opened.ok() || (last && opened.value().header.lsn != last.next())) return tasks;
    last = opened.value().header.lsn;
    const ShardId shard(opened.value().header.log);
    const auto batch =
        manager::TaskBatch::check(shard, opened.value().header.lsn, std::string(stored)).value();
    for (Offset offset = batch->first(); offset < batch->end(); offset = offset.next())
      tasks.emplace(TaskId(shard, offset), content_of(batch->task(offset).value().payload));
  }
}

}  // namespace

std::optional<PayloadBit> draw_payload_bit(const SimDisk& disk, Random& random) {
  std::vector<PayloadBit> places = in_last_recycled_commit(disk);
  if (places.empty() || random.one_in(4)) {
    places.clear();
    for (const auto& [path, file] : disk.files()) {
      if (!path.ends_with(".ldb") && !path.starts_with("/data/segments/")) continue;
      for (const std::size_t at : payload_places(file->data)) places.push_back({path, at});
    }
  }
  if (places.empty()) return std::nullopt;
  PayloadBit bit = places[random.below(places.size())];
  bit.mask = 1 << random.below(8);
  return bit;
}

std::optional<std::set<StoredPayload>> tasks_dropped_with(const PayloadBit& bit,
                                                          const SimDisk& disk) {
  const std::string prefix = "/data/dropped" + bit.path.substr(bit.path.rfind('/')) + ".from-";
  for (const auto& [path, file] : disk.files()) {
    if (!path.starts_with(prefix)) continue;
    const std::size_t position = std::stoull(path.substr(prefix.size()));
    if (bit.at < position || bit.at - position >= file->data.size()) continue;
    std::string bytes =
        file->data + std::string(kBatchFooterBytes, '\0');  // last zeros are not kept
    bit.flip(bytes, position);
    return tasks_in_frames(bytes);
  }
  return std::nullopt;
}

}  // namespace baton::sim
