// T10: the scanner of log segments. It never returns a batch that was not written there, never takes
// a torn write for damage, and never takes damage before a later commit for a torn write.
//
//   input: u8 recycled | u8 batches | for each: u8 begins a commit, u16 sized body | u8 what happens:
//     0 a power cut in the last commit: a u8 for each sector, odd if it reached the disk
//     1 one byte changes: u16 where, u8 how
//     2 any number of: u16 where, then u8 odd and sized bytes, or a frame with a right checksum
#include <algorithm>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "common/storage/batch_envelope.h"
#include "common/storage/segments/segment_format.h"
#include "tests/fuzz/fuzz_input.h"

namespace baton::fuzz {
namespace {

using Rest = ScannedSegment::Rest;

struct Written {
  LogSegmentHeader header;
  std::string file;
  std::vector<std::string> batches;
  std::uint32_t synced = 0;  // batches before the last commit
  std::size_t last_commit_at = kLogSegmentHeaderBytes;
};

Written write_segment(const LogSegmentHeader& header, FuzzInput& in) {
  Written written{header, encode_log_segment_header(header), {}};
  const std::size_t count = in.below(16);
  for (std::uint32_t place = 0; place < count; ++place) {
    if (in.flag()) {
      written.synced = place;
      written.last_commit_at = written.file.size();
    }
    std::string& batch = written.batches.emplace_back(kBatchHeaderBytes, '\0');
    batch += in.sized();
    const std::uint32_t crc = seal_batch(
        {header.log, Epoch(header.number), Lsn(place + 1), 0, Lsn(written.synced)}, batch);
    append_segment_frame({static_cast<std::uint32_t>(batch.size()), place, written.synced, crc},
                         header.generation, written.file.size(), written.file);
    written.file += batch;
  }
  return written;
}

ScannedSegment scan_prefix(const Written& written) {
  ScannedSegment scanned = scan_log_segment(written.header, written.file);
  FUZZ_CHECK(std::ranges::mismatch(scanned.batches, written.batches).in1 == scanned.batches.end(),
             "a batch that was not written there");
  return scanned;
}

void tear(Written& written, const std::string& before, FuzzInput& in) {
  for (std::size_t at = written.last_commit_at; at < written.file.size();) {
    const std::size_t size = kSectorBytes - at % kSectorBytes;
    if (!in.flag()) written.file.replace(at, size, before, at, size);
    at += size;
  }
  const ScannedSegment scanned = scan_prefix(written);
  FUZZ_CHECK(scanned.batches.size() >= written.synced, "a synced batch is gone");
  FUZZ_CHECK(scanned.rest != Rest::kDamaged, "a torn write counts as damage");
}

void change_a_byte(Written& written, FuzzInput& in) {
  const std::size_t at = kLogSegmentHeaderBytes + in.u16();
  if (at >= written.file.size()) return;
  written.file[at] = static_cast<char>(written.file[at] ^ std::max<int>(1, in.u8()));
  const ScannedSegment scanned = scan_prefix(written);
  FUZZ_CHECK(scanned.end <= at, "the change is not noticed");
  FUZZ_CHECK(at >= written.last_commit_at || scanned.rest == Rest::kDamaged,
             "damage to a synced batch counts as a torn write");

  const SegmentBytes part{std::string_view(written.file).substr(kLogSegmentHeaderBytes),
                          kLogSegmentHeaderBytes, written.header.generation};
  const auto split = split_batches(part, 0, static_cast<std::uint32_t>(written.batches.size()));
  for (std::size_t i = 0; i < split.size(); ++i) {
    FUZZ_CHECK(i == scanned.batches.size() || split[i] == written.batches[i],
               "damage hides another batch");
  }
}

void scribble(Written& written, FuzzInput& in) {
  const auto field = [&in] { return static_cast<std::uint32_t>(in.odd_number()); };
  while (!in.empty()) {
    const std::size_t at = in.u16() % (written.file.size() + 1);
    std::string bytes;
    if (in.flag()) {
      bytes = in.sized();
    } else {
      append_segment_frame({field(), field(), field(), field()}, written.header.generation, at,
                           bytes);
    }
    written.file.replace(at, bytes.size(), bytes);
  }
  if (!decode_log_segment_header(written.file, "it").ok()) return;
  const ScannedSegment scanned = scan_log_segment(written.header, written.file);
  FUZZ_CHECK(scanned.end <= written.file.size(), "it ends behind the file");
  for (const std::string_view batch : scanned.batches) {
    FUZZ_CHECK(open_batch(batch).status().code() != ErrorCode::kDataLoss, "a damaged batch");
  }
  FUZZ_CHECK(split_batches({written.file, 0, written.header.generation}, 1, 8).size() == 8,
             "another count");
}

}  // namespace
}  // namespace baton::fuzz

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace baton::fuzz;
  FuzzInput in(data, size);
  const bool recycled = in.flag();
  // The worst old bytes: batches of an earlier term with the same numbers, in the same places.
  FuzzInput again = in;
  std::string before = write_segment({7, 1, 0x5eed0001cafe1234, false}, again).file;
  if (!recycled) before.assign(before.size(), '\0');
  // No producer knows the generation. A fixed one lets the fuzzer forge a frame inside a payload.
  const std::uint64_t generation =
      std::hash<std::string_view>()(FuzzInput(data, size).rest()) | std::uint64_t{1} << 63;
  Written written = write_segment({7, 2, generation, recycled}, in);
  switch (in.below(3)) {
    case 0:
      tear(written, before, in);
      break;
    case 1:
      change_a_byte(written, in);
      break;
    default:
      scribble(written, in);
  }
  return 0;
}
