// TaskPages: the tasks of one shard, by offset, in pages of 4,096.
//
// A page of identical tasks stores one value; only a mixed page has an array of four bytes per
// task. Extras and keys (task_value.h), payload sizes and titles are packed per run of 1,024. Tasks
// that were stored together share one timestamp. end() is the shard's created_hi, the first unknown
// offset.
//
// A page is freed when all its tasks are finished. From Rules::k8 on, a sparse page is freed too,
// and its last tasks are stored singly. That happens only when the next page becomes sparse, so that
// nothing is copied while a backlog drains in order.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <vector>

#include "center/core/command.h"
#include "center/core/tables/task_value.h"
#include "common/base/containers/cow.h"
#include "common/base/containers/packed_array.h"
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
  // A full page is sparse if at most this many of its tasks are not finished.
  static constexpr std::uint32_t kSparseTasks = 512;

  using Values = std::array<TaskValue, kPageTasks>;
  static constexpr std::size_t kRuns = kPageTasks / kRunTasks;
  static constexpr std::size_t kBlocks = kPageTasks / kBlockTasks;
  using Times = std::array<std::int64_t, kBlocks>;

  // One number for each offset of a page. A null column has only zeros.
  using Runs = std::array<PackedArray<kRunTasks>, kRuns>;
  using Column = Cow<Runs>;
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
    Column extras;
    Column keys;
    Column bytes;  // payload sizes
    Column titles;
    Cow<Values> values;
  };
  struct NumberedPage {
    std::uint64_t number = 0;
    Cow<Page> page;
  };
  // A task whose page was freed before it finished.
  struct Single {
    TaskValue value;
    std::uint32_t key = 0;
    std::uint32_t bytes = 0;
    std::uint32_t title = 0;
    std::uint64_t extra = 0;  // A time has no base here.
    std::uint64_t order = 0;
    std::uint64_t exact_order = 0;
    WallTime created;
  };

  [[nodiscard]] Offset end() const { return Offset(end_); }

  // REQUIRES: offset < end().
  [[nodiscard]] TaskValue get(Offset offset) const;
  // REQUIRES: the task is not finished.
  void set(Offset offset, TaskValue value);
  // Returns the rank of the task's run across shards; lower is older. REQUIRES: it is not finished.
  [[nodiscard]] std::uint64_t order(Offset offset) const;
  // Like order(), but the task's own rank. It may be too low for a task from before Rules::k7.
  [[nodiscard]] std::uint64_t exact_order(Offset offset) const;
  // Returns when the task was stored. That may be zero if it is finished. Under Rules::k1 this is the
  // latest time in the task's block.
  [[nodiscard]] WallTime created(Offset offset) const;

  // REQUIRES for the next six: the task is not finished.
  [[nodiscard]] std::uint32_t extra(Offset offset) const;
  void set_extra(Offset offset, std::uint64_t extra);
  [[nodiscard]] TaskKey key(Offset offset) const;
  void set_key(Offset offset, TaskKey key);
  // Returns the time in the extra of a task of kind kNotBefore, kDelayed or kMortal.
  [[nodiscard]] std::int64_t time(Offset offset, TaskValue::Kind kind) const;
  // Below Rules::k8, returns false and stores nothing if the time is too far from the run's base to
  // fit four bytes.
  bool set_time(Offset offset, TaskValue::Kind kind, std::int64_t at_ms);
  // May return zero if the task is finished.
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
  // Begins to use what snapshots can store only from Rules::k8 on, and frees the sparse pages.
  void use_level_8();

  // Returns the first offset at or after `from` that is not finished, or end().
  [[nodiscard]] Offset next_live(Offset from) const;
  // Returns the end of a range that starts at `from` and has a single value: the end of a uniform
  // page, or else the next offset. REQUIRES: the task at `from` is not finished.
  [[nodiscard]] Offset same_until(Offset from) const;
  // The same search backwards. Returns the offset before the range.
  [[nodiscard]] Offset before_same(Offset from) const;

  // ---- snapshots ----
  [[nodiscard]] const std::vector<NumberedPage>& pages() const { return pages_; }
  [[nodiscard]] const PagedMap<Offset, Single>& singles() const { return singles_; }
  // The known offsets of a page are [known_first, known_last).
  [[nodiscard]] std::uint64_t known_first(std::uint64_t page) const {
    return page == 0 ? 1 : page * kPageTasks;
  }
  [[nodiscard]] std::uint64_t known_last(std::uint64_t page) const {
    return std::min(end_, (page + 1) * kPageTasks);
  }
  // Call restore_end() on an empty object, then restore the pages in ascending order, and then the
  // rest. The functions return false if the item does not fit what was restored before.
  void restore_end(Offset end) { end_ = end.value(); }
  [[nodiscard]] bool restore_page(std::uint64_t number, Page page);
  [[nodiscard]] bool restore_titles(std::uint64_t number, Column titles);
  [[nodiscard]] bool restore_single(Offset offset, const Single& single);

  [[nodiscard]] std::size_t memory_bytes() const;

 private:
  static constexpr std::uint64_t kNoPage = UINT64_MAX;

  // Returns the position in pages_ of the offset's page, or else of the next one.
  [[nodiscard]] std::size_t position_of(Offset offset) const;
  // Both return null if the page was freed.
  [[nodiscard]] const Page* find(Offset offset) const;
  Page* edit(Offset offset);
  // Returns the single task. It has only zeros if it is finished.
  [[nodiscard]] const Single& single(Offset offset) const;
  // Sets a column to `number` for tasks that were just appended.
  void append_numbers(Column Page::* column, Offset first, std::uint64_t count,
                      std::uint32_t number);
  // Sets the timestamp of `count` tasks within one page.
  static void set_created(Page& page, std::uint64_t first, std::uint64_t count, WallTime created,
                          Rules rules);
  // Expands a uniform page into an array.
  Values& make_values(Page& page, std::uint64_t number);
  // Frees this page if it is finished, or the previous sparse page if this one has become sparse.
  void free_unneeded(std::uint64_t number, std::uint32_t live);
  void free_page(std::uint64_t number);

  std::uint64_t end_ = 1;
  std::vector<NumberedPage> pages_;  // sorted
  PagedMap<Offset, Single> singles_;
  bool has_level_8_ = false;
  std::uint64_t sparse_page_ = kNoPage;  // the one that became sparse last
};

}  // namespace baton::center
