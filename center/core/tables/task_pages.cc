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

// Below Rules::k8, the base is half an extra's range below the first time of a run, so earlier times fit too.
constexpr std::int64_t kBaseBelow = std::int64_t{1} << 31;

// Returns the per-run bases for times of this kind.
template <class Page>
auto& bases_of(Page& page, TaskValue::Kind kind) {
  if (kind == TaskValue::Kind::kNotBefore) return page.calendar_base;
  return kind == TaskValue::Kind::kDelayed ? page.real_base : page.lease_base;
}

TaskValue value_in(const TaskPages::Page& page, std::uint64_t offset) {
  return page.values ? (*page.values)[offset % TaskPages::kPageTasks] : page.uniform;
}

template <class Number = std::uint32_t>
Number number_in(const TaskPages::Column& column, Offset offset) {
  if (!column) return 0;
  return static_cast<Number>(
      (*column)[run_of(offset.value())][offset.value() % TaskPages::kRunTasks]);
}

auto& edit_run(TaskPages::Column& column, Offset offset) {
  if (!column) column = TaskPages::Column(TaskPages::Runs());
  return column.edit()[run_of(offset.value())];
}

void set_number(TaskPages::Column& column, Offset offset, std::uint64_t number) {
  if (column || number != 0)
    edit_run(column, offset).fill(offset.value() % TaskPages::kRunTasks, 1, number);
}

// Returns the offset's page, or null if it was freed.
template <class Pages>
auto* find_in(Pages& pages, Offset offset) {
  const std::uint64_t number = offset.value() / TaskPages::kPageTasks;
  if (!pages.empty()) [[likely]] {
    // The newest pages are usually consecutive.
    const std::uint64_t back = pages.back().number - number;
    if (back < pages.size() && (&pages.back() - back)->number == number) [[likely]]
      return &(&pages.back() - back)->page;
  }
  const auto at = std::ranges::lower_bound(pages, number, {}, &TaskPages::NumberedPage::number);
  return at != pages.end() && at->number == number ? &at->page : nullptr;
}

}  // namespace

std::size_t TaskPages::position_of(Offset offset) const {
  const auto at =
      std::ranges::lower_bound(pages_, offset.value() / kPageTasks, {}, &NumberedPage::number);
  return static_cast<std::size_t>(at - pages_.begin());
}

inline const TaskPages::Page* TaskPages::find(Offset offset) const {
  const Cow<Page>* page = find_in(pages_, offset);
  return page == nullptr ? nullptr : &**page;
}

inline TaskPages::Page* TaskPages::edit(Offset offset) {
  Cow<Page>* page = find_in(pages_, offset);
  return page == nullptr ? nullptr : &page->edit();
}

[[gnu::cold, gnu::noinline]] const TaskPages::Single& TaskPages::single(Offset offset) const {
  static constexpr Single kFinished;
  const Single* found = singles_.find(offset);
  return found == nullptr ? kFinished : *found;
}

TaskValue TaskPages::get(Offset offset) const {
  BATON_CHECK(offset.value() < end_);
  const Page* page = find(offset);
  return page == nullptr ? single(offset).value : value_in(*page, offset.value());
}

std::uint64_t TaskPages::order(Offset offset) const {
  const Page* page = find(offset);
  return page == nullptr ? single(offset).order : page->order[run_of(offset.value())];
}

std::uint64_t TaskPages::exact_order(Offset offset) const {
  const Page* page = find(offset);
  if (page == nullptr) return single(offset).exact_order;
  if (const Cow<std::vector<Arrival>>& arrivals = page->arrivals) {
    const std::uint64_t place = offset.value() % kPageTasks;
    const auto after = std::ranges::partition_point(
        *arrivals, [place](Arrival one) { return one.place <= place; });
    if (after != arrivals->begin())
      return std::prev(after)->order + place - std::prev(after)->place;
  }
  const std::uint64_t first_of_run =
      std::max<std::uint64_t>(1, offset.value() / kRunTasks * kRunTasks);
  return page->order[run_of(offset.value())] + offset.value() - first_of_run;
}

WallTime TaskPages::created(Offset offset) const {
  const Page* page = find(offset);
  if (page == nullptr) return single(offset).created;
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
    if (end / kRunTasks > at / kRunTasks) steps.edit().shrink_to_fit();
  }
}

std::uint32_t TaskPages::extra(Offset offset) const {
  const Page* page = find(offset);
  return page == nullptr ? static_cast<std::uint32_t>(single(offset).extra)
                         : number_in(page->extras, offset);
}

void TaskPages::set_extra(Offset offset, std::uint64_t extra) {
  if (Page* page = edit(offset)) return set_number(page->extras, offset, extra);
  singles_.edit(offset)->extra = extra;
}

TaskKey TaskPages::key(Offset offset) const {
  const Page* page = find(offset);
  return {page == nullptr ? single(offset).key : number_in(page->keys, offset)};
}

void TaskPages::set_key(Offset offset, TaskKey key) {
  if (Page* page = edit(offset)) return set_number(page->keys, offset, key.bits);
  singles_.edit(offset)->key = key.bits;
}

std::int64_t TaskPages::time(Offset offset, TaskValue::Kind kind) const {
  const Page* page = find(offset);
  if (page == nullptr) return static_cast<std::int64_t>(single(offset).extra);
  const auto base = static_cast<std::uint64_t>(bases_of(*page, kind)[run_of(offset.value())]);
  return static_cast<std::int64_t>(base + number_in<std::uint64_t>(page->extras, offset));
}

bool TaskPages::set_time(Offset offset, TaskValue::Kind kind, std::int64_t at_ms) {
  if (Page* page = edit(offset)) {
    std::int64_t& base = bases_of(*page, kind)[run_of(offset.value())];
    if (base == 0) base = std::max<std::int64_t>(has_level_8_ ? at_ms : at_ms - kBaseBelow, 1);
    at_ms -= base;
    if (!has_level_8_ && !std::in_range<std::uint32_t>(at_ms)) return false;
  }
  set_extra(offset, static_cast<std::uint64_t>(at_ms));
  return true;
}

void TaskPages::append_numbers(Column Page::* column, Offset first, std::uint64_t count,
                               std::uint32_t number) {
  for (std::uint64_t at = first.value(), end = 0; at < first.value() + count; at = end) {
    end = std::min(first.value() + count, (at / kRunTasks + 1) * kRunTasks);
    Column& numbers = edit(Offset(at))->*column;
    if (!numbers && number == 0) continue;
    PackedArray<kRunTasks>& run = edit_run(numbers, Offset(at));
    // Assume that the rest of the run will have the same number as its first task.
    if (at == 1 || at % kRunTasks == 0) run = PackedArray<kRunTasks>(number);
    run.fill(at % kRunTasks, end - at, number);
  }
}

std::uint32_t TaskPages::payload_bytes(Offset offset) const {
  const Page* page = find(offset);
  return page == nullptr ? single(offset).bytes : number_in(page->bytes, offset);
}

void TaskPages::set_payload_bytes(Offset first, std::uint64_t count, std::uint32_t bytes) {
  append_numbers(&Page::bytes, first, count, bytes);
}

std::uint32_t TaskPages::title(Offset offset) const {
  const Page* page = find(offset);
  if (page == nullptr) return single(offset).title;
  const bool has_one = page->titles && offset && !value_in(*page, offset.value()).finished();
  return has_one ? number_in(page->titles, offset) : 0;
}

void TaskPages::set_title(Offset first, std::uint64_t count, std::uint32_t title) {
  append_numbers(&Page::titles, first, count, title);
}

void TaskPages::set(Offset offset, TaskValue value) {
  BATON_CHECK(offset.value() < end_);
  Page* page = edit(offset);
  if (page == nullptr) [[unlikely]] {
    Single* single = singles_.edit(offset);
    BATON_CHECK(single != nullptr);
    single->value = value;
    if (value.finished()) singles_.erase(offset);
    return;
  }
  const std::uint64_t number = offset.value() / kPageTasks;
  if (!page->values && page->uniform == value) return;
  if (!page->values) make_values(*page, number);
  TaskValue& place = page->values.edit()[offset.value() % kPageTasks];
  BATON_CHECK(!place.finished());
  place = value;
  if (!value.finished()) return;
  --page->live;
  if (page->live == 0 || page->live == kSparseTasks) free_unneeded(number, page->live);
}

void TaskPages::append(std::uint64_t count, TaskValue value, std::uint64_t order, WallTime created,
                       Rules rules) {
  if (rules >= Rules::k8 && !has_level_8_) use_level_8();
  while (count > 0) {
    const std::uint64_t number = end_ / kPageTasks;
    const std::uint64_t part = std::min(count, (number + 1) * kPageTasks - end_);
    const bool fresh = pages_.empty() || pages_.back().number != number;
    if (fresh) pages_.push_back({number, Cow<Page>(Page())});
    Page& page = pages_.back().page.edit();
    if (fresh) {
      page.uniform = value;
      page.order[run_of(end_)] = order;
    } else if (page.values || page.uniform != value) {
      Values& values = page.values ? page.values.edit() : make_values(page, number);
      std::fill_n(values.begin() + static_cast<std::ptrdiff_t>(end_ % kPageTasks), part, value);
    }
    if (!value.finished()) page.live += static_cast<std::uint32_t>(part);
    for (std::uint64_t at = end_; at < end_ + part; at = (at / kRunTasks + 1) * kRunTasks) {
      // The first task of a run determines the order of the whole run.
      if (at == 1 || at % kRunTasks == 0) page.order[run_of(at)] = order + (at - end_);
    }
    if (rules >= Rules::k7 && exact_order(Offset(end_)) != order) {
      if (!page.arrivals) page.arrivals = Cow<std::vector<Arrival>>(std::vector<Arrival>());
      page.arrivals.edit().push_back(Arrival::of(order, end_ % kPageTasks));
    }
    set_created(page, end_, part, created, rules);
    end_ += part;
    order += part;
    count -= part;
    if (end_ % kPageTasks == 0 && page.arrivals) page.arrivals.edit().shrink_to_fit();
    free_unneeded(number, page.live);
  }
}

TaskPages::Values& TaskPages::make_values(Page& page, std::uint64_t number) {
  Values values{};
  const std::uint64_t last = known_last(number);
  for (std::uint64_t at = known_first(number); at < last; ++at)
    values[at % kPageTasks] = page.uniform;
  page.values = Cow<Values>(values);
  return page.values.edit();
}

void TaskPages::use_level_8() {
  has_level_8_ = true;
  for (const auto& [number, page] : std::vector(pages_)) free_unneeded(number, page->live);
}

void TaskPages::free_unneeded(std::uint64_t number, std::uint32_t live) {
  if (live > kSparseTasks || end_ < (number + 1) * kPageTasks) return;
  if (live == 0) return free_page(number);
  if (!has_level_8_ || number == sparse_page_) return;
  if (sparse_page_ != kNoPage) free_page(sparse_page_);
  sparse_page_ = number;
}

void TaskPages::free_page(std::uint64_t number) {
  const std::size_t position = position_of(Offset(known_first(number)));
  const Page& page = *pages_[position].page;
  for (Offset at(known_first(number)); page.live > 0 && at.value() < known_last(number);
       at = at.next()) {
    const TaskValue value = value_in(page, at.value());
    if (value.finished()) continue;
    const auto wide_extra =
        value.has_time() ? static_cast<std::uint64_t>(time(at, value.kind())) : extra(at);
    singles_.insert(at, {value, key(at).bits, payload_bytes(at), title(at), wide_extra, order(at),
                         exact_order(at), created(at)});
  }
  pages_.erase(pages_.begin() + static_cast<std::ptrdiff_t>(position));
  if (number == sparse_page_) sparse_page_ = kNoPage;
}

Offset TaskPages::next_live(Offset from) const {
  const auto next_single = singles_.lower_bound(from);
  const Offset limit = next_single.done() ? end() : next_single->first;
  for (std::size_t i = position_of(from); i < pages_.size(); ++i) {
    const auto& [number, page] = pages_[i];
    const std::uint64_t last = std::min(limit.value(), known_last(number));
    for (std::uint64_t at = std::max(from.value(), known_first(number)); at < last; ++at) {
      if (!value_in(*page, at).finished()) return Offset(at);
    }
    if (last == limit.value()) break;
  }
  return limit;
}

Offset TaskPages::same_until(Offset from) const {
  const Page* page = find(from);
  const bool uniform = page != nullptr && !page->values;
  return uniform ? Offset(known_last(from.value() / kPageTasks)) : from.next();
}

Offset TaskPages::before_same(Offset from) const {
  const Page* page = find(from);
  const bool uniform = page != nullptr && !page->values;
  return Offset((uniform ? known_first(from.value() / kPageTasks) : from.value()) - 1);
}

bool TaskPages::restore_page(std::uint64_t number, Page page) {
  const bool is_next = pages_.empty() || pages_.back().number < number;
  if (!is_next || number > (end_ - 1) / kPageTasks || !singles_.empty()) return false;
  pages_.push_back({number, Cow<Page>(std::move(page))});
  return true;
}

bool TaskPages::restore_titles(std::uint64_t number, Column titles) {
  Page* page = number > end_ / kPageTasks ? nullptr : edit(Offset(number * kPageTasks));
  if (page != nullptr) page->titles = std::move(titles);
  return page != nullptr;
}

bool TaskPages::restore_single(Offset offset, const Single& single) {
  const bool fits = offset && offset.value() < end_ / kPageTasks * kPageTasks &&
                    find(offset) == nullptr && get(offset).finished() && !single.value.finished();
  if (fits) singles_.insert(offset, single);
  return fits;
}

std::size_t TaskPages::memory_bytes() const {
  std::size_t bytes = pages_.capacity() * sizeof(NumberedPage) + singles_.memory_bytes();
  for (const auto& [number, page] : pages_) {
    bytes += sizeof(Page) + (page->values ? sizeof(Values) : 0);
    if (page->arrivals) bytes += page->arrivals->capacity() * sizeof(Arrival);
    for (std::size_t run = 0; run < kRuns; ++run) {
      if (page->steps[run]) bytes += page->steps[run]->capacity() * sizeof(std::uint64_t);
      for (const Column* column : {&page->extras, &page->keys, &page->bytes, &page->titles})
        bytes += *column ? sizeof((**column)[run]) + (**column)[run].memory_bytes() : 0;
    }
  }
  return bytes;
}

}  // namespace baton::center
