#include "center/service/shards/removal_loss.h"

#include <algorithm>
#include <cstdint>
#include <utility>
#include <vector>

#include "common/base/generations.h"

namespace baton::center {
namespace {

enum class Survival : std::uint8_t { kSafe, kUnsure, kLost };

Survival survival_without(const PlacedShard& shard, const Holders& holders, StoreId leaving) {
  const std::vector<Copy>& copies = shard.group.copies;
  const Copy* own = shard.group.in(leaving);
  if (copies.empty() ? shard.owner != leaving : own == nullptr || !own->member)
    return Survival::kSafe;
  Survival survival = Survival::kLost;
  for (const Copy& copy : copies) {
    const auto holder = holders.find(copy.store);
    const bool is_known = holder != holders.end();
    if (!copy.member || copy.store == leaving || (is_known && holder->second.removed)) continue;
    if (is_known && holder->second.online && copy.voter) return Survival::kSafe;
    survival = Survival::kUnsure;
  }
  return survival;
}

std::uint64_t count_payloads(const Ledger& ledger, ShardId shard, Offset from, Offset to) {
  std::uint64_t count = 0;
  for (const LiveOffsets::Run& run : ledger.live(shard, from, to).runs) count += run.count;
  return count;
}

}  // namespace

Result<v1::RemovalLoss> loss_by_removal(const Ledger& ledger, const Holders& holders,
                                        const std::map<ShardId, std::string>& topics,
                                        const std::string& name) {
  const std::vector<ManagerView> managers = ledger.managers();
  const auto manager = std::ranges::find(managers, name, &ManagerView::name);
  if (manager == managers.end()) return Status(ErrorCode::kNotFound, "no manager '" + name + "'");
  if (manager->online && !manager->drained) {
    return Status(ErrorCode::kConflict, "manager '" + name + "' is online",
                  ErrorCause::kManagerOnline);
  }
  v1::RemovalLoss loss;
  for (const PlacedShard& shard : ledger.placed_shards()) {
    const ShardId id = shard.view.shard;
    // It has taken nothing, unless the ledger was restored from before it began to.
    const bool is_unused = shard.group.awaits_copies && !predates(id, ledger.generation());
    if (shard.view.removed || shard.view.placeholder || (is_unused && !is_topic_shard(id)))
      continue;
    const Survival survival = survival_without(shard, holders, manager->store);
    if (survival == Survival::kUnsure) loss.add_unsure_shard(id.value());
    if (survival != Survival::kLost) continue;
    if (const auto topic = topics.find(id); topic != topics.end()) {
      loss.add_topic(topic->second);
    } else if (!is_topic_shard(id)) {
      loss.add_shard(id.value());
    }
  }
  return loss;
}

LossCount::LossCount(const Ledger& ledger, v1::RemovalLoss loss) : loss_(std::move(loss)) {
  for (const std::uint32_t shard : loss_.shard()) lost_.insert(ShardId(shard));
  if (lost_.empty()) return;
  for (const ShardId shard : ledger.shards())
    lost_.contains(shard) ? left_.push_front(shard) : left_.push_back(shard);
}

void LossCount::step(const Ledger& ledger) {
  if (left_.empty()) return;
  const ShardId shard = left_.front();
  std::vector<TaskId> rows;
  const Offset end = ledger.find_rows(shard, next_, rows);
  if (lost_.contains(shard)) {
    const Offset to = end ? end : ledger.created_hi(shard);
    loss_.set_unfinished(loss_.unfinished() + count_payloads(ledger, shard, next_, to));
  }
  for (const TaskId task : rows) count_row(ledger, task);
  next_ = end ? end : Offset(1);
  if (!end) left_.pop_front();
  loss_.set_incomplete(!left_.empty());
}

void LossCount::count_row(const Ledger& ledger, TaskId task) {
  const TaskView view = ledger.find(task).value();
  if (view.result && lost_.contains(view.result.shard)) loss_.set_results(loss_.results() + 1);
  const auto is_lost = [this](const Piece& piece) { return lost_.contains(piece.place.shard); };
  if (std::ranges::any_of(ledger.checkpoint_pieces(task), is_lost))
    loss_.set_checkpoints(loss_.checkpoints() + 1);
  if (!lost_.contains(task.shard())) return;
  // step() has counted every payload as that of an unfinished task.
  if (view.state == TaskState::kDead) {
    loss_.set_dead(loss_.dead() + 1);
    loss_.set_unfinished(loss_.unfinished() - 1);
  } else if (view.state == TaskState::kDone || view.state == TaskState::kCancelled) {
    const std::uint64_t kept =
        count_payloads(ledger, task.shard(), task.offset(), task.offset().next());
    loss_.set_finished(loss_.finished() + kept);
    loss_.set_unfinished(loss_.unfinished() - kept);
  }
}

}  // namespace baton::center
