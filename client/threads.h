// All thread synchronisation of the client library.
//
// The engines run on one loop and need no locks. Calls from other threads reach them through these
// classes.
#pragma once

#include <atomic>
#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <span>
#include <thread>
#include <utility>
#include <vector>

#include "common/base/loop.h"

namespace baton::client {

// Thread-safe access to the client's loop. Claims that the user keeps can make it outlive the
// client; it does nothing after close().
class Home : public std::enable_shared_from_this<Home> {
 public:
  // If `own_thread` is false, the loop runs on the caller's thread, and no other thread may call.
  Home(Loop& loop, bool own_thread) : loop_(loop), own_thread_(own_thread) {}

  // Queues `closure` to run on the loop, in order and never inside this call. After close(), drops
  // it and returns false.
  bool post(Closure closure);

  // Runs `closure` on the loop and waits for it. On other threads this does nothing after close().
  void run(const Closure& closure);

  // Returns true on the loop's thread, where blocking would deadlock.
  [[nodiscard]] bool here() const;

  // Records the calling thread as the loop's thread. Call it before the loop runs.
  void set_thread();
  // Drops the closures that have not run yet.
  void close();

 private:
  template <class Item>
  friend class Inbox;

  // Queues the closure and wakes the loop if necessary. Unlocks `lock`.
  void enqueue(Closure closure, std::unique_lock<std::mutex>& lock);
  void drain();

  Loop& loop_;
  const bool own_thread_;
  std::atomic<std::thread::id> thread_;
  std::mutex mutex_;
  std::vector<Closure> posted_;
  std::uint64_t posts_ = 0;      // calls to post()
  std::uint64_t posts_run_ = 0;  // of these, how many are known to have run; used on the loop only
  std::mutex waking_;            // held while calling the loop, which may be gone after close()
  bool closed_ = false;
};

// Carries items from any thread to the loop, in batches. Only the first item of a batch allocates
// or wakes the loop. Items keep their order, also relative to the closures of Home::post().
template <class Item>
class Inbox : public std::enable_shared_from_this<Inbox<Item>> {
 public:
  // Runs on the loop, and may move from the items.
  using Take = std::function<void(std::span<Item>)>;

  Inbox(std::shared_ptr<Home> home, Take take) : home_(std::move(home)), take_(std::move(take)) {}

  [[nodiscard]] Home& home() const { return *home_; }

  // Does nothing after Home::close().
  void push(Item&& item) {
    std::unique_lock lock(home_->mutex_);
    if (home_->closed_) return;
    if (open_ != nullptr && opened_after_ == home_->posts_)
      return open_->push_back(std::move(item));
    auto batch = std::make_shared<Batch>(std::exchange(spare_, {}));
    batch->push_back(std::move(item));
    open_ = batch.get();
    opened_after_ = home_->posts_;
    home_->enqueue(
        [self = this->shared_from_this(), batch = std::move(batch)] { self->deliver(*batch); },
        lock);
  }

  // Passes the waiting items to `take` inside this call. Returns false if there are none, or if
  // closures wait too. Call it on the loop.
  bool take_now() {
    {
      const std::lock_guard lock(home_->mutex_);
      if (home_->closed_ || open_ == nullptr || home_->posts_ != home_->posts_run_) return false;
      taken_.swap(*open_);
    }
    return pass_taken();
  }

 private:
  using Batch = std::vector<Item>;

  void deliver(Batch& batch) {
    {
      const std::lock_guard lock(home_->mutex_);
      if (open_ == &batch) open_ = nullptr;
      spare_ = std::exchange(taken_, std::move(batch));
    }
    pass_taken();
  }

  bool pass_taken() {
    if (taken_.empty()) return false;
    take_(taken_);
    taken_.clear();
    return true;
  }

  const std::shared_ptr<Home> home_;
  const Take take_;
  Batch taken_;  // used on the loop only

  // Guarded by the home's mutex.
  Batch* open_ = nullptr;           // the newest batch; its closure owns it
  std::uint64_t opened_after_ = 0;  // Home::posts_ when it began
  Batch spare_;                     // empty; kept for its memory
};

// A thread-safe budget of items and bytes.
class Room {
 public:
  Room(std::size_t items_max, std::size_t bytes_max)
      : items_max_(items_max), bytes_max_(bytes_max) {}

  // Reserves room for one item, or returns false. An oversized item fits if nothing else is
  // reserved.
  bool take(std::size_t bytes);
  // Same, but blocks until there is room. Returns false after close().
  bool wait_and_take(std::size_t bytes);
  void give_back(std::size_t items, std::size_t bytes);
  [[nodiscard]] bool has(std::size_t bytes) const;
  void close();

 private:
  [[nodiscard]] bool fits(std::size_t bytes) const;

  const std::size_t items_max_;
  const std::size_t bytes_max_;
  mutable std::mutex mutex_;
  std::condition_variable changed_;
  std::size_t items_ = 0;
  std::size_t bytes_ = 0;
  bool closed_ = false;
};

// A thread-safe flag that cannot be cleared.
class Flag {
 public:
  // Returns true if this call set the flag.
  bool set() { return !set_.exchange(true); }
  [[nodiscard]] bool is_set() const { return set_.load(); }

 private:
  std::atomic<bool> set_ = false;
};

// A thread-safe number that starts at 0 and can be set once, to a non-zero value.
class SetOnce {
 public:
  // Returns false and keeps the old value if one was already set.
  bool set(int value) {
    int none = 0;
    return value_.compare_exchange_strong(none, value);
  }
  [[nodiscard]] int get() const { return value_.load(); }

 private:
  std::atomic<int> value_ = 0;
};

}  // namespace baton::client
