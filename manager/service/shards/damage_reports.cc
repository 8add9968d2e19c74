#include "manager/service/shards/damage_reports.h"

#include <utility>

#include "common/base/generations.h"
#include "common/base/limits.h"
#include "manager/service/wire.h"

namespace baton::manager {
namespace {

constexpr Duration kSendAgain = std::chrono::seconds(1);

}  // namespace

void DamageReports::tick() {
  gather();
  if (sending_ || !link_.is_open() || context_.loop.now() < not_before_) return;
  // A copy that has moved away may come back whole.
  std::erase_if(unanswered_,
                [this](const auto& one) { return logs_.stored(one.first) == nullptr; });
  for (const auto& [shard, offsets] : unanswered_) {
    if (const std::optional<Epoch> epoch = epoch_of(shard)) return send(shard, *epoch);
  }
}

void DamageReports::gather() {
  for (const auto& [shard, log] : logs_.all()) {
    for (const Offset offset : log->take_damaged()) {
      if (is_topic_shard(shard)) {
        context_.logger.error(
            "event damaged",
            {kv("shard", shard), kv("offset", offset),
             kv("hint", "check the disk; see docs/runbooks/subscription-behind.md")});
        continue;
      }
      context_.logger.error("record damaged",
                            {kv("task", TaskId(shard, offset)),
                             kv("hint", "check the disk; see docs/runbooks/tasks-quarantined.md")});
      unanswered_[shard].insert(offset);
    }
  }
}

std::optional<Epoch> DamageReports::epoch_of(ShardId shard) {
  const PayloadLog* log = logs_.stored(shard);
  if (log == nullptr) return {};
  const ShardRole& role = logs_.role(shard);
  if (!role.is_replicated()) return log == logs_.active() ? log->epoch() : sealed_.epoch_of(shard);
  return role.is_accepted() ? std::optional(Epoch(role.term().value())) : std::nullopt;
}

void DamageReports::send(ShardId shard, Epoch epoch) {
  const std::set<Offset>& offsets = unanswered_.at(shard);
  v1::ChannelCommands commands;
  v1::Quarantine& quarantine = *commands.add_command()->mutable_quarantine();
  quarantine.set_shard(shard.value());
  quarantine.set_epoch(epoch.value());
  std::vector<Offset> sent;
  for (const Offset offset : offsets) {
    if (sent.size() >= kBatchItemsMax) break;
    quarantine.add_offset(offset.value());
    sent.push_back(offset);
  }
  sending_ = true;
  link_.send(commands, [this, shard, sent = std::move(sent)](const Status& status,
                                                             const v1::ChannelOutcomes& outcomes) {
    on_outcome(shard, sent, status, outcomes);
  });
}

void DamageReports::on_outcome(ShardId shard, const std::vector<Offset>& sent, const Status& status,
                               const v1::ChannelOutcomes& outcomes) {
  sending_ = false;
  if (!status.ok() || outcomes.outcome_size() != 1 ||
      outcomes.outcome(0).simple().code() != v1::OK) {
    not_before_ = context_.loop.now() + kSendAgain;
    return;
  }
  std::set<Offset>& offsets = unanswered_.at(shard);
  for (const Offset offset : sent) offsets.erase(offset);
  if (offsets.empty()) unanswered_.erase(shard);
}

}  // namespace baton::manager
