#include "manager/storage/open_stretch.h"

#include <utility>

#include "common/base/check.h"

namespace baton::manager {
namespace {

// The distance between index entries, which bounds how much a lookup has to scan.
constexpr std::uint64_t kIndexStepBytes = std::uint64_t{64} << 10;

}  // namespace

void OpenStretch::begin_batch(Lsn lsn) {
  BATON_CHECK(lsn == last_.next());
  last_ = lsn;
  if (bytes_ < next_entry_at_) return;
  index_.push_back({to_, lsn});
  next_entry_at_ = bytes_ + kIndexStepBytes;
}

void OpenStretch::add_tasks(std::uint32_t count, std::uint64_t bytes) {
  to_ = Offset(to_.value() + count);
  bytes_ += bytes;
}

void OpenStretch::add_result(TaskId task, Token token, RecordKind kind, std::uint64_t bytes) {
  results_.push_back({task, token, kind, last_});
  bytes_ += bytes;
}

StretchRecord OpenStretch::close() {
  BATON_CHECK(!empty());
  StretchRecord record;
  record.first = first_;
  record.last = last_;
  record.from = from_;
  record.to = to_;
  record.bytes = bytes_;
  record.results = std::move(results_);
  record.index = std::move(index_);
  *this = OpenStretch(record.last.next(), record.to);
  return record;
}

}  // namespace baton::manager
