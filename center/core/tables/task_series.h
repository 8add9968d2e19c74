// TaskSeries: the tasks that wait for an ordering key, in order of arrival. Each has a unique
// place.
//
// Copies share chunks until they are edited, so a short series is as small as a vector and a push
// never copies a long one. A task that stops waiting stays until it reaches the front or is swept
// out.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

#include "common/base/containers/cow.h"
#include "common/base/ids.h"

namespace baton::center {

class TaskSeries {
 public:
  using Place = std::uint32_t;  // starts at 1; wraps around, but no series is that long
  static constexpr std::size_t kTaskBytes = 12;

  [[nodiscard]] bool empty() const { return size_ == 0; }
  [[nodiscard]] std::size_t size() const { return size_; }
  // REQUIRES: not empty.
  [[nodiscard]] TaskId first() const { return front().task(); }
  [[nodiscard]] Place first_place() const { return front().place; }
  // Returns the first task at or after `from`, or of all if that is 0. Returns no task at the end.
  [[nodiscard]] std::pair<TaskId, Place> first_from(std::uint64_t from) const {
    const auto [number, at] =
        find(from == 0 && !empty() ? first_place() : static_cast<Place>(from));
    if (number == chunks_.size()) return {};
    return {(*chunks_[number])[at].task(), (*chunks_[number])[at].place};
  }
  // Returns the place that the next push() assigns.
  [[nodiscard]] Place next_place() const { return next_; }

  Place push(TaskId task) {
    if (chunks_.empty() || chunks_.back()->size() >= kChunk) chunks_.emplace_back(Chunk());
    chunks_.back().edit().emplace_back(task, next_);
    ++size_;
    return next_++;
  }
  // Puts back the task that was popped last, or that got the key without waiting.
  void push_front(TaskId task) {
    if (empty()) return void(push(task));
    const Entry entry(task, first_place() - 1);
    Chunk& chunk = chunks_.front().edit();
    if (begin_ == 0)
      chunk.insert(chunk.begin(), entry);
    else
      chunk[--begin_] = entry;
    ++size_;
  }
  // Removes the first task. REQUIRES: not empty.
  void pop() {
    --size_;
    if (++begin_ < chunks_.front()->size()) return;
    chunks_.erase(chunks_.begin());
    begin_ = 0;
  }

  // Examines up to `count` tasks of one chunk, starting at `from`, and removes those for which
  // `stays(task, place)` is false. Advances `from` past them. Returns the number examined, which is
  // 0 at the end of the series.
  template <class Stays>
  std::size_t sweep(Place& from, std::size_t count, Stays&& stays) {
    const auto [number, first] = find(from);
    if (number == chunks_.size()) return 0;
    Chunk left = *chunks_[number];
    const std::size_t last = std::min(first + count, left.size());
    from = left[last - 1].place + 1;
    const auto begin = left.begin() + static_cast<std::ptrdiff_t>(first);
    const auto end = left.begin() + static_cast<std::ptrdiff_t>(last);
    const auto kept =
        std::remove_if(begin, end, [&](const Entry& e) { return !stays(e.task(), e.place); });
    if (kept != end) {
      size_ -= static_cast<std::size_t>(end - kept);
      left.erase(kept, end);
      replace(number, std::move(left));
    }
    return last - first;
  }

  // Calls `visit(task, place)` in order until it returns false.
  template <class Visit>
  void for_each(Visit&& visit) const {
    if (!empty()) for_each_from(first_place(), visit);
  }
  template <class Visit>
  void for_each_from(Place from, Visit&& visit) const {
    auto [number, at] = find(from);
    for (; number < chunks_.size(); ++number, at = 0) {
      for (; at < chunks_[number]->size(); ++at) {
        if (!visit((*chunks_[number])[at].task(), (*chunks_[number])[at].place)) return;
      }
    }
  }

  // REQUIRES: places increase from call to call, and restore_next() is called last.
  void restore(TaskId task, Place place) {
    next_ = place;
    push(task);
  }
  void restore_next(Place next) { next_ = next; }

 private:
  // The id is split in halves so that an entry takes 12 bytes.
  struct Entry {
    Entry(TaskId id, Place at)
        : low(static_cast<std::uint32_t>(id.value())),
          high(static_cast<std::uint32_t>(id.value() >> 32)),
          place(at) {}
    [[nodiscard]] TaskId task() const { return TaskId(std::uint64_t{high} << 32 | low); }
    std::uint32_t low;
    std::uint32_t high;
    Place place;
  };
  static_assert(sizeof(Entry) == kTaskBytes);
  using Chunk = std::vector<Entry>;
  static constexpr std::size_t kChunk = kPageBytesMax / sizeof(Entry);

  [[nodiscard]] const Entry& front() const { return (*chunks_.front())[begin_]; }
  // Returns true if `place` comes before `other`, even if the numbers wrapped between them.
  [[nodiscard]] bool before(Place place, Place other) const {
    return next_ - place > next_ - other;
  }
  // Returns the chunk and position of the first task at or after `from`, or {chunks_.size(), 0}.
  [[nodiscard]] std::pair<std::size_t, std::size_t> find(Place from) const {
    const auto chunk = std::partition_point(
        chunks_.begin(), chunks_.end(),
        [&](const Cow<Chunk>& tasks) { return before(tasks->back().place, from); });
    if (chunk == chunks_.end() || from == next_) return {chunks_.size(), 0};
    const auto number = static_cast<std::size_t>(chunk - chunks_.begin());
    const std::size_t begin = number == 0 ? begin_ : 0;
    const auto at = std::partition_point((*chunk)->begin() + static_cast<std::ptrdiff_t>(begin),
                                         (*chunk)->end(),
                                         [&](const Entry& e) { return before(e.place, from); });
    return {number, static_cast<std::size_t>(at - (*chunk)->begin())};
  }
  void replace(std::size_t number, Chunk left) {
    if (number == 0) {
      left.erase(left.begin(), left.begin() + static_cast<std::ptrdiff_t>(begin_));
      begin_ = 0;
    }
    left.shrink_to_fit();
    if (left.empty()) {
      chunks_.erase(chunks_.begin() + static_cast<std::ptrdiff_t>(number));
    } else {
      chunks_[number] = Cow<Chunk>(std::move(left));
    }
  }

  std::vector<Cow<Chunk>> chunks_;  // no chunk is empty
  std::size_t begin_ = 0;           // the number of entries popped from the first chunk
  std::size_t size_ = 0;
  Place next_ = 1;
};

}  // namespace baton::center
