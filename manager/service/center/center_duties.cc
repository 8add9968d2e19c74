#include "manager/service/center/center_duties.h"

#include <algorithm>

#include "common/base/limits.h"
#include "common/base/wire/wire_uuid.h"

namespace baton::manager {
namespace {

constexpr Duration kMembersTimeout = std::chrono::seconds(2);

}  // namespace

void CenterDuties::registered() {
  refresh_members();
  beat(std::exchange(asked_early_, 0));
}

// After a reconnect, the probe may arrive just before the outcome of the registration. The first
// beat then answers it.
void CenterDuties::on_asked(std::uint64_t number) {
  if (hooks_.registered()) return beat(number);
  asked_early_ = std::max(asked_early_, number);
}

void CenterDuties::beat(std::uint64_t asked) {
  LogStore* log = logs_.active();
  v1::ChannelBeat& beat = beat_;
  beat.Clear();
  beat.set_incarnation(link_.incarnation().value());
  beat.set_shard(log->shard().value());
  beat.set_wall_ms(context_.loop.wall_now().ms);
  if (context_.boot) to_wire(context_.boot, beat.mutable_boot());
  beat.set_durable_end(log->durable_end().value());
  beat.set_sessions(hooks_.sessions());
  beat.set_asked(asked);
  hooks_.fill_beat(beat);
  link_.send_beat(beat);
}

void CenterDuties::refresh_members() {
  if (asking_members_ || !link_.is_open()) return;
  asking_members_ = true;
  v1::ChannelQuery query;
  query.mutable_members();
  link_.query(query, kMembersTimeout,
              [this](const Status& status, const v1::ChannelAnswer& answer) {
                asking_members_ = false;
                if (!status.ok() || answer.code() != v1::OK) return;
                link_.note_centers(answer.members().center());
                take_members(answer.members());
              });
}

void CenterDuties::take_members(const v1::MembersAnswer& members) {
  members_.update(members, logs_.identity().name, context_.loop.now());
  logs_.set_served(members_.served_by(logs_.identity().name));
  hooks_.on_members();
}

void CenterDuties::report_durable_ends(const std::map<ShardId, Offset>& ends) {
  v1::ChannelCommands commands;
  for (const auto& [shard, end] : ends) {
    if (logs_.stored(shard) != nullptr ||
        commands.command_size() >= static_cast<int>(kBatchItemsMax))
      continue;
    v1::Report& report = *commands.add_command()->mutable_report();
    report.set_shard(shard.value());
    report.set_durable_end(end.value());
  }
  if (commands.command_size() > 0)
    link_.send(commands, [](const Status&, const v1::ChannelOutcomes&) {});
}

void CenterDuties::report_resolved(const v1::ProducerResolved& resolved) {
  if (!hooks_.registered()) return;
  v1::ChannelCommands commands;
  v1::ProducerDone& done = *commands.add_command()->mutable_producer_done();
  *done.mutable_producer() = resolved.producer();
  done.set_resolved_below(resolved.resolved_below());
  link_.send(commands, [](const Status&, const v1::ChannelOutcomes&) {});
}

}  // namespace baton::manager
