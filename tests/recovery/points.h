// Selects the disk operations at which a sweep injects a fault.
//
// A sweep visits every n-th operation. The starting phase is derived from the seed and differs for
// each sweep and scenario.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

namespace baton::recovery {

struct PointOptions {
  std::uint64_t stride = 1;         // of crashes and of I/O errors
  std::uint64_t nested_stride = 1;  // of crashes inside a recovery
  std::uint64_t seed = 1;
  // If set, visit only this point. Violations print it as "at operation 12, ... at operation 3 of
  // the recovery".
  std::uint64_t point = 0;
  std::uint64_t nested_point = 0;

  // Reads BATON_RECOVERY_STRIDE, _SEED, _POINT and _NESTED_POINT. A stride of 1 visits every point,
  // including nested ones.
  static PointOptions from_environment(PointOptions otherwise);

  // Returns the points in [first, last]. `what` names the sweep and determines its phase.
  [[nodiscard]] std::vector<std::uint64_t> points(std::uint64_t first, std::uint64_t last,
                                                  std::string_view what) const;
  // Returns the points among operations [1, last] of a recovery.
  [[nodiscard]] std::vector<std::uint64_t> nested_points(std::uint64_t last,
                                                         std::string_view what) const;
};

}  // namespace baton::recovery
