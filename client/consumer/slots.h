// Slots: storage for short-lived values. A value keeps its address, and its memory is reused, so
// steady use allocates nothing.
#pragma once

#include <forward_list>
#include <optional>
#include <utility>
#include <vector>

namespace baton::client {

template <class Value>
class Slots {
 public:
  using Slot = std::optional<Value>;

  Slots() = default;
  Slots(const Slots&) = delete;
  Slots& operator=(const Slots&) = delete;

  Slot* add(Value&& value) {
    if (free_.empty()) return &all_.emplace_front(std::move(value));
    Slot* slot = free_.back();
    free_.pop_back();
    slot->emplace(std::move(value));
    return slot;
  }

  void remove(Slot* slot) {
    slot->reset();
    free_.push_back(slot);
  }

 private:
  std::forward_list<Slot> all_;
  std::vector<Slot*> free_;
};

}  // namespace baton::client
