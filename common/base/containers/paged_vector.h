// PagedVector<T>: a vector made of copy-on-write pages of at most 16 KiB.
//
// Growing never moves an element, so references stay valid until the vector is next copied.
#pragma once

#include <algorithm>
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
    while (pages_.size() < pages) pages_.push_back(blank());
    pages_.resize(pages);
    size_ = size;
  }

  // Frees the page of element `i` if `is_unused` is true for all its elements, which then read as T{}.
  template <class IsUnused>
  void free_page_if(std::size_t i, IsUnused is_unused) {
    Cow<Page>& page = pages_[i / kPageItems];
    if (!is_blank(page) && std::ranges::all_of(*page, is_unused)) page = blank();
  }

  [[nodiscard]] std::size_t memory_bytes() const {
    std::size_t pages = blank_ ? 1 : 0;
    for (const Cow<Page>& page : pages_) pages += is_blank(page) ? 0U : 1U;
    return pages * sizeof(Page) + pages_.capacity() * sizeof(Cow<Page>);
  }

 private:
  using Page = std::array<T, kPageItems>;

  [[gnu::noinline]] void add_page() { pages_.emplace_back(Page{}); }
  [[gnu::noinline]] const Cow<Page>& blank() {
    return blank_ ? blank_ : blank_ = Cow<Page>(Page{});
  }
  [[nodiscard]] bool is_blank(const Cow<Page>& page) const { return blank_ && &*page == &*blank_; }

  std::vector<Cow<Page>> pages_;
  Cow<Page> blank_;  // shared by the pages that hold nothing
  std::size_t size_ = 0;
};

}  // namespace baton
