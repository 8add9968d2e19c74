// TaskPolicy: a replicated shard of tasks. It begins at its owner, its leader reports each task to the
// ledger, and it is retired once it is sealed and empty (docs/internals/copies.md).
#pragma once

#include "manager/service/center/created_sender.h"
#include "manager/service/copies/shard_lead.h"

namespace baton::manager {

class TaskPolicy final : public ShardPolicy {
 public:
  TaskPolicy(const LeadContext& shared, ShardId shard)
      : shared_(shared), sender_(shared.context, shared.link, sender_events(shard)) {}

  // An owner that alone votes and lacks the shard has lost it, and has nobody to fetch it from. But a restored
  // ledger may list a shard that has moved and ended since, and `shard recover` needs an empty copy of that.
  [[nodiscard]] Start how_to_start(const v1::ShardPlace& place,
                                   const v1::PlacedCopy& own) const override {
    const bool may_have_moved = place.closing() && !place.settled();
    return own.id() == kOwnersCopy && !may_have_moved ? Start::kWait : Start::kJoinGroup;
  }
  void on_opened(ShardLead& lead) override { lead_ = &lead; }
  void on_closed() override { lead_ = nullptr; }
  bool on_verdict(ErrorCode verdict, Offset created_hi) override;
  void while_accepted(const v1::ShardPlace& place) override;
  void on_acceptance_lost() override;
  [[nodiscard]] bool is_retiring(const v1::ShardPlace& place) const override {
    return place.sealed();
  }

 private:
  CreatedSender::Events sender_events(ShardId shard);

  const LeadContext& shared_;
  CreatedSender sender_;  // A keeper reports through this one, an owner through the manager's.
  ShardLead* lead_ = nullptr;
  Offset created_hi_;  // The ledger knew the tasks below this offset when it accepted the lead.
  bool reporting_ = false;
};

}  // namespace baton::manager
