// EntitySizes: estimates how much of an entity topic is garbage, between two sweeps.
//
// A new event makes the previous one of its entity garbage, whose size only a sweep would find. So this
// remembers the entities with large events, and assumes of any other that its event was nearly as large as
// those. The estimate is never too low, and a topic's sweeps stay in proportion to the bytes that it gets.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string_view>

namespace baton::manager {

class EntitySizes {
 public:
  static constexpr std::size_t kLargeEntitiesMax = 4096;

  // `slack` is the garbage that never makes a sweep due.
  explicit EntitySizes(std::uint64_t slack) : slack_(slack) {}

  // Returns about what an event takes on the disk.
  static std::uint64_t weight(std::string_view entity, std::string_view subject,
                              std::size_t payload_bytes) {
    return entity.size() + subject.size() + payload_bytes + 128;
  }

  // A sweep begins with a new object, and tells it each event that it keeps and the garbage that it leaves.
  void add_kept(std::string_view entity, std::uint64_t weight);
  void add_garbage(std::uint64_t weight) { stored_ += weight; }
  // Notes an event that has come since the sweep.
  void add_new(std::string_view entity, std::uint64_t weight);
  // Notes that retention has dropped a stretch of this size.
  void drop(std::uint64_t bytes);

  // Returns true if the topic may take more than twice what it keeps, after so many further events that
  // are not known yet.
  [[nodiscard]] bool may_be_bloated(std::uint64_t unknown_events = 0) const;

 private:
  void remember(std::string_view entity, std::uint64_t weight);
  void raise_small_max(std::uint64_t weight);

  std::uint64_t slack_;
  std::uint64_t stored_ = 0;
  std::uint64_t kept_ = 0;                      // at least
  std::uint64_t small_max_ = 0;                 // of all entities but those below
  std::map<std::size_t, std::uint64_t> large_;  // by the hash of the entity
  std::uint64_t large_total_ = 0;
  std::uint64_t largest_ = 0;
};

}  // namespace baton::manager
