#include "tests/sim/moves/move_check.h"

#include <algorithm>
#include <set>

#include "center/core/ledger.h"
#include "manager/service/manager_parts.h"

namespace baton::sim {
namespace {

constexpr Duration kFitAgainWithin = 5s;  // to register, and for its shards to elect

bool has_sound_copy(const manager::ManagerParts& manager, ShardId shard) {
  v1::ChannelBeat beat;
  manager.shard_copies.fill(beat);
  return std::ranges::any_of(beat.copy(), [shard](const v1::CopyBeat& held) {
    return held.shard() == shard.value() && !held.doubtful();
  });
}

}  // namespace

SimDaemon& MoveCheck::machine_of(StoreId store) const {
  return **std::ranges::find(machines_.all(), managers_.at(store).name, [](const SimDaemon* one) {
    return manager_address(one->host()).to_string();
  });
}

SimDaemon& MoveCheck::busiest() const {
  const auto waiting = [](const auto& entry) { return entry.second.view.waiting; };
  return machine_of(std::ranges::max_element(shards_, {}, waiting)->second.owner);
}

std::string MoveCheck::describe(const Shard& shard) const {
  std::string text = "shard " + std::to_string(shard.view.shard.value()) + " (";
  text += shard.view.sealed ? "sealed" : "open";
  for (const center::Copy& copy : shard.group.copies) {
    text += ", " + machine_of(copy.store).host();
    if (copy.store == shard.server) text += " leads";
    if (!copy.voter) text += copy.member ? " learns" : " is to join";
    if (!copy.wanted) text += " unwanted";
  }
  return text + ")";
}

void MoveCheck::look_after() {
  const center::Ledger* ledger = centers_.ledger();
  if (ledger == nullptr || ledger->index() <= index_) return;
  index_ = ledger->index();
  replicas_ = ledger->replicas();
  for (const center::ManagerView& view : ledger->managers(/*removed_too=*/true)) {
    if (view.drained && !managers_[view.store].drained)
      world_.sometimes.happened("manager drained");
    managers_[view.store] = view;
    const manager::ManagerParts* parts = machine_of(view.store).manager();
    SimTime& unfit_at = unfit_at_[view.store];
    if (parts == nullptr || parts->disk.is_low()) unfit_at = world_.scheduler.now();
  }
  const std::map<ShardId, Shard> before = std::exchange(shards_, {});
  for (Shard& shard : ledger->placed_shards()) {
    if (shard.view.removed || shard.view.placeholder) continue;
    if (shard.group.copies.empty() && shard.owner)
      shard.group.copies.push_back({kOwnersCopy, shard.owner, true, true, true});
    shards_[shard.view.shard] = shard;
  }
  for (const auto& [id, shard] : shards_)
    compare(before.contains(id) ? before.at(id) : Shard(), shard);
}

void MoveCheck::compare(const Shard& before, const Shard& now) {
  const auto is_same = [](const center::Copy& a, const center::Copy& b) {
    return a.id == b.id && a.wanted == b.wanted && a.member == b.member && a.voter == b.voter;
  };
  if (before.server == now.server && before.group.closing == now.group.closing &&
      std::ranges::equal(before.group.copies, now.group.copies, is_same))
    return;
  changed_at_ = world_.scheduler.now();
  world_.trace("the ledger has " + describe(now));
  for (const center::Copy& copy : now.group.copies) {
    listed_in_.try_emplace({now.view.shard, copy.id}, machine_of(copy.store).lives());
    if (copy.store == now.owner && copy.wanted && now.group.closing && !before.group.closing &&
        !managers_.at(now.owner).draining)
      world_.sometimes.happened("shard sealed for its size");
  }
  if (!before.view.epoch) return;  // It has held nothing, and may begin anywhere.
  for (const center::Copy& copy : before.group.copies) {
    if (!copy.voter || managers_.at(copy.store).removed) continue;
    const center::Copy* stays = now.group.in(copy.store);
    if (copy.wanted && stays != nullptr && !stays->wanted) on_move_began(now, copy.store);
    if (stays == nullptr || !stays->voter) on_voter_left(before, now);
  }
}

void MoveCheck::on_move_began(const Shard& shard, StoreId from) {
  moves_++;
  replicas_at_move_[shard.view.shard] = replicas_;
  const center::ManagerView& source = managers_.at(from);
  world_.sometimes.happened(source.draining ? "copy moved for a drain"
                            : source.online ? "copy moved for balance"
                                            : "copy moved for a repair");
  for (const auto& [id, other] : shards_) {
    if (world_.plan.moves.calm && id != shard.view.shard && could_go_on(other))
      return world_.fail("M2 " + describe(shard) + " begins to move beside " + describe(other));
  }
}

bool MoveCheck::could_go_on(const Shard& shard) const {
  const auto is_fit = [this](const center::Copy& copy) {
    return world_.scheduler.now() - unfit_at_.at(copy.store) > kFitAgainWithin &&
           (copy.voter || !managers_.at(copy.store).draining);
  };
  // The source of a repair is not needed.
  const auto is_spared = [&](const center::Copy& copy) {
    return !copy.wanted && copy.store != shard.server &&
           shard.group.count(&center::Copy::voter) > 2;
  };
  return shard.group.count(&center::Copy::wanted) < shard.group.copies.size() &&
         std::ranges::all_of(
             shard.group.copies, [&](const auto& copy) { return is_fit(copy) || is_spared(copy); });
}

void MoveCheck::on_voter_left(const Shard& before, const Shard& now) {
  if (now.view.waiting > 0) world_.sometimes.happened("waiting tasks moved");
  const auto left = std::ranges::count_if(now.group.copies, [&](const center::Copy& copy) {
    return copy.voter || (copy.member && may_be_filled(now.view.shard, copy));
  });
  // The move of a single copy may end as one, although three copies have just been asked for.
  const std::size_t voters = before.group.count(&center::Copy::voter);
  const bool was_single = voters == 2 && replicas_at_move_[now.view.shard] == 1;
  if (std::cmp_less(left, was_single ? 1 : std::min(replicas_, voters)))
    world_.fail("M1 " + describe(before) + " loses a copy, and becomes " + describe(now));
}

// A new copy is doubtful until it has caught up. After a crash it may be doubtful again.
bool MoveCheck::may_be_filled(ShardId shard, const center::Copy& copy) const {
  const SimDaemon& machine = machine_of(copy.store);
  if (machine.manager() == nullptr || machine.lives() != listed_in_.at({shard, copy.id}))
    return true;
  return has_sound_copy(*machine.manager(), shard);
}

bool MoveCheck::waits_for_trust(const SimDaemon& absent) const {
  for (const auto& [id, shard] : shards_) {
    bool has_absent = false;
    bool has_doubtful = false;
    for (const center::Copy& copy : shard.group.copies) {
      if (!copy.voter) continue;
      const SimDaemon& machine = machine_of(copy.store);
      has_absent |= &machine == &absent && !absent.up();
      has_doubtful |= machine.manager() != nullptr && !has_sound_copy(*machine.manager(), id);
    }
    if (has_absent && has_doubtful) return true;
  }
  return false;
}

// ---- rest ----

std::string MoveCheck::unrest(const SimDaemon* absent) const {
  if (centers_.ledger() == nullptr) return "no center serves";
  for (const auto& [id, shard] : shards_) {
    if (const std::string why = unrest_of(shard, absent); !why.empty())
      return describe(shard) + why;
  }
  for (const auto& [store, view] : managers_) {
    if (view.removed || &machine_of(store) == absent) continue;
    if (const std::string why = unrest_of(view); !why.empty()) return view.name + why;
  }
  return "";
}

std::string MoveCheck::unrest_of(const center::ManagerView& manager) const {
  const manager::ManagerParts* parts = machine_of(manager.store).manager();
  if (parts == nullptr || !manager.online) return " is not up";
  if (manager.draining != manager.drained) return " is not drained";
  if (!parts->disk.is_low() && parts->may_append() == manager.draining)
    return manager.draining ? " takes tasks" : " takes no tasks";
  for (const auto& [id, log] : parts->logs.all()) {
    const bool is_listed =
        shards_.contains(id) && shards_.at(id).group.in(manager.store) != nullptr;
    const bool is_placeholder = manager.draining && id == manager.shards.back().shard;
    if (!is_listed && !is_placeholder) return " still stores shard " + std::to_string(id.value());
  }
  return "";
}

std::string MoveCheck::unrest_of(const Shard& shard, const SimDaemon* absent) const {
  const auto topics_of = [this](StoreId store) {
    return std::ranges::count_if(shards_, [store](const auto& entry) {
      return is_topic_shard(entry.first) && entry.second.server == store;
    });
  };
  if (shard.group.copies.size() < replicas_) return " lacks a copy";
  if (shard.group.copies.size() > replicas_) return " has too many copies";
  std::set<std::string> used;
  for (const center::Copy& copy : shard.group.copies) {
    if (!copy.wanted || !copy.voter || managers_.at(copy.store).draining ||
        &machine_of(copy.store) == absent)
      return " has to move";
    if (!shard.owner && topics_of(copy.store) + 2 <= topics_of(shard.server))
      return " has a leader with too many topics";
    used.insert(managers_.at(copy.store).zone);
  }
  std::set<std::string> zones;
  for (const auto& [store, view] : managers_) {
    if (view.online && !view.draining) zones.insert(view.zone);
  }
  return used.size() < std::min(replicas_, zones.size()) ? " is in too few zones" : "";
}

}  // namespace baton::sim
