#include "tests/sim/copies/sim_shard_operator.h"

#include <algorithm>
#include <utility>

#include "tests/support/draw.h"

namespace baton::sim {
namespace {

constexpr Duration kShardAskLimit = std::chrono::seconds(4);
constexpr int kStuckTurnsMax = 60;

}  // namespace

SimShardOperator::SimShardOperator(SimWorld& world, SimManagers& machines,
                                   std::vector<std::string> managers)
    : SimClient(world, "shard-operator", std::move(managers)),
      machines_(machines),
      grown_(!world.plan.copies.grow_after) {}

void SimShardOperator::look_later() {
  loop().call_after(below(random_, 1s), [this] { look(); });
}

void SimShardOperator::look() {
  if (!grown_) return grow();
  if (leaving_ != nullptr) return remove();
  if (!world_.healed && random_.below(100) < world_.plan.copies.lost_disks &&
      machines_.may_damage())
    return lose_disk();
  client().admin().list_shards(kShardAskLimit, [this](const Result<client::Shards>& listed) {
    last_seen_ = listed.ok() ? "" : listed.status().to_string();
    if (listed.ok()) judge(listed.value());
    if (!finished_) look_later();
  });
}

void SimShardOperator::grow() {
  client().admin().set_replicas(kCopiesOfShard, kShardAskLimit,
                                [this](const Result<client::CenterInfo>& center) {
                                  last_seen_ = "asking for copies: " + center.status().to_string();
                                  grown_ = center.ok();
                                  if (grown_)
                                    world_.trace("the operator has asked for three copies");
                                  if (grown_ && !world_.healed && world_.items_produced > 0)
                                    world_.sometimes.happened("copies grown under load");
                                  look_later();
                                });
}

// The operator's own connection may be to that machine, so this leaves its loop.
void SimShardOperator::lose_disk() {
  world_.scheduler.after(Duration(0), [this] {
    if (world_.healed || !machines_.may_damage()) return;
    leaving_ = machines_.all()[random_.below(machines_.all().size())];
    lost_a_disk_ = true;
    machines_.lose_disk(*leaving_);
  });
  loop().call_after(1ms + below(random_, 3s), [this] { look(); });
}

void SimShardOperator::remove() {
  world_.trace("the operator removes " + leaving_->host());
  const std::string name = manager_address(leaving_->host()).to_string();
  client().admin().remove_manager(name, kShardAskLimit, [this](const Status& status) {
    last_seen_ = "removing " + leaving_->host() + ": " + status.to_string();
    if (status.code() == ErrorCode::kConflict) note_stuck();
    if (status.ok() || status.code() == ErrorCode::kNotFound) {
      world_.trace(leaving_->host() + " is removed");
      world_.sometimes.happened("manager replaced");
      world_.scheduler.after(below(random_, 3s), [empty = std::exchange(leaving_, nullptr)] {
        empty->keep_down(false);
        empty->start();
      });
    }
    look_later();
  });
}

void SimShardOperator::judge(const client::Shards& shards) {
  using enum client::ShardState;
  for (const client::ShardInfo& shard : shards) {
    last_seen_ += "shard " + std::to_string(shard.shard.value()) + " ";
    last_seen_.append(to_string(shard.state)).append(":");
    for (const client::CopyInfo& copy : shard.copies) {
      last_seen_.append(" ").append(copy.manager).append(" ").append(to_string(copy.role));
      last_seen_.append(" ").append(to_string(copy.state));
    }
    last_seen_ += "; ";
    if (shard.sealed) highest_sealed_ = std::max(highest_sealed_, shard.shard);
  }
  if (highest_sealed_ &&
      std::ranges::count(shards, highest_sealed_, &client::ShardInfo::shard) == 0) {
    world_.sometimes.happened("shard retired");
    highest_sealed_ = {};
  }
  if (std::ranges::count(shards, kUnavailable, &client::ShardInfo::state) > 0) {
    note_stuck();
  } else if (world_.healed && !machines_.has_doubts()) {
    lost_a_disk_ = false;
  }
  finished_ =
      world_.healed && machines_.all_well() && std::ranges::all_of(shards, [](const auto& shard) {
        return shard.state == kOk && shard.moving_from.empty();
      });
}

// A power cut has made a copy doubtful, and the lost one cannot tell where its log ended.
void SimShardOperator::note_stuck() {
  if (world_.healed && lost_a_disk_ && ++stuck_ == kStuckTurnsMax)
    world_.scheduler.after(Duration(0), [this] { machines_.trust_tails(); });
}

}  // namespace baton::sim
