// Computes the options for a copy of an ended task. The copy inherits the stored options, except
// for the idempotency key, the start time and relations to other tasks. Nor does it inherit `latest`,
// with which its old payload would replace a newer one. Given options take precedence.
#pragma once

#include <utility>

#include "common/base/task_options.h"

namespace baton::manager {

inline TaskOptions copy_options(const TaskOptions& stored, const TaskOptions& given) {
  TaskOptions copy = given;
  const TaskOptions nothing;
  const auto inherit = [&](auto TaskOptions::* option) {
    if (given.*option == nothing.*option) copy.*option = stored.*option;
  };
  inherit(&TaskOptions::priority);
  inherit(&TaskOptions::time_to_live);
  inherit(&TaskOptions::wait_timeout);
  inherit(&TaskOptions::attempt_timeout);
  inherit(&TaskOptions::total_timeout);
  inherit(&TaskOptions::soft_total_timeout);
  if (!given.has_backoff()) {  // The two bounds must fit each other.
    inherit(&TaskOptions::backoff_min);
    inherit(&TaskOptions::backoff_max);
  }
  inherit(&TaskOptions::max_attempts);
  inherit(&TaskOptions::max_expiries);
  inherit(&TaskOptions::max_total_attempts);
  inherit(&TaskOptions::order_key);
  inherit(&TaskOptions::fair_key);
  inherit(&TaskOptions::fair_weight);
  inherit(&TaskOptions::type);
  inherit(&TaskOptions::name);
  inherit(&TaskOptions::labels);
  inherit(&TaskOptions::headers);
  inherit(&TaskOptions::on_failed);
  return copy;
}

}  // namespace baton::manager
