// PackedArray<N>: N unsigned numbers, stored in as few bytes each as they need.
//
// It stores the signed difference of each number to a base, and nothing while all are equal.
// Copies share their bytes until they are edited.
#pragma once

#include <bit>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <vector>

#include "common/base/containers/cow.h"

namespace baton {

template <std::size_t kSize>
class PackedArray {
 public:
  PackedArray() = default;
  explicit PackedArray(std::uint64_t all) : base_(all) {}

  // If this is false, the numbers may or may not be equal.
  [[nodiscard]] bool is_uniform() const { return width_ == 0; }

  [[nodiscard]] std::uint64_t operator[](std::size_t at) const {
    if (is_uniform()) return base_;
    std::uint64_t word = 0;
    std::memcpy(&word, &(*bytes_)[at * width_], sizeof(word));
    return base_ + sign_extended(word, width_);
  }

  // Sets `count` numbers, starting at `first`.
  void fill(std::size_t first, std::size_t count, std::uint64_t number) {
    if (is_uniform() && count == kSize) base_ = number;
    const std::uint64_t difference = number - base_;
    if (is_uniform() && difference == 0) return;
    if (is_uniform() || sign_extended(difference, width_) != difference) widen_for(difference);
    std::uint8_t* const bytes = bytes_.edit().data();
    for (std::size_t at = first; at < first + count; ++at)
      std::memcpy(bytes + at * width_, &difference, width_);
  }

  [[nodiscard]] std::size_t memory_bytes() const { return bytes_ ? bytes_->capacity() : 0; }

 private:
  static_assert(std::endian::native == std::endian::little);
  using Bytes = std::vector<std::uint8_t>;

  static std::uint64_t sign_extended(std::uint64_t word, std::size_t width) {
    const std::size_t unused_bits = 64 - 8 * width;
    return static_cast<std::uint64_t>(static_cast<std::int64_t>(word << unused_bits) >>
                                      unused_bits);
  }

  void widen_for(std::uint64_t difference) {
    std::size_t width = width_ + 1;
    while (sign_extended(difference, width) != difference) ++width;
    Bytes wider(kSize * width + sizeof(difference));  // so that the last one can be read as a word
    for (std::size_t at = 0; at < kSize && !is_uniform(); ++at) {
      const std::uint64_t known = (*this)[at] - base_;
      std::memcpy(&wider[at * width], &known, sizeof(known));
    }
    bytes_ = Cow<Bytes>(std::move(wider));
    width_ = width;
  }

  std::uint64_t base_ = 0;
  std::size_t width_ = 0;  // bytes for each number
  Cow<Bytes> bytes_;
};

}  // namespace baton
