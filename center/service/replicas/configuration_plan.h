// The changes of the configuration that a leader makes, or refuses, as pure functions.
//
// Each is one step, in which at most one voter comes or goes. Learners are promoted only on the way to
// 3 or 5 voters, since 2 or 4 tolerate no more failures than one fewer, and have one more that can fail.
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "center/service/peers.h"
#include "common/raft/configuration.h"

namespace baton::center {

struct ConfigurationFacts {
  Configuration configuration;             // with the version that the next one gets
  std::set<MemberId> up;                   // includes the leader
  std::map<std::string, StoreId> empty{};  // the centers that answer, with empty directories
  Peers peers{};

  [[nodiscard]] std::size_t voters_up() const;
  // Returns how many more voters may fail.
  [[nodiscard]] std::size_t tolerates() const;
};

// Returns the configuration that should follow without anybody asking, if there is one.
std::optional<Configuration> next_configuration(const ConfigurationFacts& facts);
// Fails with conflict if there are too many centers. REQUIRES: no member has the name.
Result<Configuration> with_learner(const ConfigurationFacts& facts, const std::string& name,
                                   const std::string& address);
// Fails with conflict if too few voters would be up. REQUIRES: a member has the name.
Result<Configuration> without_member(const ConfigurationFacts& facts, const std::string& name);

}  // namespace baton::center
