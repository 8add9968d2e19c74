// Places: keeps a value for each of the most active keys, in bounded time and memory.
//
// A key's activity halves every ten minutes. Once all places are taken, a key gets the place of one
// that is gone, or of one that is less than half as active. It then begins with a new value.
#pragma once

#include <algorithm>
#include <chrono>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <iterator>
#include <limits>
#include <map>
#include <utility>
#include <vector>

#include "common/base/time.h"

namespace baton::center {

template <class Key, class Value>
class Places {
 public:
  // With this many keys waiting for a place, the less active half is forgotten.
  static constexpr std::size_t kRivalsMax = 4096;

  struct Activity {
    double value = 0;
    std::int64_t step = 0;  // at which `value` holds

    // Lets the value decay until the step `now`, and returns it.
    double& at(std::int64_t now) {
      if (now != step) value *= std::exp2(static_cast<double>(step - now) / kStepsOfHalving);
      step = now;
      return value;
    }
  };
  struct Kept {
    Activity activity;
    Value value{};
  };

  explicit Places(std::size_t places) : places_(places) {}

  // The time counts from any fixed moment, and never goes back.
  void set_time(Millis now) {
    const std::int64_t step = now / kStep;
    if (std::exchange(step_, step) != step) least_ = 0;
  }

  // Adds to the key's activity. Returns its value, or null if that is too little for a place.
  template <class Name, class IsGone>
  Value* add(const Name& key, std::uint64_t amount, const IsGone& is_gone) {
    if (const auto kept = kept_.find(key); kept != kept_.end()) {
      kept->second.activity.at(step_) += static_cast<double>(amount);
      return &kept->second.value;
    }
    if (rivals_.size() >= kRivalsMax) thin_out_rivals();
    const auto rival = rivals_.try_emplace(Key(key)).first;
    const double activity = rival->second.at(step_) += static_cast<double>(amount);
    if (kept_.size() >= places_ && !make_room(activity, is_gone)) return nullptr;
    Kept& kept = kept_.emplace(rival->first, Kept{rival->second}).first->second;
    rivals_.erase(rival);
    return &kept.value;
  }

  // Returns null if the key has no place.
  template <class Name>
  [[nodiscard]] const Value* find(const Name& key) const {
    const auto kept = kept_.find(key);
    return kept == kept_.end() ? nullptr : &kept->second.value;
  }
  [[nodiscard]] const auto& kept() const { return kept_; }
  [[nodiscard]] const auto& rivals() const { return rivals_; }
  [[nodiscard]] bool full() const { return kept_.size() >= places_; }

 private:
  static constexpr Millis kStep = std::chrono::seconds(10);
  static constexpr double kStepsOfHalving = 60;
  // Keeps two similar keys from displacing each other in turn, which would leave neither a value.
  static constexpr double kLeadOfKept = 2;

  // Drops the least active key, if `activity` is enough to displace it.
  template <class IsGone>
  bool make_room(double activity, const IsGone& is_gone) {
    if (activity <= kLeadOfKept * least_) return false;
    auto weakest = kept_.begin();
    least_ = std::numeric_limits<double>::infinity();
    for (auto at = kept_.begin(); at != kept_.end(); ++at) {
      const double own = is_gone(at->first) ? 0 : at->second.activity.at(step_);
      if (own >= least_) continue;
      least_ = own;
      weakest = at;
    }
    if (activity <= kLeadOfKept * least_) return false;
    kept_.erase(weakest);
    return true;
  }

  void thin_out_rivals() {
    std::vector<std::pair<double, Key>> ranked;
    ranked.reserve(rivals_.size());
    for (auto& [key, activity] : rivals_) ranked.emplace_back(activity.at(step_), key);
    const auto middle = ranked.begin() + std::ssize(ranked) / 2;
    std::nth_element(ranked.begin(), middle, ranked.end());
    for (auto at = ranked.begin(); at != middle; ++at) rivals_.erase(at->second);
  }

  std::size_t places_;
  std::int64_t step_ = 0;
  std::map<Key, Kept, std::less<>> kept_;
  std::map<Key, Activity, std::less<>> rivals_;
  // The least activity among `kept_` when it was last looked for in this step. It spares most searches.
  double least_ = 0;
};

}  // namespace baton::center
