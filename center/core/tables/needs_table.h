// NeedsTable: the distinct combinations of type and labels that tasks have, each with a number.
//
// Titles refer to needs, which are reference counted. A snapshot stores only the titles, so no
// visible behaviour may depend on the numbers.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "center/core/tables/slot_table.h"
#include "common/base/agent_values.h"
#include "common/base/containers/paged_map.h"

namespace baton::center {

struct Needs {
  std::string type;                 // in lower case
  std::vector<std::string> labels;  // in lower case, sorted and distinct
  std::uint32_t titles = 0;

  [[nodiscard]] bool in_use() const { return titles > 0; }
  [[nodiscard]] bool type_is_in(const AgentProfile& profile) const;
  [[nodiscard]] bool are_met_by(const AgentProfile& profile) const;
};

class NeedsTable {
 public:
  static constexpr std::uint32_t kNone = 0;  // neither type nor labels

  // Returns the number of these needs and adds a reference, which release() drops.
  std::uint32_t use(const std::string& type, const std::vector<std::string>& labels);
  void release(std::uint32_t number);

  const Needs& operator[](std::uint32_t number) const {
    return number == kNone ? none_ : needs_[number - 1];
  }
  // Returns the numbers of the needs that the profile meets, except kNone. It skips all needs of
  // another type, or with a label that the profile lacks, without looking at them.
  [[nodiscard]] std::vector<std::uint32_t> met_by(const AgentProfile& profile) const;

  [[nodiscard]] std::size_t memory_bytes() const {
    return needs_.memory_bytes() + by_key_.memory_bytes() + text_bytes_;
  }

 private:
  Needs none_;
  SlotTable<Needs> needs_;  // by number - 1
  PagedMap<std::string, std::uint32_t> by_key_;
  std::size_t text_bytes_ = 0;
};

}  // namespace baton::center
