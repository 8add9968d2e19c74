// BackupHold: the leases with which backups keep this manager from deleting any record.
//
// A hold that has lapsed or was broken never comes back, so a backup that still has its hold knows that
// nothing was deleted since it began. Holds are only in memory, and a restart ends them.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "common/base/status.h"
#include "common/base/time.h"

namespace baton::manager {

class BackupHold {
 public:
  // Ended holds are remembered up to this number of holds, so that their backups learn the reason.
  static constexpr std::size_t kRememberedMax = 64;

  [[nodiscard]] bool is_held(MonoTime now) const {
    return std::ranges::any_of(holds_, [now](const auto& hold) { return now < hold.second.until; });
  }
  // Returns conflict, with the reason, unless the backup has its hold.
  [[nodiscard]] Status check(std::uint64_t backup, MonoTime now) const {
    const auto hold = holds_.find(backup);
    if (hold == holds_.end())
      return {ErrorCode::kConflict, "it has restarted, which has ended the backup's hold"};
    return now < hold->second.until ? Status()
                                    : Status(ErrorCode::kConflict, hold->second.why_ended);
  }

  Status begin(std::uint64_t backup, Duration lease, MonoTime now) {
    if (holds_.size() >= kRememberedMax)
      std::erase_if(holds_, [now](const auto& hold) { return now >= hold.second.until; });
    if (holds_.size() >= kRememberedMax)
      return {ErrorCode::kRetryLater, "too many backups are being taken at once"};
    holds_.try_emplace(backup, Hold{now + lease});
    return renew(backup, lease, now);
  }
  Status renew(std::uint64_t backup, Duration lease, MonoTime now) {
    BATON_RETURN_IF_ERROR(check(backup, now));
    holds_.at(backup).until = now + lease;
    return {};
  }
  void release(std::uint64_t backup) { holds_.erase(backup); }
  void break_all(const char* why, MonoTime now) {
    for (auto& [backup, hold] : holds_) {
      if (now < hold.until) hold = {now, why};
    }
  }

  // A copy that takes a collected stretch lacks what the sender has deleted. So a backup that reads this
  // manager also depends on the sender's hold.
  void note_caught_up_from(const std::string& sender) {
    for (auto& [backup, hold] : holds_) hold.senders.insert(sender);
  }
  // REQUIRES: the backup has its hold.
  [[nodiscard]] const std::set<std::string>& caught_up_from(std::uint64_t backup) const {
    return holds_.at(backup).senders;
  }

 private:
  struct Hold {
    MonoTime until;
    const char* why_ended =
        "the backup's hold has lapsed, because its lease was not renewed in time";
    std::set<std::string> senders{};
  };

  std::map<std::uint64_t, Hold> holds_;
};

}  // namespace baton::manager
