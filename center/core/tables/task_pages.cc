#include "center/core/tables/task_pages.h"

#include <algorithm>
#include <utility>

#include "common/base/check.h"
#include "common/base/limits.h"

namespace baton::center {
namespace {

std::size_t run_of(std::uint64_t offset) {
  return offset % TaskPages::kPageTasks / TaskPages::kRunTasks;
}

// The base is half an extra's range below the first time of a run, so earlier times fit too.
constexpr std::int64_t kBaseBelow = std::int64_t{1} << 31;

// Returns the per-run bases for times of this kind.
template <class Page>
auto& bases_of(Page& page, TaskValue::Kind kind) {
  if (kind == TaskValue::Kind::kNotBefore) return page.calendar_base;
  return kind == TaskValue::Kind::kDelayed ? page.real_base : page.lease_base;
}

// Sets a column to `number` for tasks that were just appended. `columns_at(offset)` returns the
// columns of that page, or null.
template <class ColumnsAt>
void append_numbers(Offset first, std::uint64_t count, std::uint32_t number,
                    ColumnsAt&& columns_at) {
  constexpr std::uint64_t kRun = TaskPages::kRunTasks;
  for (std::uint64_t at = first.value(), end = 0; at < first.value() + count; at = end) {
    end = std::min(first.value() + count, (at / kRun + 1) * kRun);
    TaskPages::Columns* columns = columns_at(at);
    if (columns == nullptr) continue;
    TaskPages::Column& column = (*columns)[run_of(at)];
    // Assume that the rest of the run will have the same number as its first task.
    if (at == 1 || at % kRun == 0) column = {number, {}};
    column.fill(at % kRun, end - at, number);
  }
}

}  // namespace

TaskValue TaskPages::get(Offset offset) const {
  BATON_CHECK(offset.value() < end_);
  const Page* page = find(offset.value());
  if (page == nullptr) return {};
  return page->values ? (*page->values)[offset.value() % kPageTasks] : page->uniform;
}

std::uint64_t TaskPages::exact_order(Offset offset) const {
  if (const Cow<std::vector<Arrival>>& arrivals = find(offset.value())->arrivals) {
    const std::uint64_t place = offset.value() % kPageTasks;
    const auto after = std::ranges::partition_point(
        *arrivals, [place](Arrival one) { return one.place <= place; });
    if (after != arrivals->begin())
      return std::prev(after)->order + place - std::prev(after)->place;
  }
  const std::uint64_t first_of_run =
      std::max<std::uint64_t>(1, offset.value() / kRunTasks * kRunTasks);
  return order(offset) + offset.value() - first_of_run;
}

WallTime TaskPages::created(Offset offset) const {
  const Page* page = find(offset.value());
  if (page == nullptr) return {};
  const Cow<Steps>& steps = page->steps[run_of(offset.value())];
  if (steps) {
    const auto after = std::upper_bound(
        steps->begin(), steps->end(), offset.value() % kRunTasks,
        [](std::uint64_t place, std::uint64_t step) { return place < step % kRunTasks; });
    if (after != steps->begin())
      return WallTime{static_cast<std::int64_t>(*std::prev(after) / kRunTasks)};
  }
  return WallTime{page->created[offset.value() % kPageTasks / kBlockTasks]};
}

void TaskPages::set_created(Page& page, std::uint64_t first, std::uint64_t count, WallTime created,
                            Rules rules) {
  const std::uint64_t end = first + count;
  if (rules == Rules::k1) {
    const std::uint64_t last_block = (end - 1) % kPageTasks / kBlockTasks;
    for (std::uint64_t block = first % kPageTasks / kBlockTasks; block <= last_block; ++block)
      page.created[block] = std::max(page.created[block], created.ms);
    return;
  }
  const WallTime stored = std::clamp(created, WallTime(), kNotBeforeMax);
  for (std::uint64_t at = first; at < end; at = (at / kRunTasks + 1) * kRunTasks) {
    Cow<Steps>& steps = page.steps[run_of(at)];
    if (!steps) steps = Cow<Steps>(Steps());
    const bool goes_on =
        !steps->empty() && static_cast<std::int64_t>(steps->back() / kRunTasks) == stored.ms;
    if (!goes_on) steps.edit().push_back(step_of(at, stored));
  }
}

void TaskPages::Column::fill(std::uint64_t first, std::uint64_t count, std::uint32_t number) {
  if (!numbers) {
    if (number == uniform) return;
    if (first == 0 && count == kRunTasks) {
      uniform = number;
      return;
    }
    Numbers all{};
    all.fill(uniform);
    numbers = Cow<Numbers>(all);
  }
  Numbers& all = numbers.edit();
  std::fill_n(all.begin() + static_cast<std::ptrdiff_t>(first), count, number);
}

std::uint32_t TaskPages::extra(Offset offset) const {
  const Page& page = *find(offset.value());
  return page.extras[run_of(offset.value())].get(offset.value() % kRunTasks);
}

void TaskPages::set_extra(Offset offset, std::uint32_t extra) {
  edit(offset.value()).extras[run_of(offset.value())].fill(offset.value() % kRunTasks, 1, extra);
}

std::int64_t TaskPages::time(Offset offset, TaskValue::Kind kind) const {
  const Page& page = *find(offset.value());
  return bases_of(page, kind)[run_of(offset.value())] + extra(offset);
}

bool TaskPages::set_time(Offset offset, TaskValue::Kind kind, std::int64_t at_ms) {
  Page& page = edit(offset.value());
  std::int64_t& base = bases_of(page, kind)[run_of(offset.value())];
  if (base == 0) base = std::max<std::int64_t>(at_ms - kBaseBelow, 1);
  if (at_ms < base || at_ms - base > std::int64_t{0xffffffff}) return false;
  set_extra(offset, static_cast<std::uint32_t>(at_ms - base));
  return true;
}

std::uint32_t TaskPages::payload_bytes(Offset offset) const {
  const Page* page = find(offset.value());
  if (page == nullptr) return 0;
  return page->bytes[run_of(offset.value())].get(offset.value() % kRunTasks);
}

void TaskPages::set_payload_bytes(Offset first, std::uint64_t count, std::uint32_t bytes) {
  append_numbers(first, count, bytes, [this](std::uint64_t at) {
    return find(at) == nullptr ? nullptr : &edit(at).bytes;  // the page may be freed already
  });
}

std::uint32_t TaskPages::title(Offset offset) const {
  const Columns* columns = titles_.find(offset.value() / kPageTasks);
  if (columns == nullptr || !offset || get(offset).finished()) return 0;
  return (*columns)[run_of(offset.value())].get(offset.value() % kRunTasks);
}

void TaskPages::set_title(Offset first, std::uint64_t count, std::uint32_t title) {
  append_numbers(first, count, title, [&](std::uint64_t at) {
    return title == 0 ? titles_.edit(at / kPageTasks) : &titles_[at / kPageTasks];
  });
}

void TaskPages::set(Offset offset, TaskValue value) {
  BATON_CHECK(offset.value() < end_);
  const std::uint64_t number = offset.value() / kPageTasks;
  Page& page = edit(offset.value());
  if (!page.values && page.uniform == value) return;
  if (!page.values) make_values(page, number);
  TaskValue& place = page.values.edit()[offset.value() % kPageTasks];
  if (!place.finished()) --page.live;
  if (!value.finished()) ++page.live;
  place = value;
  if (page.live == 0) drop_if_finished(number);
}

void TaskPages::append(std::uint64_t count, TaskValue value, std::uint64_t order, WallTime created,
                       Rules rules) {
  while (count > 0) {
    const std::uint64_t number = end_ / kPageTasks;
    const std::uint64_t part = std::min(count, (number + 1) * kPageTasks - end_);
    const bool fresh = begin_page_if_new(number, order);
    Page& page = pages_.back().edit();
    if (fresh) {
      page.uniform = value;
    } else if (page.values || page.uniform != value) {
      Values& values = page.values ? page.values.edit() : make_values(page, number);
      std::fill_n(values.begin() + static_cast<std::ptrdiff_t>(end_ % kPageTasks), part, value);
    }
    if (!value.finished()) page.live += static_cast<std::uint32_t>(part);
    for (std::uint64_t at = end_; at < end_ + part; at = (at / kRunTasks + 1) * kRunTasks) {
      // The first task of a run determines the order of the whole run.
      if (at == 1 || at % kRunTasks == 0)
        page.order[at % kPageTasks / kRunTasks] = order + (at - end_);
    }
    if (rules >= Rules::k7 && exact_order(Offset(end_)) != order) {
      if (!page.arrivals) page.arrivals = Cow<std::vector<Arrival>>(std::vector<Arrival>());
      page.arrivals.edit().push_back(Arrival::of(order, end_ % kPageTasks));
    }
    set_created(page, end_, part, created, rules);
    end_ += part;
    order += part;
    count -= part;
    if (page.live == 0) drop_if_finished(number);
  }
}

bool TaskPages::begin_page_if_new(std::uint64_t number, std::uint64_t order) {
  if (pages_.empty()) first_page_ = number;
  // Snapshots omit freed pages, so trailing entries may be missing after a restore.
  if (pages_.size() < number - first_page_) pages_.resize(number - first_page_);
  if (pages_.size() > number - first_page_) return false;
  Page page;
  page.order[end_ % kPageTasks / kRunTasks] = order;
  pages_.emplace_back(std::move(page));
  return true;
}

TaskPages::Values& TaskPages::make_values(Page& page, std::uint64_t number) {
  Values values{};
  const std::uint64_t last = known_last(number);
  for (std::uint64_t at = known_first(number); at < last; ++at)
    values[at % kPageTasks] = page.uniform;
  page.values = Cow<Values>(values);
  return page.values.edit();
}

void TaskPages::drop_if_finished(std::uint64_t number) {
  if (end_ < (number + 1) * kPageTasks) return;  // the page is not full yet
  pages_[number - first_page_].reset();
  titles_.erase(number);
  std::size_t gone = 0;
  while (gone < pages_.size() && !pages_[gone]) ++gone;
  pages_.erase(pages_.begin(), pages_.begin() + static_cast<std::ptrdiff_t>(gone));
  first_page_ += gone;
}

Offset TaskPages::next_live(Offset from) const {
  std::uint64_t at = std::max({from.value(), first_page_ * kPageTasks, std::uint64_t{1}});
  while (at < end_) {
    const Page* page = find(at);
    const std::uint64_t page_end = known_last(at / kPageTasks);
    if (page != nullptr && page->live > 0) {
      if (!page->values) return Offset(at);
      for (; at < page_end; ++at) {
        if (!(*page->values)[at % kPageTasks].finished()) return Offset(at);
      }
    }
    at = page_end;
  }
  return Offset(end_);
}

Offset TaskPages::same_until(Offset from) const {
  const Page* page = find(from.value());
  const bool uniform = page != nullptr && !page->values;
  return uniform ? Offset(known_last(from.value() / kPageTasks)) : from.next();
}

Offset TaskPages::last_live_in_page(Offset from) const {
  const Page* page = find(from.value());
  const std::uint64_t first = known_first(from.value() / kPageTasks);
  if (page == nullptr || page->live == 0) return Offset(first - 1);
  if (!page->values) return from;
  std::uint64_t at = from.value();
  while (at >= first && (*page->values)[at % kPageTasks].finished()) --at;
  return Offset(at);
}

Offset TaskPages::before_same(Offset from) const {
  const Page* page = find(from.value());
  const bool uniform = page != nullptr && !page->values;
  return Offset((uniform ? known_first(from.value() / kPageTasks) : from.value()) - 1);
}

void TaskPages::restore_page(std::uint64_t number, Page page) {
  if (pages_.empty()) first_page_ = number;
  BATON_CHECK(number >= first_page_ + pages_.size());
  pages_.resize(number - first_page_);
  pages_.emplace_back(std::move(page));
}

bool TaskPages::restore_titles(std::uint64_t number, Columns titles) {
  if (number > end_ / kPageTasks || find(number * kPageTasks) == nullptr) return false;
  titles_[number] = std::move(titles);
  return true;
}

std::size_t TaskPages::memory_bytes() const {
  std::size_t bytes = pages_.capacity() * sizeof(Cow<Page>) + titles_.memory_bytes();
  for (auto at = titles_.begin(); !at.done(); ++at) {
    for (const Column& column : at->second) bytes += column.numbers ? sizeof(Column::Numbers) : 0;
  }
  for (const auto& page : pages_) {
    if (!page) continue;
    bytes += sizeof(Page) + (page->values ? sizeof(Values) : 0);
    if (page->arrivals) bytes += page->arrivals->capacity() * sizeof(Arrival);
    for (std::size_t run = 0; run < kRuns; ++run) {
      if (page->steps[run]) bytes += page->steps[run]->capacity() * sizeof(std::uint64_t);
      if (page->extras[run].numbers) bytes += sizeof(Column::Numbers);
      if (page->bytes[run].numbers) bytes += sizeof(Column::Numbers);
    }
  }
  return bytes;
}

}  // namespace baton::center
