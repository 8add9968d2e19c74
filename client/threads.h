// All thread synchronisation of the client library.
//
// The engines run on one loop and need no locks. Calls from other threads reach them through these
// classes.
#pragma once

#include <atomic>
#include <condition_variable>
#include <cstddef>
#include <functional>
#include <memory>
#include <mutex>
#include <thread>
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
  void drain();

  Loop& loop_;
  const bool own_thread_;
  std::atomic<std::thread::id> thread_;
  std::mutex mutex_;
  std::vector<Closure> posted_;
  bool closed_ = false;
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
