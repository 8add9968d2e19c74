#include "center/core/tables/title_table.h"

#include <utility>

namespace baton::center {

std::uint32_t TitleTable::share(const std::string& type, const std::vector<std::string>& labels,
                                const TaskLimits& limits) {
  const SharedOptions options{type, needs_.use(type, labels), limits};
  if (const std::uint32_t* known = by_options_.find(options)) {
    needs_.release(options.needs);  // that row already has a reference
    ++shared_.edit(*known).titles;
    return *known;
  }
  const std::uint32_t slot = shared_.add({options, 1});
  by_options_.insert(options, slot);
  return slot;
}

void TitleTable::unshare(std::uint32_t slot) {
  SharedRow& row = shared_.edit(slot);
  if (--row.titles > 0) return;
  by_options_.erase(row.options);
  needs_.release(row.options.needs);
  shared_.remove(slot);
}

std::uint32_t TitleTable::intern(const TaskOptions& options, const TaskLimits& limits,
                                 std::uint32_t neighbour) {
  if (options.type.empty() && options.name.empty() && options.labels.empty() &&
      limits == TaskLimits())
    return kNone;
  const std::uint32_t slot = share(options.type, options.labels, limits);
  const Title& last = (*this)[neighbour];
  std::uint32_t number = options.name.empty() ? shared_[slot].nameless : kNone;
  if (last.shared == slot && last.name == options.name && last.tombstone == options.tombstone)
    number = neighbour;
  if (number != kNone) {
    unshare(slot);  // that title already has a reference
    return number;
  }
  number = titles_.add({options.name, 0, slot, options.tombstone}) + 1;
  enter(number);
  return number;
}

void TitleTable::use(std::uint32_t number, std::uint64_t tasks) {
  if (number != kNone) titles_.edit(number - 1).tasks += tasks;
}

void TitleTable::release(std::uint32_t number) {
  if (number == kNone) return;
  Title& title = titles_.edit(number - 1);
  if (--title.tasks > 0) return;
  if (title.name.empty()) shared_.edit(title.shared).nameless = kNone;
  unshare(title.shared);
  text_bytes_ -= heap_bytes(title.name);
  titles_.remove(number - 1);
}

TitleTable::Item TitleTable::item(std::uint32_t number) const {
  const Title& title = (*this)[number];
  const auto& [type, needs, limits] = shared(number);
  return {number, type, title.name, needs_[needs].labels, title.tombstone, limits};
}

bool TitleTable::restore(const Item& item) {
  const std::uint32_t slot = share(item.type, item.labels, item.limits);
  const SharedRow& row = shared_[slot];
  const bool is_needless =
      item.name.empty() && (row.nameless != kNone || row.options == no_options_);
  if (item.tombstone > (item.name.empty() ? TombstoneFlag::kByName : TombstoneFlag::kNo))
    return false;
  if (item.number <= last() || item.number > TaskValue::kRowMax || is_needless) return false;
  titles_.restore(item.number - 1, {item.name, 0, slot, item.tombstone});
  enter(item.number);
  return true;
}

void TitleTable::enter(std::uint32_t number) {
  const Title& title = (*this)[number];
  if (title.name.empty()) shared_.edit(title.shared).nameless = number;
  text_bytes_ += heap_bytes(title.name);
}

}  // namespace baton::center
