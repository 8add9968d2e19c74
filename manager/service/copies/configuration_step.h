// Decides a leader's next step from its configuration towards the copies that the ledger wants.
#pragma once

#include <functional>
#include <optional>

#include "proto/center.pb.h"

#include "common/base/limits.h"
#include "common/raft/configuration.h"

namespace baton::manager {

struct ConfigurationStep {
  std::optional<Configuration> next{};  // without a version, and without addresses for new members
  MemberId
      leaving{};  // a voter that runs, and whose turn it is. The leader has to hand over first.
};

// `is_up` returns true for a member that has caught up, and `is_down` for one that is not heard.
// Learners are promoted once they can make `enough_voters`. A voter that is up leaves only if `copies` stay.
ConfigurationStep next_configuration_step(const Configuration& configuration, MemberId leader,
                                          const v1::ShardPlace& place,
                                          const std::function<bool(MemberId)>& is_up,
                                          const std::function<bool(MemberId)>& is_down,
                                          std::size_t enough_voters = kCopiesOfShard,
                                          std::size_t copies = kCopiesOfShard);

}  // namespace baton::manager
