// EdgeSet: a set of small numbers, stored as its edges: the places where a run begins or ends.
//
// A run costs four bytes and a single number two. Adding and removing a run are the same operation,
// which flips two edges, so a series of changes gives the same set in any order.
#pragma once

#include <algorithm>
#include <array>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

namespace baton {

class EdgeSet {
 public:
  static constexpr std::uint64_t kNumbers = 32'000;  // All numbers are below this.

  // Adds the numbers of [first, end) that are absent, and removes those that are present.
  // REQUIRES: first < end <= kNumbers.
  void flip(std::uint64_t first, std::uint64_t end) {
    fit_capacity();
    // Removing a single number in one step saves moving the rest twice more.
    const auto at = std::ranges::lower_bound(codes_, 2 * first + 1);
    if (end == first + 1 && at != codes_.end() && *at == 2 * first + 1) {
      codes_.erase(at);
      return;
    }
    flip_edge(static_cast<int>(first));
    flip_edge(static_cast<int>(end));
  }

  [[nodiscard]] bool empty() const { return codes_.empty(); }
  [[nodiscard]] std::size_t memory_bytes() const { return codes_.capacity() * sizeof(Code); }

 private:
  friend class EdgeUnion;
  using Code = std::uint16_t;

  void flip_edge(int place) {
    const auto at = std::ranges::lower_bound(codes_, 2 * place - 1);
    if (at != codes_.end() && *at <= 2 * place + 1) {
      const int code = *at;
      codes_.erase(at);
      if (code % 2 == 1) flip_edge(code - place);  // Puts back the other edge of the two.
    } else if (at != codes_.begin() && at[-1] == 2 * place - 2) {
      ++at[-1];
    } else if (at != codes_.end() && *at == 2 * place + 2) {
      --*at;
    } else {
      codes_.insert(at, static_cast<Code>(2 * place));
    }
  }

  // Keeps a little room for the next change. A vector would double its room, and never give it back.
  void fit_capacity() {
    const std::size_t size = codes_.size();
    if (codes_.capacity() >= size + 2 && codes_.capacity() <= size + size / 4 + 16) return;
    std::vector<Code> fitted;
    fitted.reserve(size + size / 8 + 8);
    fitted.assign(codes_.begin(), codes_.end());
    codes_.swap(fitted);
  }

  // Sorted. 2n is an edge at place n, and 2n + 1 is the two edges at n and n + 1.
  std::vector<Code> codes_;
};

// The union of sets that have no number in common, in a form that can be searched.
class EdgeUnion {
 public:
  EdgeUnion() = default;
  explicit EdgeUnion(const std::vector<const EdgeSet*>& sets) {
    if (sets.empty()) return;
    // Where one run ends and another begins, the two edges cancel.
    std::array<std::uint64_t, EdgeSet::kNumbers / 64 + 1> bits{};
    const auto flip = [&](unsigned place) { bits[place / 64] ^= std::uint64_t{1} << (place % 64); };
    for (const EdgeSet* set : sets) {
      for (const unsigned code : set->codes_) {
        flip(code / 2);
        if (code % 2 == 1) flip(code / 2 + 1);
      }
    }
    int first = 0;
    for (std::uint64_t word : bits) {
      for (; word != 0; word &= word - 1)
        edges_.push_back(static_cast<std::uint16_t>(first + std::countr_zero(word)));
      first += 64;
    }
  }

  // Returns the lowest member from `number` on, or with `backwards` the highest up to it.
  [[nodiscard]] std::optional<std::uint64_t> nearest(std::uint64_t number, bool backwards) const {
    const auto after = std::ranges::upper_bound(edges_, number);
    if ((after - edges_.begin()) % 2 == 1) return number;
    if (after == (backwards ? edges_.begin() : edges_.end())) return std::nullopt;
    return backwards ? after[-1] - 1U : *after;
  }

 private:
  std::vector<std::uint16_t> edges_;  // sorted
};

}  // namespace baton
