// JobGate makes it safe to destroy an object that has pending Worker jobs and Loop closures.
//
// Wrapped closures run only while the gate is open, and close() waits for a running job. Give each
// object one gate, as its last member.
#pragma once

#include <memory>
#include <mutex>
#include <utility>

#include "common/base/loop.h"

namespace baton {

class JobGate {
  struct State {
    std::mutex running;  // held while a job runs
    bool open = true;    // written on the loop under the lock; read on the loop, or under the lock
  };

 public:
  JobGate() : state_(std::make_shared<State>()) {}
  ~JobGate() { close(); }
  JobGate(const JobGate&) = delete;
  JobGate& operator=(const JobGate&) = delete;

  // Wraps a Worker job, which runs under the gate's lock.
  [[nodiscard]] Closure job(Closure closure) const {
    return [state = state_, closure = std::move(closure)] {
      const std::lock_guard lock(state->running);
      if (state->open) closure();
    };
  }
  // Wraps a Loop closure. It needs no lock, because the object is destroyed on the loop. The
  // closure itself may destroy the object.
  template <typename Callable>
  [[nodiscard]] Closure on_loop(Callable closure) const {
    return [state = state_, closure = std::move(closure)]() mutable {
      if (state->open) closure();
    };
  }

  // Detects whether a callback has destroyed the object.
  class Watch {
   public:
    explicit Watch(const JobGate& gate) : state_(gate.state_) {}
    [[nodiscard]] bool open() const { return state_->open; }

   private:
    std::shared_ptr<const State> state_;
  };

  void close() {
    const std::lock_guard lock(state_->running);
    state_->open = false;
  }

 private:
  std::shared_ptr<State> state_;
};

}  // namespace baton
