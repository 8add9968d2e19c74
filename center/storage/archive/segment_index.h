// The index of a finished segment. It maps tasks and sessions to the records that mention them.
//
// The index is derived data, and is rebuilt if it is missing, damaged or belongs to another
// segment. A lookup reads the header and a few pages.
//
//   header  "BtAx" | version u8 | 0 x3 | first index u64 | last index u64 | segment bytes u64 |
//           hash after the segment, 32 bytes | task pages u32 | session pages u32 | wide u32 |
//           first key of each page u64, task pages before session pages |
//           wide: first task u64 | tasks u32 | place u32 each | CRC32C u32 of all before
//   page    postings u16 | postings | 0 up to 4,092 bytes | CRC32C u32; 4,096 bytes
//   posting key - key of the posting before, or - first key of the page: varint |
//           keys varint | place varint
//
// A posting means that the record at offset `place` mentions `keys` tasks starting at `key`.
// Postings are sorted by (key, place). Those with more than 4,096 tasks go into the wide list
// instead, which bounds how far back a lookup must search. Session keys are hashes, so the caller
// must check the record. Numbers are little-endian.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "center/storage/archive/archive_segment.h"

namespace baton::center {

struct Posting {
  std::uint64_t key = 0;
  std::uint32_t count = 0;
  std::uint32_t place = 0;
  friend auto operator<=>(const Posting&, const Posting&) = default;
};

// The in-memory index of a segment that is being written or read back. It takes 16 bytes for each
// run of tasks in a record. Add records in order.
class Postings {
 public:
  void add(const std::vector<Transition>& transitions, const std::vector<SessionName>& names,
           std::uint64_t place);
  // These return the sorted offsets of the records that mention the task, or may name the session.
  [[nodiscard]] std::vector<std::uint32_t> find_task(TaskId task) const;
  [[nodiscard]] std::vector<std::uint32_t> find_session(const SessionId& session) const;
  [[nodiscard]] bool empty() const { return tasks.empty() && sessions.empty(); }

  std::vector<Posting> tasks;  // In record order.
  std::vector<Posting> sessions;
};

// Builds an index in steps of a few milliseconds.
class IndexBuilder {
 public:
  IndexBuilder(SegmentInfo segment, Postings postings);
  // Returns true when bytes() is complete.
  bool step();
  [[nodiscard]] const std::string& bytes() const { return bytes_; }
  [[nodiscard]] const SegmentInfo& segment() const { return segment_; }

 private:
  // Runs one step of a bottom-up merge sort. Returns false if the postings are already sorted.
  bool sort_some();
  void encode();

  const SegmentInfo segment_;
  Postings postings_;
  std::vector<Posting> merged_;
  std::size_t width_ = 0;  // Length of the sorted runs; 0 while the chunks are being sorted.
  std::size_t at_ = 0;
  std::string bytes_;
};

// An open index file. Lookups read the file and block.
class SegmentIndex {
 public:
  // Fails with not_found if the file is missing, and with data_loss if it is damaged, belongs to
  // another segment or has an unknown version. In all these cases it can be rebuilt.
  static Result<SegmentIndex> open(leveldb::Env& env, const std::string& path,
                                   const SegmentInfo& segment);
  // Like the functions of Postings. They fail with data_loss, naming the file.
  [[nodiscard]] Result<std::vector<std::uint32_t>> find_task(TaskId task) const;
  [[nodiscard]] Result<std::vector<std::uint32_t>> find_session(const SessionId& session) const;

 private:
  SegmentIndex() = default;
  // Appends the offsets of the postings in pages [from, to) that cover `key`. No posting covers
  // more than `reach` keys.
  Status find(std::size_t from, std::size_t to, std::uint64_t key, std::uint64_t reach,
              std::vector<std::uint32_t>& places) const;
  [[nodiscard]] Result<std::string> read_page(std::size_t page) const;

  std::string path_;
  std::unique_ptr<leveldb::RandomAccessFile> file_;
  std::uint64_t pages_at_ = 0;
  std::size_t task_pages_ = 0;
  std::vector<std::uint64_t> first_keys_;
  std::vector<Posting> wide_;
};

// Returns the hash under which a session is indexed.
std::uint64_t session_key(const SessionId& session);

}  // namespace baton::center
