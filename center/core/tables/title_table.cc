#include "center/core/tables/title_table.h"

#include <utility>

namespace baton::center {

std::uint32_t TitleTable::intern(const TaskOptions& options, std::uint32_t neighbour) {
  if (options.type.empty() && options.name.empty() && options.labels.empty()) return kNone;
  const std::uint32_t needs = needs_.use(options.type, options.labels);
  const Title& last = (*this)[neighbour];
  const std::uint32_t* known = nullptr;
  if (last.needs == needs && last.type == options.type && last.name == options.name &&
      last.tombstone == options.tombstone) {
    known = &neighbour;
  } else if (options.name.empty()) {
    known = nameless_.find({options.type, needs});
  }
  if (known != nullptr) {
    needs_.release(needs);  // that title already has a reference
    return *known;
  }
  const std::uint32_t number =
      titles_.add({options.type, options.name, needs, options.tombstone, 0}) + 1;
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
  // Move the strings out so that the free slot does not keep their memory.
  const Title gone = std::move(title);
  if (gone.name.empty()) nameless_.erase({gone.type, gone.needs});
  needs_.release(gone.needs);
  text_bytes_ -= gone.type.size() + gone.name.size();
  titles_.remove(number - 1);
}

bool TitleTable::restore(std::uint32_t number, Title title,
                         const std::vector<std::string>& labels) {
  title.needs = needs_.use(title.type, labels);
  const bool twice = title.name.empty() && nameless_.find({title.type, title.needs}) != nullptr;
  if (title.tombstone > (title.name.empty() ? TombstoneFlag::kByName : TombstoneFlag::kNo))
    return false;
  if (number <= last() || number > TaskValue::kRowMax || !title.in_use() || twice) return false;
  titles_.restore(number - 1, std::move(title));
  enter(number);
  return true;
}

void TitleTable::enter(std::uint32_t number) {
  const Title& title = (*this)[number];
  if (title.name.empty()) nameless_.insert({title.type, title.needs}, number);
  text_bytes_ += title.type.size() + title.name.size();
}

}  // namespace baton::center
