// A recording: the entries of a ledger's log as they were, what each did, and snapshots on the way.
//
// A file is gzip of parts, each a kind u8 and `sized` bytes, in their order:
//   e  an entry's bytes          f  what it did (effects_text.h)
//   p  a page of the snapshot that was taken behind the entry before it
#pragma once

#include <string>
#include <vector>

namespace baton::center {

struct RecordedEntry {
  std::string bytes;
  std::string effects;
  std::vector<std::string> pages;  // The snapshot taken after this entry, if any.
};
using Recording = std::vector<RecordedEntry>;

// The bytes of a file.
std::string pack(const Recording& recording);
// Both throw std::runtime_error, which names the file.
void write_recording(const std::string& path, const Recording& recording);
Recording read_recording(const std::string& path);

}  // namespace baton::center
