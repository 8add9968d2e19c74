// Cow<T>: a copy-on-write value.
//
// Copying a Cow only increments a reference count, and later edits never affect the copy. This
// makes snapshots of a large state cheap and consistent. Not thread-safe.
#pragma once

#include <cstddef>
#include <memory>
#include <utility>

namespace baton {

// The page size of the copy-on-write containers, which bounds how much one edit copies.
inline constexpr std::size_t kPageBytesMax = std::size_t{16} << 10;

template <class T>
class Cow {
 public:
  Cow() = default;  // holds nothing
  explicit Cow(T value) : value_(std::make_shared<T>(std::move(value))) {}

  [[nodiscard]] explicit operator bool() const { return value_ != nullptr; }
  // REQUIRES: the Cow holds a value. This also applies to edit().
  const T& operator*() const { return *value_; }
  const T* operator->() const { return value_.get(); }

  // Returns the value for modification, copying it first if it is shared. The reference is valid
  // until this Cow is next copied.
  T& edit() {
    if (value_.use_count() > 1) [[unlikely]]
      unshare();
    return *value_;
  }

  void reset() { value_.reset(); }

 private:
  // Kept out of line, so that edit() is small enough to be inlined.
  [[gnu::noinline]] void unshare() { value_ = std::make_shared<T>(std::as_const(*value_)); }

  std::shared_ptr<T> value_;
};

}  // namespace baton
