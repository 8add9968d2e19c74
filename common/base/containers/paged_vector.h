// PagedVector<T>: a vector made of copy-on-write pages of at most 16 KiB.
//
// Growing never moves an element, so references stay valid until the vector is next copied.
#pragma once

#include <array>
#include <bit>
#include <cstddef>
#include <vector>

#include "common/base/containers/cow.h"

namespace baton {

template <class T>
class PagedVector {
 public:
  static_assert(sizeof(T) <= kPageBytesMax);
  // A power of two, so that finding an element is a shift and a mask.
  static constexpr std::size_t kPageItems = std::bit_floor(kPageBytesMax / sizeof(T));

  [[nodiscard]] std::size_t size() const { return size_; }
  [[nodiscard]] bool empty() const { return size_ == 0; }

  // REQUIRES: i < size().
  const T& operator[](std::size_t i) const { return (*pages_[i / kPageItems])[i % kPageItems]; }
  T& edit(std::size_t i) { return pages_[i / kPageItems].edit()[i % kPageItems]; }

  T& push_back(T value) {
    if (size_ == pages_.size() * kPageItems) add_page();
    return edit(size_++) = std::move(value);
  }
  // Keeps one empty page, so that a size that goes up and down allocates nothing.
  void pop_back() {
    if (--size_ + 2 * kPageItems <= pages_.size() * kPageItems) pages_.pop_back();
  }

  // New pages are filled with T{}. Shrinking destroys an element only when its whole page is freed.
  void resize(std::size_t size) {
    const std::size_t pages = (size + kPageItems - 1) / kPageItems;
    while (pages_.size() < pages) add_page();
    pages_.resize(pages);
    size_ = size;
  }

  [[nodiscard]] std::size_t memory_bytes() const {
    return pages_.size() * sizeof(Page) + pages_.capacity() * sizeof(Cow<Page>);
  }

 private:
  using Page = std::array<T, kPageItems>;

  [[gnu::noinline]] void add_page() { pages_.emplace_back(Page{}); }

  std::vector<Cow<Page>> pages_;
  std::size_t size_ = 0;
};

}  // namespace baton
