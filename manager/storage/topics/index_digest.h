// IndexDigest: a compact copy of an entity index, for one sweep. It takes 16 bytes for each entity.
//
// A sweep meets the entities in no order, so in LevelDB each would cost a block. The digest has only
// hashes of their names. An event that the index names is recognised by its offset, even if hashes collide.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <functional>
#include <string_view>
#include <utility>
#include <vector>

#include "common/base/ids.h"

namespace baton::manager {

class IndexDigest {
 public:
  void add(std::string_view entity, Offset newest) {
    const std::size_t hash = hash_of(entity);
    buckets_.at(hash % kBuckets).emplace_back(hash, newest);
    ++size_;
  }
  // Sorts about so many entities. After the last add(), call it until is_sorted().
  void sort_some(std::size_t entities) {
    for (std::size_t done = 0; done < entities && !is_sorted(); ++sorted_) {
      Bucket& bucket = buckets_.at(sorted_);
      std::ranges::sort(bucket);
      done += bucket.size();
    }
  }
  [[nodiscard]] bool is_sorted() const { return sorted_ == kBuckets; }
  [[nodiscard]] std::size_t size() const { return size_; }

  // Returns `event` if that is the entity's newest, a later offset if it was replaced, and 0 if the
  // index lacks it.
  [[nodiscard]] Offset newest(std::string_view entity, Offset event) const {
    const std::pair wanted(hash_of(entity), event);
    const Bucket& bucket = buckets_.at(wanted.first % kBuckets);
    const auto found = std::ranges::lower_bound(bucket, wanted);
    return found != bucket.end() && found->first == wanted.first ? found->second : Offset();
  }

 private:
  static constexpr std::size_t kBuckets = 1024;
  using Bucket = std::vector<std::pair<std::size_t, Offset>>;

  static std::size_t hash_of(std::string_view name) { return std::hash<std::string_view>()(name); }

  std::array<Bucket, kBuckets> buckets_;
  std::size_t size_ = 0;
  std::size_t sorted_ = 0;  // buckets
};

}  // namespace baton::manager
