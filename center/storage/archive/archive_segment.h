// The format of an archive segment: applied entries and their transitions in a hash chain.
//
//   header     "BtAr" | version u8 | 0 x3 | first index u64 | hash before it, 32 bytes | CRC32C u32
//   record     length u32 | content | hash after it, 32 bytes
//   footer     0xffffffff u32 | last index u64 | hash after it, 32 bytes | CRC32C u32
//
//   content    index u64 | term u64 | lease time u64, ms | calendar time u64, ms since 1970 |
//              entry length u32 | transitions u32 | names u32 | entry | runs | names |
//              facts (event_facts.h)
//   run        transition | more u8: how many follow, each for the next task with the next token
//   transition first task u64 | count u32 | from u8 | to u8 | cause u8 | from checkpoint u8 |
//              token u64 | session, 16 bytes; 40 bytes in all
//   name       session, 16 bytes | consumer sized | manager sized
//
// Numbers are little-endian. `sized` is a varint length followed by bytes. `length` counts the
// content only. Each CRC covers the preceding bytes of its header or footer. hash =
// SHA-256(previous hash, content). A file without a valid footer is unfinished.
//
// The names belong to sessions in the transitions (see record_writer.h). Both times are the
// ledger's after the entry.
//
// Version 2, which level 1 writes, has single transitions instead of runs, and no facts.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <leveldb/env.h>

#include "center/core/effects.h"
#include "center/core/views.h"
#include "center/storage/archive/chain_hash.h"
#include "center/storage/archive/event_facts.h"
#include "common/base/ids.h"
#include "common/base/status.h"
#include "common/compat/formats.h"

namespace baton::center {

inline constexpr std::uint8_t kSegmentVersion = kFormats.back().archive_segment;
inline constexpr std::size_t kSegmentHeaderBytes = 4 + 4 + 8 + 32 + 4;

// The contents of a finished segment's header and footer.
struct SegmentInfo {
  std::string path;
  std::uint8_t version = kSegmentVersion;
  Lsn first;
  Lsn last;
  ChainHash before{};
  ChainHash after{};
  std::uint64_t bytes = 0;
};

// Compares the fields of two transitions that the archive stores.
inline bool same_in_archive(const Transition& a, const Transition& b) {
  return a.first == b.first && a.count == b.count && a.from == b.from && a.to == b.to &&
         a.cause == b.cause && a.token == b.token && a.session == b.session &&
         a.from_checkpoint == b.from_checkpoint;
}

// An entry read back from the archive.
struct ArchivedEntry {
  Lsn index;
  Term term;
  LedgerTimes times;
  std::string entry;
  std::vector<Transition> transitions;
  std::vector<SessionName> names;
  std::optional<EventFacts> facts;
  ChainHash hash{};         // The chain hash after this entry.
  std::uint64_t place = 0;  // File offset of the record.
};

// The input for one record. It does not own the data that it refers to.
struct ArchiveRecord {
  Lsn index;
  Term term;
  LedgerTimes times;
  std::string_view entry;
  const std::vector<Transition>& transitions;
  const std::vector<SessionName>& names;
  const EventFacts* facts = nullptr;
};
inline ArchiveRecord record_of(const ArchivedEntry& entry) {
  return {entry.index,
          entry.term,
          entry.times,
          entry.entry,
          entry.transitions,
          entry.names,
          entry.facts ? &*entry.facts : nullptr};
}

std::string encode_segment_header(Lsn first, const ChainHash& before,
                                  std::uint8_t version = kSegmentVersion);
// Appends the record to `out` and returns the hash after it.
ChainHash append_archive_record(std::string& out, const ChainHash& before,
                                const ArchiveRecord& record,
                                std::uint8_t version = kSegmentVersion);
std::string encode_segment_footer(Lsn last, const ChainHash& after);

// Reads the header and footer. Fails with not_found if there is no valid footer, data_loss if the
// file is damaged, and unsupported_version if no level writes its version.
Result<SegmentInfo> read_segment_info(leveldb::Env& env, const std::string& path);
// Reads only the header, so the segment may be unfinished. Leaves `last`, `after` and `bytes`
// unset.
Result<SegmentInfo> read_segment_header(leveldb::Env& env, const std::string& path);

// Reads a segment sequentially, one record at a time, through a 256 KiB buffer.
class SegmentReader {
 public:
  enum class Check : std::uint8_t { kHashes, kStructure };

  // If `info.last` is unset, the segment is still being written and ends at its last whole record.
  SegmentReader(leveldb::Env& env, SegmentInfo info, Check check);
  ~SegmentReader();
  SegmentReader(const SegmentReader&) = delete;
  SegmentReader& operator=(const SegmentReader&) = delete;

  // Returns the next entry, valid until the next call, or null at the end. Fails with data_loss,
  // naming the file and the first damaged entry.
  Result<const ArchivedEntry*> next();
  [[nodiscard]] std::uint64_t position() const { return at_; }
  // Returns the index of the next entry, or of the one that could not be read.
  [[nodiscard]] Lsn next_index() const { return next_; }

  // The start of a record. Another reader of the same segment can resume there.
  struct Place {
    Lsn index;
    std::uint64_t byte = 0;
    ChainHash before{};
  };
  [[nodiscard]] Place place() const { return {next_, at_, entry_.hash}; }
  void go_to(const Place& place);

 private:
  // Returns `size` bytes at offset at_, or fewer at the end of the file.
  Result<std::string_view> peek(std::size_t size);
  Status finish();

  leveldb::Env& env_;
  const SegmentInfo info_;
  const Check check_;
  std::unique_ptr<leveldb::RandomAccessFile> file_;
  std::string buffer_;
  std::uint64_t buffer_at_ = 0;  // File offset of the buffer.
  std::uint64_t at_ = kSegmentHeaderBytes;
  Lsn next_;
  ArchivedEntry entry_;
  bool ended_ = false;
};

// Reads the record at offset `place` and verifies its hash. Fails with data_loss, naming the file.
Result<ArchivedEntry> read_archived_entry(const leveldb::RandomAccessFile& file,
                                          const SegmentInfo& segment, std::uint64_t place);
Result<std::unique_ptr<leveldb::RandomAccessFile>> open_segment_file(leveldb::Env& env,
                                                                     const std::string& path);

// Verifies every hash in the segment and passes each entry to `visit`. Fails like
// SegmentReader::next().
Status verify_segment(leveldb::Env& env, const SegmentInfo& segment,
                      const std::function<void(const ArchivedEntry&)>& visit = {});

}  // namespace baton::center
