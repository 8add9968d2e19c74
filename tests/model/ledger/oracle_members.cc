// The oracle's managers and shards.
#include <algorithm>
#include <tuple>

#include "common/base/limits.h"
#include "tests/model/ledger/oracle.h"

namespace baton::center::model {

EnrollOutcome Oracle::enroll(const Enroll& c) {
  const auto fail = [](ErrorCode code) { return EnrollOutcome{{code, ""}, {}, {}, {}, {}}; };
  if (!validate_manager_name(c.name).ok() || !c.store) return fail(ErrorCode::kInvalidArgument);
  const auto of_name = managers.find(c.name);
  if (of_name != managers.end() && of_name->second.store != c.store)
    return fail(ErrorCode::kConflict);
  for (const auto& [name, manager] : managers) {
    if (manager.store != c.store) continue;
    if (manager.removed) return fail(ErrorCode::kDenied);
    if (name != c.name) return fail(ErrorCode::kConflict);
  }
  OracleManager& manager = managers[c.name];
  manager.store = c.store;
  const bool is_new = manager.shards.empty();
  const bool replaces = !is_new && c.sealed == manager.shards.back() &&
                        (shards[c.sealed].sealed || shards[c.sealed].closing);
  if (is_new) manager.address = c.address;
  if (is_new || replaces || shards[manager.shards.back()].removed) {
    const ShardId id(std::max(last_shard() + 1, first_shard()));
    shards[id].manager = c.name;
    shards[id].store = c.store;
    shards[id].awaits_copies = replicas > 1 || manager.draining;
    manager.shards.push_back(id);
  }
  const OracleShard& shard = shards[manager.shards.back()];
  return {{},          cluster_,           manager.shards.back(), Offset(shard.created_hi),
          shard.epoch, shard.voters() > 1, shard.awaits_copies};
}

RegisterResult Oracle::judge(const OracleShard& shard, const Register& c) const {
  if (shard.sealed || shard.closing) return RegisterResult::kSealed;
  if (c.keeps_copies)
    return shard.online && c.life != shard.life ? RegisterResult::kInUse
                                                : RegisterResult::kRegistered;
  if (shard.voters() > 1) return RegisterResult::kInUse;
  if (c.epoch == shard.epoch && c.life == shard.life) return RegisterResult::kRegistered;
  if (shard.online) return RegisterResult::kInUse;
  if (c.epoch <= shard.epoch) return RegisterResult::kBehind;
  if (c.next_offset.value() < shard.created_hi) return RegisterResult::kRolledBack;
  if (c.next_offset.value() < shard.durable_end) return RegisterResult::kRolledBack;
  if (c.written_epoch) {
    if (shard.epoch > c.written_epoch && shard.registered_next < shard.created_hi)
      return RegisterResult::kRolledBack;
    for (const auto& [from, epoch] : shard.last_life_from) {
      if (epoch > c.written_epoch && from.value() < shard.created_hi)
        return RegisterResult::kRolledBack;
    }
  }
  if (c.created_hi_seen.value() != shard.created_hi) return RegisterResult::kExpected;
  if (shard.created_hi > 1 && shard.crc != 0 && c.crc_below != shard.crc)
    return RegisterResult::kRolledBack;
  return RegisterResult::kRegistered;
}

RegisterOutcome Oracle::register_shard(const Register& c) {
  const auto found = shards.find(c.shard);
  if (found == shards.end() || found->second.removed || found->second.store != c.store) return {};
  if (!c.epoch || !c.life || c.next_offset.value() > kOffsetMax + 1) return {};
  OracleShard& shard = found->second;
  const bool is_old = !shard.sealed && c.shard.value() < first_shard();
  shard.closing |= is_old && c.keeps_copies;
  if (is_old && c.keeps_copies && since(Rules::k7)) shard.become_group();
  const bool must_seal = is_old && !c.keeps_copies;
  if (must_seal && !shard.epoch) std::tie(shard.epoch, shard.life) = std::tie(c.epoch, c.life);
  const RegisterResult result = must_seal ? RegisterResult::kBehind : judge(shard, c);
  OracleManager& manager = managers[shard.manager];
  if (result == RegisterResult::kRegistered) {
    const bool same = c.life == shard.life && (c.keeps_copies || c.epoch == shard.epoch);
    if (!same) {
      void_credit(shard.manager, true);
      manager.incarnation = Incarnation(++incarnations_);
      shard.life = c.life;
      std::erase_if(bars_, [&](const auto& bar) {
        return bar.first.first == shard.manager || bar.first.second == c.shard;
      });
      for (auto& [name, queue] : of_queue) queue.lent.erase(shard.manager);
    }
    if (!same && !c.keeps_copies) {
      if (since(Rules::k6)) {
        std::map<Offset, Epoch>& lives = shard.last_life_from;
        if (shard.epoch) lives[Offset(shard.registered_next)] = shard.epoch;
        if (!c.written_epoch) lives.erase(lives.lower_bound(Offset(shard.created_hi)), lives.end());
        if (c.written_epoch)
          std::erase_if(lives, [&](const auto& life) { return life.second > c.written_epoch; });
        lives[c.next_offset] = c.epoch;
        if (lives.size() > 32) lives.erase(lives.begin());
      }
      shard.epoch = c.epoch;
      shard.durable_end = std::max(shard.durable_end, c.next_offset.value());
      shard.registered_at = index_;
      shard.registered_next = c.next_offset.value();
      if (std::exchange(shard.led_by, {})) shard.copies.clear();
      caught_up(shard);
    }
    if (!shard.online) {
      for (const ShardId earlier : manager.shards) shards[earlier].online = false;
      shard.online = true;
      offer_shards(shard.manager);
    }
  }
  const bool registered = result == RegisterResult::kRegistered;
  const bool outdated = result == RegisterResult::kBehind || result == RegisterResult::kRolledBack;
  std::vector<LifeStart> starts;
  std::map<Offset, Epoch> lives = shard.last_life_from;
  if (shard.epoch) lives[Offset(shard.registered_next)] = shard.epoch;
  for (const auto& [from, epoch] : lives) {
    if (outdated && from.value() < shard.created_hi) starts.push_back({epoch, from});
  }
  return {result,
          Offset(shard.created_hi),
          registered ? manager.incarnation : Incarnation(),
          shard.epoch,
          shard.life,
          starts};
}

void Oracle::offer_shards(const std::string& manager) {
  for (const auto& [id, shard] : shards) {
    if (shard.server() == manager && available(shard)) offer_shard(id);
  }
}

// Offers the shard's tasks, starting with those that a line waits for specifically.
void Oracle::offer_shard(ShardId shard) {
  std::set<QueueId> found;
  for (const TaskId id : alive_) {
    if (id.shard() != shard || tasks[id].state != TaskState::kReady) continue;
    wanted_.push_back(id);
    found.insert(intern(tasks[id].queue));
  }
  for (const QueueId queue : found) offered_.push_back(queues[queue.value() - 1]);
}

void Oracle::void_credit(const std::string& manager, bool end_lines) {
  for (auto& [id, session] : sessions) {
    if (session.manager != manager) continue;
    session.credit = session.grants;
    update_waiting(id);
    if (end_lines) session.lines.clear();
    if (end_lines) session.connected = false;
  }
}

bool Oracle::available(const OracleShard& shard) const {
  if (has(Mistake::kOfflineGrants)) return !shard.removed;
  if (shard.removed) return false;
  if (shard.led_by)
    return is_online(shard.leader) && managers.at(shard.leader).incarnation == shard.led_by;
  return shard.sealed ? is_online(shard.manager) : shard.online;
}

Status Oracle::shard_offline(const ShardOffline& c) {
  const auto found = shards.find(c.shard);
  if (found == shards.end()) return not_found();
  OracleShard& shard = found->second;
  if ((shard.epoch != c.epoch && !shard.led_by) || shard.life != c.life) return conflict();
  if (!shard.online) return {};
  shard.online = false;
  void_credit(shard.manager, false);
  return {};
}

void Oracle::restore(Generation next) {
  generation = next.value();
  for (auto& [id, shard] : shards) shard.online = false;
  for (const auto& [name, manager] : managers) void_credit(name, true);
  std::map<std::pair<std::int64_t, Token>, TaskId> claims;
  for (const TaskId id : claimed_) claims[{tasks[id].deadline, tasks[id].token}] = id;
  for (const auto& [end, id] : claims) {
    OracleTask& task = tasks[id];
    ++task.taken_away;
    if (queue_of(task).settings.on_uncertain == OnUncertain::kHold && !is_gone(id)) {
      task.reason.reset();
      move(id, TaskState::kHeld, Cause::kRestored, task.token, task.session);
    } else {
      come_back(id, Cause::kRestored, task.token, task.session);
    }
  }
}

Status Oracle::seal(const std::string& from, const Seal& c) {
  if (!from.empty() && c.shard && c.shard.value() < first_shard() && !shards.contains(c.shard)) {
    OracleManager& manager = managers[from];
    shards[c.shard].manager = from;
    shards[c.shard].store = manager.store;
    std::tie(shards[c.shard].epoch, shards[c.shard].life) = std::tie(c.epoch, c.life);
    manager.shards.push_back(c.shard);
    std::ranges::sort(manager.shards);
  }
  const auto found = shards.find(c.shard);
  if (found == shards.end() || found->second.removed) return not_found();
  OracleShard& shard = found->second;
  if (shard.epoch != c.epoch || shard.life != c.life) return conflict();
  if (shard.sealed) return {};
  if (shard.online || shard.voters() > 1) return conflict();
  shard.copies.clear();
  shard.led_by = {};
  if (c.others_from && c.others_from < c.next_offset)
    shard.of_others = {c.others_from.value(), shard.created_hi};
  seal_at(c.shard, c.next_offset.value());
  if (available(shard)) offer_shard(c.shard);
  return {};
}

void Oracle::seal_at(ShardId id, std::uint64_t end) {
  OracleShard& shard = shards[id];
  shard.sealed = true;
  shard.missing_from = std::max<std::uint64_t>(1, end);
  for (const TaskId task : std::set<TaskId>(alive_)) {
    if (task.shard() == id && is_missing(task)) quarantine(task, Cause::kSealed);
  }
  tell_lost(id, std::max(shard.created_hi, shard.missing_from));
  sweep();
}

void Oracle::drop(ShardId id) {
  shards[id].removed = true;
  shards[id].copies.clear();
  shards[id].led_by = {};
  for (const TaskId task : std::set<TaskId>(alive_)) {
    if (task.shard() == id) quarantine(task, Cause::kRemoved);
  }
  tell_lost(id, shards[id].created_hi);
}

Status Oracle::remove(const Remove& c) {
  const auto found = managers.find(c.name);
  if (found == managers.end() || found->second.removed) return not_found();
  if (is_online(c.name) && !is_drained(found->second)) return conflict();
  for (const ShardId id : found->second.shards) shards[id].online = false;
  void_credit(c.name, true);
  OracleManager manager = found->second;
  managers.erase(found);
  manager.removed = true;
  const std::string gone = "removed:" + c.name + ":" + std::to_string(index_);
  managers[gone] = manager;
  for (auto& [id, session] : sessions) {
    if (session.manager == c.name) session.manager = gone;
  }
  const auto is_kept = [this](const Copy& copy) {
    const std::string keeper = manager_with(copy.store);
    return copy.member && (keeper.empty() || !managers[keeper].removed);
  };
  std::vector<ShardId> lost;
  for (auto& [id, shard] : shards) {
    if (shard.manager == c.name) shard.manager = gone;
    if (shard.leader == c.name) shard.leader = gone;
    for (Copy& copy : shard.copies) copy.wanted &= copy.store != manager.store;
    shard.forget_strangers();
    const bool was_last_copy = since(Rules::k7) && !shard.is_in(shard.store) &&
                               std::ranges::none_of(shard.copies, is_kept);
    if (shard.removed || (!managers[shard.manager].removed && !was_last_copy)) continue;
    if (std::exchange(shard.online, false)) void_credit(shard.manager, false);
    shard.removed = std::ranges::none_of(shard.copies, is_kept) ||
                    (shard.awaits_copies && id.value() >= first_shard());
    shard.closing |= !shard.removed && !shard.sealed;
    if (shard.removed) lost.push_back(id);
  }
  for (const ShardId id : lost) drop(id);
  for (auto& [name, queue] : of_queue) queue.lent.erase(c.name);
  std::erase_if(bars_, [&](const auto& bar) { return bar.first.first == c.name; });
  sweep();
  return {};
}

Status Oracle::report(const Report& c) {
  const auto found = shards.find(c.shard);
  if (found == shards.end()) return not_found();
  if (c.durable_end.value() > kOffsetMax) return {ErrorCode::kInvalidArgument, ""};
  found->second.durable_end = std::max(found->second.durable_end, c.durable_end.value());
  return {};
}

Status Oracle::quarantine(const std::string& from, const Quarantine& c) {
  const auto found = shards.find(c.shard);
  if (found == shards.end() || found->second.server() != from) return not_found();
  if (found->second.epoch != c.epoch) return conflict();
  for (const Offset offset : c.offsets) {
    const TaskId id(c.shard, offset);
    if (tasks.contains(id)) quarantine(id, Cause::kDamaged);
  }
  return {};
}

// Handles a lost payload. A claimed task may still be acked, and an acked parent needs no payload.
void Oracle::quarantine(TaskId id, Cause cause) {
  OracleTask& task = tasks[id];
  if (task.state == TaskState::kClaimed) task.damaged = true;
  if ((task.waits() || task.state == TaskState::kHeld) && !task.acked)
    end(id, TaskState::kQuarantined, cause);
}

bool Oracle::is_missing(TaskId id) const {
  const OracleShard& shard = shards.at(id.shard());
  const std::uint64_t offset = id.offset().value();
  const auto [from, to] = shard.of_others;
  return shard.sealed && (offset >= shard.missing_from || (from <= offset && offset < to));
}

void Oracle::caught_up(OracleShard& shard) {
  if (shard.caught_up_at == shard.registered_at || shard.created_hi < shard.registered_next) return;
  shard.caught_up_at = shard.registered_at;
  sweep();
}

bool Oracle::all_reported(const OracleShard& shard) {
  return shard.sealed && shard.created_hi >= shard.missing_from;
}

void Oracle::sweep() {
  const auto gone = [this](const OracleNumber& number, ShardId id) {
    const auto found = shards.find(id);
    if (found == shards.end()) return true;
    const OracleShard& shard = found->second;
    return shard.removed || all_reported(shard) || shard.caught_up_at > number.resolved_at;
  };
  for (auto& [id, producer] : producers) {
    std::erase_if(producer.numbers, [&](const auto& entry) {
      const OracleNumber& number = entry.second;
      if (!number.moved || number.resolved_at == 0) return false;
      for (const auto& [s, shard] : shards) {
        if (number.anywhere && s.value() <= number.shards_then && !gone(number, s)) return false;
      }
      return number.anywhere || std::all_of(number.maybe_at.begin(), number.maybe_at.end(),
                                            [&](ShardId s) { return gone(number, s); });
    });
  }
  // Forget idle producers.
  std::erase_if(producers,
                [](const auto& p) { return !p.second.active && p.second.numbers.empty(); });
}

}  // namespace baton::center::model
