// PagedMap<K, V>: an ordered map made of copy-on-write leaves of at most 16 KiB.
//
// It is a vector of leaves, each a sorted vector. A lookup takes two binary searches, and an insert
// moves at most one leaf's items. Iteration is in key order and therefore deterministic.
//
// Where a function takes a `Key`, that may be any type that compares with K. insert() converts it to K.
#pragma once

#include <algorithm>
#include <cstddef>
#include <utility>
#include <variant>
#include <vector>

#include "common/base/containers/cow.h"

namespace baton {

template <class K, class V>
class PagedMap {
 public:
  // Like std::pair, except that an empty V takes no space.
  struct Item {
    Item(const K& key, V value) : first(key), second(std::move(value)) {}
    K first;
    [[no_unique_address]] V second;
  };
  static constexpr std::size_t kLeafItems = std::max<std::size_t>(8, kPageBytesMax / sizeof(Item));

  // Any change to the map invalidates its iterators.
  class Iterator {
   public:
    Iterator(const PagedMap* map, std::size_t leaf, std::size_t at)
        : map_(map), leaf_(leaf), at_(at) {}
    [[nodiscard]] bool done() const { return leaf_ == map_->leaves_.size(); }
    const Item& operator*() const { return (*map_->leaves_[leaf_])[at_]; }
    const Item* operator->() const { return &**this; }
    Iterator& operator++() {
      if (++at_ == map_->leaves_[leaf_]->size()) {
        ++leaf_;
        at_ = 0;
      }
      return *this;
    }

   private:
    friend PagedMap;

    const PagedMap* map_;
    std::size_t leaf_;
    std::size_t at_;
  };

  [[nodiscard]] std::size_t size() const { return size_; }
  [[nodiscard]] bool empty() const { return size_ == 0; }

  [[nodiscard]] Iterator begin() const { return Iterator(this, 0, 0); }
  // Returns the first item whose key is >= `key`.
  template <class Key = K>
  [[nodiscard]] Iterator lower_bound(const Key& key) const {
    std::size_t leaf = leaf_of(key);
    if (leaf == leaves_.size()) return Iterator(this, leaf, 0);
    const std::size_t at = place_in(*leaves_[leaf], key);
    if (at == leaves_[leaf]->size()) return Iterator(this, leaf + 1, 0);
    return Iterator(this, leaf, at);
  }

  // Returns the item of lower_bound(), or with `before` the one before it. Null if there is none.
  [[nodiscard]] const Item* neighbour(const K& key, bool before) const {
    const Iterator at = lower_bound(key);
    if (!before) return at.done() ? nullptr : &*at;
    if (at.at_ > 0) return &*at - 1;
    return at.leaf_ == 0 ? nullptr : &leaves_[at.leaf_ - 1]->back();
  }

  // Returns null if `key` is absent. The pointer is valid until the map is changed.
  template <class Key = K>
  [[nodiscard]] const V* find(const Key& key) const {
    const std::size_t leaf = leaf_of(key);
    if (leaf == leaves_.size()) return nullptr;
    const std::size_t at = place_in(*leaves_[leaf], key);
    const Leaf& items = *leaves_[leaf];
    return at < items.size() && items[at].first == key ? &items[at].second : nullptr;
  }
  [[nodiscard]] V* edit(const K& key) { return find(key) == nullptr ? nullptr : &edit_leaf(key); }

  // Returns the value for `key`, inserting V{} if it is absent.
  V& operator[](const K& key) {
    if (find(key) == nullptr) insert(key, V{});
    return edit_leaf(key);
  }

  // REQUIRES: `key` is not in the map.
  template <class Key = K>
  void insert(const Key& key, V value) {
    ++size_;
    if (leaves_.empty()) {
      leaves_.emplace_back(Leaf()).edit().push_back(Item(K(key), std::move(value)));
      return;
    }
    std::size_t leaf = leaf_of(key);
    if (leaves_[leaf]->size() >= kLeafItems) leaf = split(leaf, key);
    Leaf& items = leaves_[leaf].edit();
    // A vector that doubles would leave a large map a third empty.
    if (items.size() == items.capacity())
      items.reserve(std::min(kLeafItems, items.size() * 9 / 8 + 4));
    items.insert(items.begin() + static_cast<std::ptrdiff_t>(place_in(items, key)),
                 Item(K(key), std::move(value)));
  }

  // Returns false if `key` was absent.
  template <class Key = K>
  bool erase(const Key& key) {
    if (find(key) == nullptr) return false;
    --size_;
    const std::size_t leaf = leaf_of(key);
    Leaf& items = leaves_[leaf].edit();
    items.erase(items.begin() + static_cast<std::ptrdiff_t>(place_in(items, key)));
    if (items.size() < kLeafItems / 4) merge(leaf);
    return true;
  }

  [[nodiscard]] std::size_t memory_bytes() const {
    std::size_t bytes = leaves_.capacity() * sizeof(Cow<Leaf>);
    for (const auto& leaf : leaves_) bytes += leaf->capacity() * sizeof(Item) + sizeof(Leaf);
    return bytes;
  }

 private:
  using Leaf = std::vector<Item>;  // never empty

  // Returns the last leaf whose first key is <= `key`, or the first leaf if there is none.
  template <class Key>
  [[nodiscard]] std::size_t leaf_of(const Key& key) const {
    const auto after = std::upper_bound(
        leaves_.begin(), leaves_.end(), key,
        [](const Key& k, const Cow<Leaf>& leaf) { return k < leaf->front().first; });
    return after == leaves_.begin() ? 0 : static_cast<std::size_t>(after - leaves_.begin()) - 1;
  }

  template <class Key>
  static std::size_t place_in(const Leaf& items, const Key& key) {
    const auto at = std::lower_bound(items.begin(), items.end(), key,
                                     [](const Item& item, const Key& k) { return item.first < k; });
    return static_cast<std::size_t>(at - items.begin());
  }

  V& edit_leaf(const K& key) {
    Leaf& items = leaves_[leaf_of(key)].edit();
    return items[place_in(items, key)].second;
  }

  // Moves all but the first `keep` items to the end of `to`. The range operations of std::vector
  // would do the same, but take long to compile for each of the ledger's many maps.
  static void move_tail(Leaf& from, std::size_t keep, Leaf& to) {
    to.reserve(to.size() + from.size() - keep);
    for (std::size_t at = keep; at < from.size(); ++at) to.push_back(std::move(from[at]));
    while (from.size() > keep) from.pop_back();
  }

  // Splits a full leaf and returns the leaf where `key` belongs. An append splits at the end, so
  // ascending keys produce full leaves.
  template <class Key>
  std::size_t split(std::size_t leaf, const Key& key) {
    Leaf upper;
    Leaf& items = leaves_[leaf].edit();
    const bool at_end = leaf + 1 == leaves_.size() && items.back().first < key;
    const std::size_t keep = at_end ? items.size() - 1 : items.size() / 2;
    move_tail(items, keep, upper);
    if (!at_end) {  // Frees the room that the upper half took.
      Leaf lower;
      move_tail(items, 0, lower);
      items.swap(lower);
    }
    const bool above = !(key < upper.front().first);
    leaves_.emplace(leaves_.begin() + static_cast<std::ptrdiff_t>(leaf) + 1, std::move(upper));
    return above ? leaf + 1 : leaf;
  }

  // Removes an empty leaf, or merges a small one with a neighbour, to keep memory proportional to
  // size. The previous leaf is tried too, because a draining queue leaves its stragglers there.
  void merge(std::size_t leaf) {
    if (leaves_[leaf]->empty()) {
      leaves_.erase(leaves_.begin() + static_cast<std::ptrdiff_t>(leaf));
    } else if (!join_next(leaf) && leaf > 0) {
      join_next(leaf - 1);
    }
  }

  // Returns false if there is no next leaf or the two together hold too many items.
  bool join_next(std::size_t leaf) {
    if (leaf + 1 >= leaves_.size() ||
        leaves_[leaf]->size() + leaves_[leaf + 1]->size() > kLeafItems / 2)
      return false;
    move_tail(leaves_[leaf + 1].edit(), 0, leaves_[leaf].edit());
    leaves_.erase(leaves_.begin() + static_cast<std::ptrdiff_t>(leaf) + 1);
    return true;
  }

  std::vector<Cow<Leaf>> leaves_;
  std::size_t size_ = 0;
};

template <class K>
using PagedSet = PagedMap<K, std::monostate>;

}  // namespace baton
