// Rights: what one user may do, and on which queues.
#pragma once

#include <cstddef>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/status.h"

namespace baton {

// A set of rights, one bit each. No right includes another, except that admin includes all.
using RightSet = unsigned;
namespace right {
inline constexpr RightSet kProduce = 1;
inline constexpr RightSet kConsume = 2;
inline constexpr RightSet kLook = 4;
inline constexpr RightSet kOperate = 8;
inline constexpr RightSet kAdmin = 16;
inline constexpr RightSet kAny = 31;
}  // namespace right

// Returns the names of the rights, joined by `separator`.
std::string names_of(RightSet rights, std::string_view separator);

// Rights on one queue, or on all whose names start with a prefix.
struct QueueRights {
  std::string name;
  bool is_prefix = false;
  RightSet rights = 0;

  [[nodiscard]] bool matches(std::string_view queue) const {
    return is_prefix ? queue.starts_with(name) : queue == name;
  }
};

class Rights {
 public:
  static constexpr std::size_t kPatternsMax = 100;

  Rights() = default;  // none
  static Rights all();
  // Each text is "admin", "metrics", or RIGHT[,RIGHT]:PATTERN. Fails with invalid_argument.
  static Result<Rights> parse(std::span<const std::string> texts);
  // Returns one text for each pattern, in their order.
  [[nodiscard]] std::vector<std::string> texts() const;

  // An empty name stands for a queue that is not known. Only the pattern * matches it.
  [[nodiscard]] RightSet on(std::string_view queue) const;
  [[nodiscard]] RightSet on_all() const { return on({}); }
  [[nodiscard]] RightSet on_some() const;
  // The right "metrics" is not a right on any queue, so it reveals no task.
  [[nodiscard]] bool has_metrics() const { return has_metrics_; }
  // Returns true if these allow all that `other` allows on queues.
  [[nodiscard]] bool cover(const Rights& other) const;
  [[nodiscard]] const std::vector<QueueRights>& patterns() const { return patterns_; }

 private:
  std::vector<QueueRights> patterns_;  // Distinct, and sorted by name.
  bool has_metrics_ = false;
};

}  // namespace baton
