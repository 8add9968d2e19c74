#include "tests/support/sim_file.h"

#include <algorithm>
#include <cstdint>
#include <set>

#include "common/base/check.h"
#include "common/storage/files/block_file.h"

namespace baton::sim {
namespace {

std::size_t start_of_sector(std::size_t offset) { return offset - offset % kSectorBytes; }

// Calls visit(offset, size) for each sector's share of the range.
template <class Visit>
void for_each_sector(std::size_t from, std::size_t to, Visit visit) {
  while (from < to) {
    const std::size_t end = std::min(start_of_sector(from) + kSectorBytes, to);
    visit(from, end - from);
    from = end;
  }
}

}  // namespace

template <class Visit>
void SimFile::for_each_overwrite(Visit visit) const {
  std::size_t begin = replaced_.size();
  for (auto write = overwrites_.rbegin(); write != overwrites_.rend(); ++write) {
    const std::size_t from = write->first;
    begin -= write->second;
    for_each_sector(from, from + write->second, [&](std::size_t at, std::size_t size) {
      visit(at, std::string_view(replaced_).substr(begin + at - from, size));
    });
  }
}

void SimFile::remember(std::size_t offset, std::string_view before) {
  overwrites_.emplace_back(offset, before.size());
  replaced_ += before;
}

void SimFile::write_at(std::size_t offset, std::string_view bytes) {
  if (bytes.empty()) return;
  const std::size_t end = offset + bytes.size();
  auto lost = lost_sectors_.lower_bound(start_of_sector(offset));
  for (; lost != lost_sectors_.end() && lost->first < end; lost = lost_sectors_.erase(lost)) {
    remember(lost->first, lost->second);
  }
  if (data.size() < offset) data.resize(offset);
  if (offset < synced) {
    remember(offset, std::string_view(data).substr(offset, std::min(end, synced) - offset));
  }
  data.replace(offset, bytes.size(), bytes);
}

void SimFile::truncate(std::size_t size) {
  BATON_CHECK(size <= data.size());
  if (size < synced) {
    cut_off_.insert(0, data, size, synced - size);
    synced = size;
  }
  data.resize(size);
}

void SimFile::sync() {
  synced = data.size();
  overwrites_.clear();
  replaced_.clear();
  cut_off_.clear();
}

void SimFile::lose_pages() {
  const auto lose = [this](std::size_t at, std::string_view on_disk) {
    if (at >= data.size()) return;
    const std::size_t start = start_of_sector(at);
    std::string& sector = lost_sectors_.try_emplace(start, data, start, kSectorBytes).first->second;
    if (sector.size() < at - start)
      sector += data.substr(start + sector.size(), at - start - sector.size());
    sector.replace(at - start, on_disk.size(), on_disk);
  };
  for_each_sector(synced, data.size(),
                  [&](std::size_t at, std::size_t size) { lose(at, std::string(size, '\0')); });
  for_each_overwrite(lose);
  overwrites_.clear();
  replaced_.clear();
}

void SimFile::cut_power(Random& random) {
  if (!cut_off_.empty() && random.one_in(2)) {
    data.replace(synced, std::string::npos, cut_off_);
    synced = data.size();
  }
  tear_overwrites(random);
  tear_end(random);
  for (const auto& [offset, on_disk] : lost_sectors_) put_back(offset, on_disk);
  lost_sectors_.clear();
  sync();
}

void SimFile::put_back(std::size_t offset, std::string_view before) {
  if (offset < data.size()) before.copy(data.data() + offset, data.size() - offset);
}

// Each sector goes back through its versions until it meets the one that reached the disk. Cuts
// differ in how likely that is, so that all, nothing and nearly all are common outcomes.
void SimFile::tear_overwrites(Random& random) {
  if (overwrites_.empty()) return;
  constexpr std::uint64_t kEighths[] = {0, 4, 4, 7, 8};
  const std::uint64_t eighths = kEighths[random.below(std::size(kEighths))];
  std::set<std::size_t> settled;
  for_each_overwrite([&](std::size_t at, std::string_view before) {
    if (random.below(8) < eighths) settled.insert(start_of_sector(at));
    if (!settled.contains(start_of_sector(at))) put_back(at, before);
  });
}

// The file may end anywhere in what was appended, and some of those sectors may still be empty.
void SimFile::tear_end(Random& random) {
  const std::size_t unsynced = data.size() - synced;
  std::size_t keep = unsynced;
  if (unsynced > 0 && !random.one_in(4)) keep = random.one_in(3) ? 0 : random.below(unsynced + 1);
  data.resize(synced + keep);
  if (!random.one_in(2)) return;
  for_each_sector(synced, data.size(), [&](std::size_t at, std::size_t size) {
    if (random.one_in(4)) data.replace(at, size, size, '\0');
  });
}

}  // namespace baton::sim
