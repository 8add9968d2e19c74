#include "tests/sim/cluster/sim_damage.h"

#include <algorithm>
#include <string_view>
#include <utility>
#include <vector>

#include "common/base/bytes.h"
#include "common/storage/segments/segment_format.h"
#include "manager/storage/records/task_batch.h"
#include "tests/support/sim_payload.h"

namespace baton::sim {
namespace {

struct Commit {
  std::string path;
  LogSegmentHeader header;
  std::size_t from = 0;  // its first batch
  std::size_t end = 0;
};

constexpr std::string_view kSegments = "/data/segments/log-";

// Returns how the paths of one log's segments begin. It draws only if there are several logs.
std::string draw_log(const SimDisk& disk, Random& random) {
  std::vector<std::string> logs;
  for (const auto& [path, file] : disk.files()) {
    const std::string log = path.substr(0, path.rfind('-') + 1);
    if (path.starts_with(kSegments) && std::ranges::count(logs, log) == 0) logs.push_back(log);
  }
  return logs.size() > 1 ? logs[random.below(logs.size())] : std::string(kSegments);
}

std::optional<Commit> last_commit(const SimDisk& disk, std::string_view log = kSegments) {
  std::optional<Commit> commit;
  for (const auto& [path, file] : disk.files()) {
    if (!path.starts_with(log)) continue;
    const Result<LogSegmentHeader> header = decode_log_segment_header(file->data, path);
    if (!header.ok()) continue;
    const ScannedSegment scanned = scan_log_segment(header.value(), file->data);
    if (scanned.batches.empty()) continue;
    ByteReader in({scanned.batches.back().data() - kSegmentFrameBytes, kSegmentFrameBytes});
    const SegmentFrame last{in.u32(), in.u32(), in.u32(), in.u32()};
    const auto from =
        static_cast<std::size_t>(scanned.batches.at(last.synced).data() - file->data.data());
    commit = {path, header.value(), from, scanned.end};
  }
  return commit;
}

// The payloads of the newest commit on `disk`, if that is in a recycled file.
std::vector<PayloadBit> in_last_recycled_commit(const SimDisk& disk) {
  std::vector<PayloadBit> places;
  const std::optional<Commit> commit = last_commit(disk);
  if (!commit || !commit->header.recycled) return places;
  for (const std::size_t at : payload_places(disk.find(commit->path)->data)) {
    if (at >= commit->from && at < commit->end) places.push_back({commit->path, at});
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

bool tear_last_commit(SimDisk& disk, Random& random) {
  const std::optional<Commit> commit = last_commit(disk, draw_log(disk, random));
  if (!commit) return false;
  std::string& data = disk.find(commit->path)->data;
  std::string torn = data;
  const std::size_t at = commit->from + random.below(commit->end - commit->from);
  // In a new file only a sector of zeros passes. The first frame stays, or nothing would be in doubt.
  const std::size_t sector = std::max(at - at % kSectorBytes, commit->from);
  const std::size_t length = std::min(kSectorBytes - sector % kSectorBytes, torn.size() - sector);
  if (commit->header.recycled) {
    PayloadBit{commit->path, at, 1 << random.below(8)}.flip(torn);
  } else {
    torn.replace(sector, length, length, '\0');
  }
  if (scan_log_segment(commit->header, torn).rest != ScannedSegment::Rest::kTorn) return false;
  data = std::move(torn);
  return true;
}

}  // namespace baton::sim
