#include "manager/service/shards/sealed_shards.h"

#include <utility>

#include "common/base/generations.h"
#include "common/base/wire/wire_ledger.h"
#include "manager/service/wire.h"

namespace baton::manager {
namespace {

constexpr Duration kSealedQueryTimeout = std::chrono::seconds(5);
constexpr Duration kSealedAskAgain = std::chrono::seconds(1);

}  // namespace

void SealedShards::registered() {
  ++channel_;
  for (const auto& [shard, log] : logs_.all()) {
    const bool grows = logs_.role(shard).state() == ShardRole::State::kGrowing;
    if (log.get() != logs_.active() && !log->is_copy() && !grows) ask(*log);
  }
}

void SealedShards::channel_closed() {
  ++channel_;
  for (const auto& [shard, sender] : senders_) sender->channel_closed();
}

std::optional<Epoch> SealedShards::epoch_of(ShardId shard) const {
  const auto found = epochs_.find(shard);
  if (found == epochs_.end()) return {};
  return found->second;
}

void SealedShards::ask(LogStore& log) {
  v1::ChannelQuery query;
  query.mutable_live()->set_shard(log.shard().value());
  query.mutable_live()->set_from(1);
  query.mutable_live()->set_to(1);
  link_.query(
      query, kSealedQueryTimeout,
      [this, &log, channel = channel_](const Status& status, const v1::ChannelAnswer& answer) {
        if (channel != channel_) return;
        if (status.ok() && answer.code() == v1::OK) {
          return on_known(log, Offset(answer.live().created_hi()), Epoch(answer.live().epoch()));
        }
        ask_again(log);
      });
}

void SealedShards::ask_again(LogStore& log) {
  context_.call_after(kSealedAskAgain, [this, &log, channel = channel_] {
    if (channel == channel_) ask(log);
  });
}

void SealedShards::introduce(LogStore& log) {
  v1::ChannelCommands commands;
  to_wire(Seal{log.shard(), log.epoch(), log.life(), log.next_offset()},
          commands.add_command()->mutable_seal());
  link_.send(commands, [this, &log, channel = channel_](const Status& status,
                                                        const v1::ChannelOutcomes& outcomes) {
    if (channel != channel_) return;
    if (!status.ok() || outcomes.outcome_size() != 1) return ask_again(log);
    const Status sealed = status_from_wire(outcomes.outcome(0).simple());
    if (sealed.ok()) return ask(log);
    context_.logger.error(
        "the ledger does not take a shard from before its restore",
        {kv("shard", log.shard()), kv("status", sealed),
         kv("hint",
            "no worker gets its tasks; keep this directory, and see docs/runbooks/restore.md")});
  });
}

void SealedShards::on_known(LogStore& log, Offset created_hi, Epoch epoch) {
  if (!epoch && predates(log.shard(), link_.generation_seen())) return introduce(log);
  if (!epoch) return;  // The ledger does not know the shard.
  epochs_[log.shard()] = epoch;
  if (created_hi >= log.next_offset()) return;
  context_.logger.warn(
      "reporting the rest of a sealed shard",
      {kv("shard", log.shard()), kv("from", created_hi), kv("to", log.next_offset())});
  open_sender(log, epoch).registered(created_hi);
}

CreatedSender& SealedShards::open_sender(LogStore& log, Epoch epoch) {
  std::unique_ptr<CreatedSender>& sender = senders_[log.shard()];
  if (sender == nullptr) {
    CreatedSender::Events events;
    events.on_reported = [](ShardId, Offset, const std::vector<LedgerVerdict>&) {};
    // A copy of this directory may have sealed the shard at a lower offset. The ledger then takes
    // only the tasks below that offset.
    events.on_stuck = [this, &log] {
      if (senders_.at(log.shard())->retry_one_by_one()) return;
      give_up(log, Status(ErrorCode::kConflict, "the center refuses these tasks"));
    };
    events.on_failed = [this, &log](const Status& status) { give_up(log, status); };
    sender = std::make_unique<CreatedSender>(context_, link_, std::move(events));
  }
  // Start afresh, because what an earlier channel learned may have been lost in a restore.
  sender->open(log, epoch, predates(log.shard(), link_.generation_seen()));
  return *sender;
}

// Stops reporting this shard until the next registration. The active shard is not affected.
void SealedShards::give_up(LogStore& log, const Status& why) {
  CreatedSender& sender = *senders_.at(log.shard());
  context_.logger.error(
      "confirmed tasks of a sealed shard are not reported",
      {kv("shard", log.shard()), kv("from", sender.reporter()->created_hi()),
       kv("to", log.next_offset()), kv("status", why),
       kv("hint",
          "no worker gets these tasks; keep this directory, and see docs/runbooks/restore.md")});
  sender.channel_closed();
}

}  // namespace baton::manager
