// MemoryProbe: the seam through which a center sees the memory of its process.
#pragma once

#include <cstdint>
#include <functional>

namespace baton::center {

// A center without a probe, as in the simulator, has no maximum.
struct MemoryProbe {
  std::function<std::uint64_t()> used;
  // Returns what the kernel allows the process, or 0 if that is unknown. It may change at any time.
  std::function<std::uint64_t()> limit = [] { return std::uint64_t{0}; };
  // Makes the allocator give free memory back to the kernel, as far as it can.
  std::function<void()> trim = [] {};
};

}  // namespace baton::center
