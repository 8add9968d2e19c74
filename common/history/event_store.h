// EventStore: a compact, append-only sequence of events that can only be read in order.
//
// A benchmark records millions of events, so recording must be nearly free. Each event is stored as
// a field mask plus varints. An end event stores only the fields that its invoke lacks, and the
// iterator merges the two.
#pragma once

#include <cstddef>
#include <cstdint>
#include <iterator>
#include <string>
#include <unordered_map>
#include <vector>

#include "common/history/event.h"

namespace baton::check {

class EventStore {
 public:
  // Adds a single event, or an invoke whose operation must equal invokes() + 1.
  void add(const Event& event);
  // Adds the end of an operation. Zero fields are inherited from its invoke.
  // REQUIRES: event.operation was invoked.
  void add_end(const Event& event);

  [[nodiscard]] std::size_t size() const { return size_; }
  [[nodiscard]] bool empty() const { return size_ == 0; }
  [[nodiscard]] std::uint64_t invokes() const { return invokes_; }

  // Adding an event invalidates all iterators.
  class Iterator {
   public:
    using iterator_category = std::input_iterator_tag;
    using value_type = Event;
    using difference_type = std::ptrdiff_t;
    using pointer = const Event*;
    using reference = const Event&;

    reference operator*() const { return event_; }
    pointer operator->() const { return &event_; }
    Iterator& operator++();
    friend bool operator==(const Iterator& a, std::default_sentinel_t) { return a.left_ == 0; }

   private:
    friend class EventStore;
    explicit Iterator(const EventStore& store);
    void read();
    void open(const Event& invoked);
    Event close(std::uint64_t operation);

    const EventStore* store_;
    std::size_t left_;
    std::size_t block_ = 0;
    std::size_t at_ = 0;
    std::uint64_t invokes_ = 0;
    Event event_;
    // Open operations. Recent ones are in a ring indexed by operation number, where operation 0
    // marks a free slot. The few that stay open for long move to `old_`.
    std::vector<Event> recent_;
    std::unordered_map<std::uint64_t, Event> old_;
  };
  [[nodiscard]] Iterator begin() const { return Iterator(*this); }
  [[nodiscard]] static std::default_sentinel_t end() { return {}; }

 private:
  std::string& room();
  void write(const Event& event, std::uint64_t back);

  std::vector<std::string> blocks_;  // an event never spans two blocks
  std::size_t size_ = 0;
  std::uint64_t invokes_ = 0;
  Duration last_at_{0};
};

}  // namespace baton::check
