// Entities: the newest event of each entity, as a topic's leader knows it in one term.
//
// The index has the closed stretches, and this keeps the rest in memory. That includes what was
// appended and is not committed yet, so an answer that rests on it must wait for the commit.
#pragma once

#include <deque>
#include <functional>
#include <memory_resource>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "manager/service/topics/topic_upkeep.h"
#include "manager/storage/topics/entity_index.h"

namespace baton::manager {

class Entities {
 public:
  // The referenced objects must outlive this one. Nothing may be appended before check() is ok.
  Entities(PayloadLog& log, EntityIndex& index, TopicUpkeep& upkeep)
      : log_(log), index_(index), upkeep_(upkeep) {}

  // Reads what the index lacks, and forgets what it has. Call it every second or sooner.
  void go_on();
  // Returns retry_later while it cannot answer, or the index is so far behind that appends must wait.
  [[nodiscard]] Status check() const;

  // REQUIRES: the offsets rise from call to call.
  void appended(const std::string& entity, Newest newest);
  // Gives one for each entity, perhaps inside the call. REQUIRES: check() is ok.
  void find(const std::vector<std::string>& entities,
            std::function<void(const Result<std::vector<Newest>>&)> done);
  // Brings what find() has just given up to date with the appends since.
  [[nodiscard]] Newest now(const std::string& entity, Newest found) const;

 private:
  // The entities of some consecutive events. One large map would stall the loop whenever it grows or
  // forgets.
  struct Part {
    std::pmr::monotonic_buffer_resource memory;  // also of the names
    std::pmr::unordered_map<std::string_view, Newest> newest{&memory};
    Offset last;
  };

  PayloadLog& log_;
  EntityIndex& index_;
  TopicUpkeep& upkeep_;
  std::deque<Part> recent_;  // the oldest first
  Offset recent_from_{1};    // recent_ has every event from here on,
  Offset loaded_to_{1};      // or, until it is loaded, up to here
  bool loading_ = false;
  bool loaded_ = false;
  JobGate gate_;  // must be last, so that it closes before other members are destroyed
};

}  // namespace baton::manager
