#include "common/storage/commit_pacer.h"

#include <chrono>

namespace baton {
namespace {

constexpr std::uint32_t kLightRecords = 64;
constexpr std::size_t kLightBytes = std::size_t{64} << 10;
constexpr Duration kFastSync = std::chrono::milliseconds(1);
// Under steady load, handing a shorter sync to the worker costs processor time and gains nothing.
constexpr Duration kHandOver = std::chrono::microseconds(200);

}  // namespace

bool CommitPacer::runs_on_worker(const CommitLoad& load) const {
  if (mode_ == SyncMode::kAlternating) return worker_turn_;
  if (mode_ != SyncMode::kAdaptive) return mode_ == SyncMode::kWorker;
  // When commits follow each other closely, input will arrive during this one too.
  const bool steady = load.now - last_finished_ < last_took_ && last_took_ >= kHandOver;
  return steady || load.unread_input || load.records > kLightRecords || load.bytes > kLightBytes ||
         last_took_ >= kFastSync;
}

void CommitPacer::finished(MonoTime now, Duration took) {
  last_finished_ = now;
  last_took_ = took;
  worker_turn_ = !worker_turn_;
}

}  // namespace baton
