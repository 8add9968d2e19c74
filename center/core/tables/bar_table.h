// BarTable: the shards from which a manager has failed to fetch payloads. While a pair is barred,
// the manager's sessions get no tasks of that shard.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "common/base/ids.h"

namespace baton::center {

class BarTable {
 public:
  static constexpr std::int64_t kFirstMs = 1'000;
  static constexpr std::int64_t kLongestMs = 30'000;
  // A bar is forgotten this long after it ends, so the next one starts at kFirstMs again.
  static constexpr std::int64_t kForgetMs = 30'000;

  struct Bar {
    std::int64_t until_ms = 0;
    std::int64_t length_ms = 0;
    bool over = false;  // expire() has reported the end of this bar
  };
  using Key = std::pair<std::uint32_t, ShardId>;  // manager slot, shard
  using Bars = std::map<Key, Bar>;                // ordered, so iteration is deterministic

  [[nodiscard]] bool empty() const { return bars_.empty(); }
  [[nodiscard]] bool is_barred(std::uint32_t manager, ShardId shard) const {
    if (bars_.empty()) return false;
    const auto bar = bars_.find({manager, shard});
    return bar != bars_.end() && !bar->second.over;
  }

  // Bars the pair for twice as long as last time. Failures during a bar are ignored, because those
  // fetches started before it.
  void unreachable(std::uint32_t manager, ShardId shard, std::int64_t now_ms) {
    Bar& bar = bars_[{manager, shard}];
    if (bar.length_ms > 0 && !bar.over) return;
    bar.length_ms = bar.length_ms == 0 ? kFirstMs : std::min(2 * bar.length_ms, kLongestMs);
    bar.until_ms = now_ms + bar.length_ms;
    bar.over = false;
  }

  // Removes all bars of a manager and its shard after the manager has restarted.
  void clear(std::uint32_t manager, ShardId shard) {
    std::erase_if(bars_, [&](const auto& entry) {
      return entry.first.first == manager || entry.first.second == shard;
    });
  }

  // Ends the bars that are due and returns their shards. Deletes bars that ended long ago.
  std::vector<ShardId> expire(std::int64_t now_ms) {
    std::vector<ShardId> opened;
    for (auto& [key, bar] : bars_) {
      if (bar.over || bar.until_ms > now_ms) continue;
      bar.over = true;
      opened.push_back(key.second);
    }
    std::sort(opened.begin(), opened.end());
    std::erase_if(bars_, [now_ms](const auto& e) {
      return e.second.over && e.second.until_ms + kForgetMs <= now_ms;
    });
    return opened;
  }

  // Returns when expire() next has work to do.
  [[nodiscard]] std::optional<std::int64_t> next_ms() const {
    std::optional<std::int64_t> next;
    for (const auto& [key, bar] : bars_) {
      const std::int64_t at = bar.over ? bar.until_ms + kForgetMs : bar.until_ms;
      next = next ? std::min(*next, at) : at;
    }
    return next;
  }

  [[nodiscard]] const Bars& all() const { return bars_; }
  void restore(Key key, Bar bar) { bars_[key] = bar; }

 private:
  Bars bars_;
};

}  // namespace baton::center
