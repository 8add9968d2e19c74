#include "manager/storage/batch_walk.h"

namespace baton::manager {
namespace {

constexpr std::size_t kWalkStepBytes = std::size_t{256} << 10;

}  // namespace

Result<std::string> BatchWalk::get_raw(Lsn lsn) {
  if (ahead_.empty()) {
    std::size_t bytes = 0;
    Status read = reader_.scan_raw(lsn, last_, [&](Lsn found, std::string_view raw) {
      ahead_.emplace_back(found, raw);
      bytes += raw.size();
      return bytes < kWalkStepBytes;
    });
    if (read.code() == ErrorCode::kUnavailable) return read;
  }
  // A scan skips what it cannot read. Asking for the one batch tells why.
  if (ahead_.empty() || ahead_.front().first != lsn) return reader_.get_raw(lsn);
  std::string raw = std::move(ahead_.front().second);
  ahead_.pop_front();
  return raw;
}

}  // namespace baton::manager
