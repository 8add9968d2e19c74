// Labels: words such as "gpu" or "zone=eu" that an agent has and a task can ask for. Their order,
// repetitions and ASCII case do not matter.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/status.h"

namespace baton {

inline constexpr std::size_t kLabelBytesMax = 100;
inline constexpr std::size_t kTaskLabelsMax = 8;

// Returns invalid_argument unless the label is 1 to 100 bytes of A-Z a-z 0-9 - _ . : / + =
Status validate_label(std::string_view label);
// Also returns invalid_argument if there are more than `count_max`.
Status validate_labels(const std::vector<std::string>& labels, std::size_t count_max);

// Compares two labels, or two task types.
bool same_ignoring_case(std::string_view a, std::string_view b);

}  // namespace baton
