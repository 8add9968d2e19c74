#include "center/core/title_table.h"

#include <utility>

namespace baton::center {

std::uint32_t TitleTable::intern(const std::string& type, const std::string& name,
                                 std::uint32_t neighbour) {
  if (type.empty() && name.empty()) return kNone;
  if ((*this)[neighbour].type == type && (*this)[neighbour].name == name) return neighbour;
  if (const std::uint32_t* known = name.empty() ? nameless_.find(type) : nullptr) return *known;
  const std::uint32_t number = titles_.add({type, name, 0}) + 1;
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
  if (gone.name.empty()) nameless_.erase(gone.type);
  text_bytes_ -= gone.type.size() + gone.name.size();
  titles_.remove(number - 1);
}

bool TitleTable::restore(std::uint32_t number, Title title) {
  const bool twice = title.name.empty() && nameless_.find(title.type) != nullptr;
  if (number <= last() || number > TaskValue::kRowMax || !title.in_use() || twice) return false;
  titles_.restore(number - 1, std::move(title));
  enter(number);
  return true;
}

void TitleTable::enter(std::uint32_t number) {
  const Title& title = (*this)[number];
  if (title.name.empty()) nameless_.insert(title.type, number);
  text_bytes_ += title.type.size() + title.name.size();
}

}  // namespace baton::center
