// MemberTable: the managers and shards of the cluster, with the tasks of each shard.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "center/core/command.h"
#include "center/core/effects.h"
#include "center/core/shard_group.h"
#include "center/core/tables/task_pages.h"
#include "common/base/containers/paged_map.h"
#include "common/base/generations.h"

namespace baton::center {

struct Shard {
  ShardId id;
  std::uint32_t manager = 0;  // slot of its owner
  StoreId store;
  Epoch epoch;  // 0 before the first register; with copies, the term of the last leader
  Life life;    // of its owner, as is `online`
  bool online = false;
  bool sealed = false;   // read-only; records already in its store may still be reported
  bool sealing = false;  // its missing tasks are still being quarantined
  bool removed = false;  // with its manager, or retired; unfinished tasks count as quarantined
  Offset missing_from;   // if sealed, tasks at or above this offset have no payload
  Offset others_from;    // nor have these, whose offsets hold the records of other tasks
  Offset others_to;
  Offset durable_end{1};       // the highest value ever reported
  std::uint32_t crc_last = 0;  // of record created_hi - 1; 0 when that was reported as unreadable
  // The entry and next offset of the last registration, and the entry of the last registration
  // whose records have all been reported. ProducerTable uses them to forget moved numbers.
  Lsn registered_at;
  Offset registered_next;
  Lsn caught_up_at;
  std::vector<LifeStart> starts;  // of the lives that the last one descends from; from level 6
  std::uint64_t waiting = 0;      // ready or delayed
  TaskPages tasks;
  ShardGroup group;

  // Returns the slot of the manager that reports and serves it.
  [[nodiscard]] std::uint32_t server() const { return group.led_by ? group.leader : manager; }
  [[nodiscard]] Offset created_hi() const { return tasks.end(); }
  [[nodiscard]] bool is_open() const { return !sealed && !group.closing; }
  [[nodiscard]] bool has_copy_in(StoreId other) const {
    return group.copies.empty() ? store == other : group.in(other) != nullptr;
  }
  // Has the owner turn a shard with one copy into a Raft group.
  void list_owners_copy() {
    if (group.copies.empty()) group.copies.push_back({kOwnersCopy, store, true, true, true});
    group.last_copy = std::max(group.last_copy, kOwnersCopy);
  }
  // Returns true if the shard is sealed and has nothing left to report.
  [[nodiscard]] bool all_reported() const { return sealed && created_hi() >= missing_from; }
  // Returns true if the shard was sealed without this payload.
  [[nodiscard]] bool is_missing(Offset offset) const {
    return sealed && (offset >= missing_from || (offset >= others_from && offset < others_to));
  }
  // Returns true if this payload cannot be read or reported any more.
  [[nodiscard]] bool is_gone(Offset offset) const { return removed || is_missing(offset); }
};

struct Manager {
  std::string name;  // kept after removal, because sessions and shards still refer to it
  std::string address;
  StoreId store;
  Incarnation incarnation;      // 0 before the first register
  std::vector<ShardId> shards;  // the last one is appended to
  bool online = false;
  bool removed = false;
  WallTime since;  // when the manager last went up or down
  std::uint64_t sessions = 0;
  bool draining = false;  // stays set once it is empty
  std::string zone;
};

class MemberTable {
 public:
  static constexpr std::uint32_t kManagersMax = 1U << 16;

  // Returns null if there is no such shard.
  [[nodiscard]] const Shard* find_shard(ShardId id) const {
    const std::size_t at = place_of(id);
    return at < shards_.size() && shards_[at].id == id ? &shards_[at] : nullptr;
  }
  // Returns true if the task was reported.
  [[nodiscard]] bool knows(TaskId task) const {
    const Shard* shard = task.valid() ? find_shard(task.shard()) : nullptr;
    return shard != nullptr && task.offset() < shard->created_hi();
  }
  [[nodiscard]] Shard* find_shard(ShardId id) {
    const std::size_t at = place_of(id);
    return at < shards_.size() && shards_[at].id == id ? &shards_[at] : nullptr;
  }
  // REQUIRES: the shard exists.
  [[nodiscard]] const Shard& shard(ShardId id) const { return shards_[place_of(id)]; }
  [[nodiscard]] Shard& shard(ShardId id) { return shards_[place_of(id)]; }
  [[nodiscard]] const std::vector<Shard>& shards() const { return shards_; }
  void use_level_8() {
    for (Shard& shard : shards_) shard.tasks.use_level_8();
  }
  // Returns the highest id, or 0.
  [[nodiscard]] ShardId last_shard() const {
    return shards_.empty() ? ShardId() : shards_.back().id;
  }

  [[nodiscard]] const std::vector<Manager>& managers() const { return managers_; }
  [[nodiscard]] const Manager& manager(std::uint32_t slot) const { return managers_[slot]; }
  [[nodiscard]] Manager& manager(std::uint32_t slot) { return managers_[slot]; }
  // The lookups return kNoManager if nothing matches.
  static constexpr std::uint32_t kNoManager = 0xffffffffU;
  [[nodiscard]] std::uint32_t find_by_name(std::string_view name) const;
  [[nodiscard]] std::uint32_t find_by_store(StoreId store) const;  // includes removed managers
  [[nodiscard]] std::uint32_t find_by_incarnation(Incarnation incarnation) const;

  std::uint32_t add_manager(Manager manager);
  // The manager's highest shard is its current one. REQUIRES: no shard has this id.
  Shard& add_shard(std::uint32_t manager, ShardId id);
  [[nodiscard]] bool full() const {
    return managers_.size() >= kManagersMax || shards_.size() >= kShardIdMax;
  }
  // Gives the manager a new incarnation and invalidates the previous one.
  Incarnation begin_life(std::uint32_t manager);
  [[nodiscard]] Incarnation last_incarnation() const { return last_incarnation_; }

  // Returns the shard that the manager appends to.
  [[nodiscard]] Shard& current_shard(const Manager& manager) {
    return shard(manager.shards.back());
  }
  // A manager needs a shard to register. A draining one gets a placeholder, which takes no task and gets
  // no copies unless the drain is cancelled.
  [[nodiscard]] bool is_placeholder(const Shard& shard) const {
    return managers_[shard.manager].draining && shard.is_open() && shard.group.awaits_copies &&
           shard.group.copies.empty();
  }
  // Returns true if the shard's payloads can be served, so that its tasks may be granted.
  [[nodiscard]] bool is_available(const Shard& shard) const {
    if (shard.removed || shard.sealing) return false;
    if (const Incarnation led_by = shard.group.led_by) {
      const Manager& leader = managers_[shard.group.leader];
      return leader.online && leader.incarnation == led_by;
    }
    return shard.sealed ? managers_[shard.manager].online : shard.online;
  }

  // ---- snapshots ----
  void restore_shard(Shard shard) { shards_.push_back(std::move(shard)); }
  void finish_restore(Incarnation last);

  [[nodiscard]] std::size_t memory_bytes() const;

 private:
  // Returns where the shard is, or belongs. Until the first restore, ids have no gaps.
  [[nodiscard]] std::size_t place_of(ShardId id) const {
    const std::size_t usual = id.value() - 1;
    return usual < shards_.size() && shards_[usual].id == id ? usual : search(id);
  }
  [[nodiscard, gnu::cold, gnu::noinline]] std::size_t search(ShardId id) const {
    return static_cast<std::size_t>(std::ranges::lower_bound(shards_, id, {}, &Shard::id) -
                                    shards_.begin());
  }

  std::vector<Manager> managers_;                        // indexed by slot
  std::vector<Shard> shards_;                            // sorted by id
  PagedMap<Incarnation, std::uint32_t> by_incarnation_;  // current incarnations only
  Incarnation last_incarnation_;
};

}  // namespace baton::center
