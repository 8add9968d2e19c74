// Applies all rules to the facts, and keeps the report within its bounds. It is pure.
#pragma once

#include <cstddef>
#include <map>

#include "proto/broker.pb.h"

#include "common/base/application_values.h"
#include "manager/service/status/facts.h"

namespace baton::manager::warnings {

inline constexpr std::size_t kWarningsMax = 200;
inline constexpr std::size_t kWarningsOfKindMax = 20;
inline constexpr std::size_t kLookupsMax = 10;

struct Draft {
  client::StatusReport report{};
  // By the place of a warning: the list whose first task shows its problem.
  std::map<std::size_t, v1::TaskList> lookups{};
};

Draft draft_report(const Facts& facts);

}  // namespace baton::manager::warnings
