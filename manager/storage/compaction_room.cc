#include "manager/storage/compaction_room.h"

#include <algorithm>

namespace baton::manager {
namespace {

// What a step may rewrite outside its range. LevelDB lets a table overlap about ten tables of the next level,
// which can happen at both ends of the range, and it widens a step of its own accord up to 25 tables.
constexpr std::uint64_t kWideningBytes = 25 * KvStore::Options{}.table_bytes;
constexpr std::size_t kNotesUnpruned = 1024;

}  // namespace

void CompactionRoom::note_kept(const std::string& from, const std::string& to,
                               std::uint64_t bytes) {
  if (from >= to) return;
  notes_.erase(notes_.lower_bound(from), notes_.lower_bound(to));
  notes_[from] = {to, bytes};
  if (notes_.size() < prune_at_ + kNotesUnpruned) return;
  std::erase_if(notes_, [this](const auto& note) { return garbage(note) == 0; });
  prune_at_ = 2 * notes_.size();
}

std::uint64_t CompactionRoom::garbage(const Notes::value_type& note) const {
  const std::uint64_t bytes = store_.table_bytes(note.first, note.second.to);
  return bytes - std::min(bytes, note.second.bytes);
}

// `deleted` alone would not do. It may count a deletion twice, or one that LevelDB has already freed.
std::uint64_t CompactionRoom::needed(const std::string& from, const std::string& to,
                                     std::uint64_t deleted) const {
  std::uint64_t found = 0;
  std::string_view counted_to;
  for (auto note = notes_.lower_bound(from); note != notes_.end() && note->first < to; ++note) {
    if (note->first < counted_to || note->second.to > to) continue;
    found += garbage(*note);
    counted_to = note->second.to;
  }
  return needed_without(from, to, std::min(found, deleted));
}

std::uint64_t CompactionRoom::needed_without(const std::string& from, const std::string& to,
                                             std::uint64_t garbage) const {
  const std::uint64_t all = store_.table_bytes();
  const std::uint64_t inside = store_.table_bytes(from, to);
  const std::uint64_t untouched = all - std::min(all, inside + kWideningBytes);
  return store_.room_to_compact(untouched + std::min(inside, garbage));
}

// The notes are read only if the answer depends on them.
bool CompactionRoom::fits(const std::string& from, const std::string& to,
                          std::uint64_t deleted) const {
  const std::uint64_t free = store_.disk().free;
  if (free >= needed_without(from, to, 0)) return true;
  return free >= needed_without(from, to, deleted) && free >= needed(from, to, deleted);
}

}  // namespace baton::manager
