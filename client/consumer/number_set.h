// NumberSet: the grant numbers received so far. Numbers start at 1 and have no gaps, but may arrive
// out of order.
#pragma once

#include <cstddef>
#include <cstdint>
#include <set>

namespace baton::client {

class NumberSet {
 public:
  // Returns false if the number is 0 or already present, or if too many numbers are out of order.
  bool insert(std::uint64_t number) {
    if (number <= below_ || above_.size() >= kAheadMax) return false;
    if (number != below_ + 1) return above_.insert(number).second;
    ++below_;
    while (!above_.empty() && *above_.begin() == below_ + 1) {
      above_.erase(above_.begin());
      ++below_;
    }
    return true;
  }
  // Returns the number up to which none is missing.
  [[nodiscard]] std::uint64_t through() const { return below_; }
  void clear() {
    below_ = 0;
    above_.clear();
  }

 private:
  // Far more than a session can have in flight. Only a faulty manager reaches this limit.
  static constexpr std::size_t kAheadMax = 65'536;

  std::uint64_t below_ = 0;  // all numbers up to and including this one were received
  std::set<std::uint64_t> above_;
};

}  // namespace baton::client
