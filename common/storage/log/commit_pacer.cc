#include "common/storage/log/commit_pacer.h"

#include <chrono>

namespace baton {
namespace {

constexpr std::uint32_t kLightRecords = 64;
constexpr std::size_t kLightBytes = std::size_t{64} << 10;
constexpr Duration kFastSync = std::chrono::milliseconds(1);

}  // namespace

bool CommitPacer::runs_on_worker(const CommitLoad& load) const {
  if (mode_ == SyncMode::kAlternating) return worker_turn_;
  if (mode_ != SyncMode::kAdaptive) return mode_ == SyncMode::kWorker;
  return load.unread_input || load.records > kLightRecords || load.bytes > kLightBytes ||
         last_took_ >= kFastSync;
}

void CommitPacer::finished(Duration took) {
  last_took_ = took;
  worker_turn_ = !worker_turn_;
}

}  // namespace baton
