// Metrics from the operating system. Those that cannot be read are omitted.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "common/base/time.h"
#include "programs/node/metric_list.h"

namespace baton::node {

// process_*, under the names that all exporters use.
void add_process_metrics(MetricList& list, WallTime started);
// The size of a data directory and of its disk, and its dropped writes. Looks at every file.
void add_store_metrics(MetricList& list, const std::string& data);

// Returns the number of files in the data directory's dropped/, or nothing if it cannot be listed.
std::optional<std::uint64_t> count_dropped_writes(const std::string& data);

}  // namespace baton::node
