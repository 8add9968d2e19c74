#include "manager/service/copies/task_policy.h"

#include <algorithm>

namespace baton::manager {

constexpr Duration kReportAgain = std::chrono::seconds(5);

CreatedSender::Events TaskPolicy::sender_events(ShardId shard) {
  // The answer to another `lead` says where the ledger expects the reports to go on.
  const auto start_over = [this](Duration pause) {
    sender_.channel_closed();
    shared_.context.call_after(pause, [this] {
      if (lead_ != nullptr) lead_->forget_acceptance();
    });
  };
  CreatedSender::Events hooks;
  hooks.on_reported = [](ShardId, Offset, const std::vector<LedgerVerdict>&) {};
  hooks.on_stuck = [start_over] { start_over(kPingInterval); };
  hooks.on_failed = [this, shard, start_over](const Status& why) {
    start_over(kReportAgain);
    shared_.context.logger.error(
        "confirmed tasks of a shard are not reported",
        {kv("shard", shard), kv("status", why),
         kv("hint",
            "no worker gets these tasks yet; if this repeats and `baton manager "
            "can-stop` agrees, stop this manager and run `baton fsck`")});
  };
  return hooks;
}

bool TaskPolicy::on_verdict(ErrorCode verdict, Offset created_hi) {
  if (verdict == ErrorCode::kOk) created_hi_ = created_hi;
  return false;
}

void TaskPolicy::while_accepted(const v1::ShardPlace& place) {
  // The `lead` of a closing shard seals it. Reports must stop at the sealed end, so they wait until
  // the center has pushed that.
  const bool awaits_seal = (place.closing() && !place.sealed()) || place.recovers_from() != 0;
  if (reporting_ || awaits_seal) return;
  reporting_ = true;
  if (lead_->role().owns()) return shared_.own_shard.report_from(created_hi_);
  PayloadLog& log = lead_->copy().log();
  const Offset end =
      place.sealed() ? std::min(log.next_offset(), Offset(place.end())) : log.next_offset();
  sender_.keep(log, Epoch(lead_->role().term().value()), end,
               predates(log.shard(), shared_.link.generation_seen()));
  sender_.registered(created_hi_);
}

void TaskPolicy::on_acceptance_lost() {
  reporting_ = false;
  sender_.channel_closed();
}

}  // namespace baton::manager
