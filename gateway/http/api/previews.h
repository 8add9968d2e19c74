// Shows the payloads of a page of tasks as previews or as calls, within a bound for all pages together.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "gateway/http/api/cluster.h"

namespace baton::http {

inline constexpr std::uint32_t kPreviewBytesMax = 200;
inline constexpr std::uint32_t kPreviewTasksMax = 100;

// One for each task. Unset if its payload is no text, is not kept, or was not read within the bounds.
using Previews = std::vector<std::optional<std::string>>;

// Calls `done` once, unless the cluster is destroyed first. No character is split.
void read_previews(Cluster& cluster, const std::vector<client::TaskInfo>& tasks,
                   std::uint32_t bytes_max, std::function<void(const Previews&)> done);

}  // namespace baton::http
