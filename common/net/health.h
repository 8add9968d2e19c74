// What centers and managers both do with the health that a daemon reports.
#pragma once

#include <algorithm>
#include <functional>

#include "proto/broker.pb.h"

namespace baton {

inline bool is_well(const v1::Health& health) {
  return !health.disk_full() && !health.disk_slow() && health.cannot_reach().empty();
}

// Keeps those names in `cannot_reach` for which `matters(name)` holds. A daemon also reports the
// peers that are down, which is no problem of its own.
template <class Predicate>
void keep_unreached_if(v1::Health& health, Predicate matters) {
  auto& names = *health.mutable_cannot_reach();
  names.erase(std::remove_if(names.begin(), names.end(), std::not_fn(matters)), names.end());
}

inline void keep_unreached_that_run(v1::CenterPage& page) {
  const auto runs = [&page](const auto& name) {
    const auto row = std::ranges::find(page.center(), name, &v1::CenterMember::name);
    return row != page.center().end() && row->state() != v1::CENTER_DOWN;
  };
  for (v1::CenterMember& row : *page.mutable_center())
    keep_unreached_if(*row.mutable_health(), runs);
}

}  // namespace baton
