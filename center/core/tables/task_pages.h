// TaskPages: the tasks of one shard, by offset, in pages of 4,096.
//
// A page of identical tasks stores one value; only a mixed page has an array of four bytes per
// task. Extras (task_value.h), payload sizes and titles are compressed the same way, per run of
// 1,024. Tasks that were stored together share one timestamp. A page is freed when all its tasks
// are finished. end() is the shard's created_hi, the first unknown offset.
#pragma once

#include <array>
#include <cstdint>
#include <vector>

#include "center/core/command.h"
#include "center/core/tables/task_value.h"
#include "common/base/containers/cow.h"
#include "common/base/containers/paged_map.h"
#include "common/base/ids.h"
#include "common/base/time.h"

namespace baton::center {

class TaskPages {
 public:
  static constexpr std::uint64_t kPageTasks = 4096;
  // The order of tasks across shards is tracked per run of this many offsets.
  static constexpr std::uint64_t kRunTasks = 1024;
  // Under Rules::k1, this many tasks share one timestamp.
  static constexpr std::uint64_t kBlockTasks = 64;

  using Values = std::array<TaskValue, kPageTasks>;
  static constexpr std::size_t kRuns = kPageTasks / kRunTasks;
  static constexpr std::size_t kBlocks = kPageTasks / kBlockTasks;
  using Times = std::array<std::int64_t, kBlocks>;

  // One number per offset of a run, stored once if all are equal.
  struct Column {
    using Numbers = std::array<std::uint32_t, kRunTasks>;
    std::uint32_t uniform = 0;
    Cow<Numbers> numbers;

    [[nodiscard]] std::uint32_t get(std::uint64_t at) const {
      return numbers ? (*numbers)[at] : uniform;
    }
    void fill(std::uint64_t first, std::uint64_t count, std::uint32_t number);
  };
  using Columns = std::array<Column, kRuns>;
  // Each step is the timestamp of the tasks from one position in a run onwards. The low ten bits
  // are the position, and the rest is the time in milliseconds.
  using Steps = std::vector<std::uint64_t>;
  static constexpr std::uint64_t step_of(std::uint64_t offset, WallTime stored) {
    return static_cast<std::uint64_t>(stored.ms) * kRunTasks + offset % kRunTasks;
  }

  // From Rules::k7 on, a page records each offset before which another shard has created tasks.
  struct Arrival {
    std::uint64_t order : 52;  // of the task at `place`; it grows by one for each task behind that
    std::uint64_t place : 12;

    static Arrival of(std::uint64_t order, std::uint64_t place) {
      return {order & (UINT64_MAX >> 12), place & (kPageTasks - 1)};
    }
  };

  struct Page {
    std::uint32_t live = 0;  // the number of tasks that are not finished
    TaskValue uniform;       // the value of all known offsets while `values` is null
    Times created{};         // the latest timestamp in each block, for tasks without a step
    std::array<Cow<Steps>, kRuns> steps;  // sorted by position
    std::array<std::uint64_t, kRuns> order{};
    Cow<std::vector<Arrival>> arrivals;  // sorted by place; null if there are none
    // An extra stores a time as milliseconds after one of these bases. A base is 0 until the first
    // task needs it.
    std::array<std::int64_t, kRuns> calendar_base{};
    std::array<std::int64_t, kRuns> lease_base{};
    std::array<std::int64_t, kRuns> real_base{};
    std::array<Column, kRuns> extras;
    std::array<Column, kRuns> bytes;  // payload sizes
    Cow<Values> values;
  };

  [[nodiscard]] Offset end() const { return Offset(end_); }

  // REQUIRES: offset < end().
  [[nodiscard]] TaskValue get(Offset offset) const;
  void set(Offset offset, TaskValue value);
  // Returns the rank of the task's run across shards; lower is older. REQUIRES: it is not finished.
  [[nodiscard]] std::uint64_t order(Offset offset) const {
    return find(offset.value())->order[offset.value() % kPageTasks / kRunTasks];
  }
  // Like order(), but the task's own rank. It may be too low for a task from before Rules::k7.
  [[nodiscard]] std::uint64_t exact_order(Offset offset) const;
  // Returns when the task was stored, or zero if its page was freed. Under Rules::k1 this is the
  // latest time in the task's block.
  [[nodiscard]] WallTime created(Offset offset) const;

  // REQUIRES for the next four: the task is not finished.
  [[nodiscard]] std::uint32_t extra(Offset offset) const;
  void set_extra(Offset offset, std::uint32_t extra);
  // Returns the time in the extra of a task of kind kNotBefore, kDelayed or kMortal.
  [[nodiscard]] std::int64_t time(Offset offset, TaskValue::Kind kind) const;
  // Returns false and stores nothing if the time is too far from the run's base to fit four bytes.
  bool set_time(Offset offset, TaskValue::Kind kind, std::int64_t at_ms);
  // Returns zero if the page was freed.
  [[nodiscard]] std::uint32_t payload_bytes(Offset offset) const;
  // REQUIRES: the tasks were added by the last append().
  void set_payload_bytes(Offset first, std::uint64_t count, std::uint32_t bytes);
  // Returns 0 if the task has no title or is finished.
  [[nodiscard]] std::uint32_t title(Offset offset) const;
  // Must be called, in order, for all tasks that are appended unfinished.
  void set_title(Offset first, std::uint64_t count, std::uint32_t title);

  // Adds `count` tasks at end(). `order` is the rank of the first, and grows by one per task.
  void append(std::uint64_t count, TaskValue value, std::uint64_t order, WallTime created,
              Rules rules = kRulesNewest);

  // Returns the first offset at or after `from` that is not finished, or end().
  [[nodiscard]] Offset next_live(Offset from) const;
  // Returns the end of a range that starts at `from` and has a single value: the end of a uniform
  // page, or else the next offset. REQUIRES: the task at `from` is not finished.
  [[nodiscard]] Offset same_until(Offset from) const;
  // The same two searches backwards, within one page. last_live_in_page() returns the offset before
  // the page if it finds nothing (0 for the first page). before_same() returns the offset before
  // the range.
  [[nodiscard]] Offset last_live_in_page(Offset from) const;
  [[nodiscard]] Offset before_same(Offset from) const;

  // ---- snapshots ----
  [[nodiscard]] std::uint64_t first_page() const { return first_page_; }
  [[nodiscard]] std::size_t page_count() const { return pages_.size(); }
  // Returns null if the page was freed. REQUIRES: i < page_count().
  [[nodiscard]] const Page* page(std::size_t i) const { return pages_[i] ? &*pages_[i] : nullptr; }
  // The known offsets of a page are [known_first, known_last).
  [[nodiscard]] std::uint64_t known_first(std::uint64_t page) const {
    return page == 0 ? 1 : page * kPageTasks;
  }
  [[nodiscard]] std::uint64_t known_last(std::uint64_t page) const {
    return std::min(end_, (page + 1) * kPageTasks);
  }
  // Call restore_end() on an empty object, then restore the pages below `end` in ascending order.
  void restore_end(Offset end) { end_ = end.value(); }
  void restore_page(std::uint64_t number, Page page);
  // Titles by page number, for the pages that ever had a titled task (title_table.h).
  [[nodiscard]] const PagedMap<std::uint64_t, Columns>& titles() const { return titles_; }
  // Returns false if there is no such page.
  [[nodiscard]] bool restore_titles(std::uint64_t number, Columns titles);

  [[nodiscard]] std::size_t memory_bytes() const;

 private:
  [[nodiscard]] const Page* find(std::uint64_t offset) const {
    const std::uint64_t number = offset / kPageTasks;
    if (number < first_page_ || number - first_page_ >= pages_.size()) return nullptr;
    const Cow<Page>& page = pages_[number - first_page_];
    return page ? &*page : nullptr;
  }
  Page& edit(std::uint64_t offset) { return pages_[offset / kPageTasks - first_page_].edit(); }
  // Adds the page that contains end_ if it is missing. Returns true if it did.
  bool begin_page_if_new(std::uint64_t number, std::uint64_t order);
  // Sets the timestamp of `count` tasks within one page.
  static void set_created(Page& page, std::uint64_t first, std::uint64_t count, WallTime created,
                          Rules rules);
  // Expands a uniform page into an array.
  Values& make_values(Page& page, std::uint64_t number);
  void drop_if_finished(std::uint64_t number);

  std::uint64_t end_ = 1;
  std::uint64_t first_page_ = 0;
  std::vector<Cow<Page>> pages_;  // starts at first_page_; null for a freed page
  PagedMap<std::uint64_t, Columns> titles_;
};

}  // namespace baton::center
