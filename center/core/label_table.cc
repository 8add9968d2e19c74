#include "center/core/label_table.h"

#include <utility>

namespace baton::center {

std::uint32_t LabelTable::intern(const std::string& type, const std::string& name,
                                 std::uint32_t neighbour) {
  if (type.empty() && name.empty()) return kNone;
  if ((*this)[neighbour].type == type && (*this)[neighbour].name == name) return neighbour;
  if (const std::uint32_t* known = name.empty() ? nameless_.find(type) : nullptr) return *known;
  const std::uint32_t number = labels_.add({type, name, 0}) + 1;
  enter(number);
  return number;
}

void LabelTable::use(std::uint32_t number, std::uint64_t tasks) {
  if (number != kNone) labels_.edit(number - 1).tasks += tasks;
}

void LabelTable::release(std::uint32_t number) {
  if (number == kNone) return;
  Label& label = labels_.edit(number - 1);
  if (--label.tasks > 0) return;
  // Move the strings out so that the free slot does not keep their memory.
  const Label gone = std::move(label);
  if (gone.name.empty()) nameless_.erase(gone.type);
  text_bytes_ -= gone.type.size() + gone.name.size();
  labels_.remove(number - 1);
}

bool LabelTable::restore(std::uint32_t number, Label label) {
  const bool twice = label.name.empty() && nameless_.find(label.type) != nullptr;
  if (number <= last() || number > TaskValue::kRowMax || !label.in_use() || twice) return false;
  labels_.restore(number - 1, std::move(label));
  enter(number);
  return true;
}

void LabelTable::enter(std::uint32_t number) {
  const Label& label = (*this)[number];
  if (label.name.empty()) nameless_.insert(label.type, number);
  text_bytes_ += label.type.size() + label.name.size();
}

}  // namespace baton::center
