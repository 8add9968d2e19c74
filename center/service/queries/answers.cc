#include "center/service/queries/answers.h"

#include <map>

#include "center/core/ledger.h"
#include "center/storage/outcome_codec.h"
#include "center/storage/wire_values.h"
#include "common/base/generations.h"
#include "common/base/wire/wire_lists.h"
#include "common/base/wire/wire_options.h"

namespace baton::center {

std::string manager_of(TaskId task, const std::vector<ManagerView>& managers) {
  for (const ManagerView& manager : managers) {
    for (const ShardView& shard : manager.shards) {
      if (shard.shard == task.shard())
        return shard.moved_to.empty() ? manager.name : shard.moved_to;
    }
  }
  return {};
}

void encode_view(TaskView view, const std::string& manager, v1::TaskInfo* wire) {
  view.manager = manager;
  view.has_result = static_cast<bool>(view.result);
  view.result_bytes = view.result.bytes;
  baton::to_wire(view, wire);
}

void encode_view(QueueView view, Millis later, v1::QueueInfo* wire) {
  view.oldest_ready = view.oldest_ready_after(later);
  baton::to_wire(view, wire);
}

void encode_view(const QueueDetailView& view, Millis later, v1::QueueDetail* wire) {
  encode_view(view.queue, later, wire->mutable_info());
  to_wire(change_to(view.settings), wire->mutable_settings());
  wire->set_keys(view.keys);
  wire->set_order_keys(view.order_keys);
  wire->set_fair_keys(view.fair_keys);
  wire->set_finished_kept(view.finished_kept);
  wire->set_finished_kept_bytes(view.finished_kept_bytes);
  wire->set_ready_bytes(view.ready_bytes);
}

void encode_view(const ManagerView& view, const ManagerLiveness::Beat* beat,
                 v1::ManagerInfo* wire) {
  wire->set_name(view.name);
  wire->set_address(view.address);
  wire->set_up(view.online);
  wire->set_since_wall_ms(view.since.ms);
  wire->set_sessions(view.sessions);
  to_wire(view.store, wire->mutable_store());
  wire->set_incarnation(view.incarnation.value());
  wire->set_zone(view.zone);
  if (view.draining) wire->set_drain(view.drained ? v1::DRAIN_DRAINED : v1::DRAIN_DRAINING);
  for (const ShardView& shard : view.shards) {
    if (shard.placeholder || !shard.moved_to.empty()) continue;
    wire->add_shard(shard.shard.value());
    wire->set_waiting(wire->waiting() + shard.waiting);
    wire->set_sealed(wire->sealed() || shard.sealed);
    Offset durable_end = shard.durable_end;
    if (beat != nullptr) {
      if (const auto newer = beat->durable_end.find(shard.shard);
          newer != beat->durable_end.end()) {
        durable_end = std::max(durable_end, newer->second);
      }
    }
    if (durable_end > shard.created_hi) {
      wire->set_lag(wire->lag() + durable_end.value() - shard.created_hi.value());
    }
  }
}

void encode_view(const HistoryPage& page, v1::HistoryPage* wire) {
  for (const HistoryEvent& event : page.events) {
    const Transition& transition = event.transition;
    v1::HistoryEvent* item = wire->add_event();
    item->set_index(event.index.value());
    item->set_term(event.term.value());
    item->set_wall_ms(event.times.calendar.ms);
    item->set_lease_time_ms(static_cast<std::uint64_t>(event.times.lease.count()));
    item->set_from(static_cast<v1::TaskState>(transition.from));
    item->set_to(static_cast<v1::TaskState>(transition.to));
    item->set_cause(std::string(to_string(transition.cause)));
    item->set_token(transition.token.value());
    item->set_attempt(event.attempt);
    item->set_uncertain(event.uncertain);
    item->set_result_bytes(event.result_bytes);
    item->set_result_cut(event.result_cut);
    item->set_writer_killed(event.writer_killed);
    item->set_agent_lost(event.agent_lost);
    item->set_manager(event.manager);
    item->set_consumer(event.consumer);
    if (transition.session) to_wire(transition.session, item->mutable_session());
    item->set_reason(event.reason);
    item->set_user(event.label.user);
    item->set_from_checkpoint(transition.from_checkpoint);
  }
  wire->set_next(page.next);
  wire->set_kept_from(page.kept_from.value());
}

void encode_view(const SessionView& view, SessionId session, v1::ResyncState* wire) {
  to_wire(session, wire->mutable_session());
  set_status(view.status, wire);
  wire->set_conn_epoch(view.conn_epoch.value());
  wire->set_grants(view.grants.value());
  wire->set_credit_total(view.credit_total);
  for (const Grant& claim : view.claims) to_wire(claim, wire->add_claim());
}

void encode_view(const LiveOffsets& view, v1::LiveAnswer* wire) {
  wire->set_created_hi(view.created_hi.value());
  wire->set_epoch(view.epoch.value());
  wire->set_complete(view.complete);
  for (const LiveOffsets::Run& run : view.runs) {
    wire->add_first(run.first.value());
    wire->add_count(run.count);
  }
}

void encode_place(const TaskView& task, v1::RecordKind kind, v1::ResultPlace* wire) {
  const bool is_result = kind == v1::RECORD_RESULT;
  const ResultPlace& record = is_result ? task.result : task.checkpoint;
  wire->set_task(task.task.value());
  wire->set_token((is_result ? task.token : task.checkpoint_token).value());
  wire->set_shard(record.shard.value());
  wire->set_kind(kind);
  wire->set_lsn(record.lsn.value());
  wire->set_length(record.bytes);
}

void encode_members(const Ledger& ledger, v1::MembersAnswer* wire) {
  std::map<StoreId, v1::Member*> members;
  const bool has_moves = ledger.rules() >= Rules::k7;
  if (has_moves) wire->set_replicas(ledger.replicas());
  for (const ManagerView& manager : ledger.managers()) {
    v1::Member* member = members[manager.store] = wire->add_member();
    member->set_name(manager.name);
    member->set_address(manager.address);
    member->set_online(manager.online);
    member->set_draining(manager.draining);
  }
  for (const PlacedShard& shard : ledger.placed_shards()) {
    const auto server = members.find(shard.server);
    if (server != members.end() && !shard.view.removed)
      server->second->add_shard(shard.view.shard.value());
    const ShardGroup& group = shard.group;
    if (group.last_copy == 0) continue;
    v1::ShardPlace* place = wire->add_place();
    place->set_shard(shard.view.shard.value());
    place->set_last_copy(group.last_copy);
    place->set_settled(shard.settled);
    if (has_moves) place->set_roster_version(group.roster_version);
    place->set_closing(group.closing);
    place->set_sealed(shard.view.sealed);
    place->set_end(
        (is_topic_shard(shard.view.shard) ? group.recovery_end : shard.missing_from).value());
    place->set_retired(shard.view.removed);
    place->set_recovers_from(group.recovers_from);
    place->set_recovery(group.recovery);
    place->set_awaits_copies(!shard.owner && group.awaits_copies);
    for (const Copy& copy : group.copies) {
      v1::PlacedCopy* placed = place->add_copy();
      placed->set_id(copy.id);
      to_wire(copy.store, placed->mutable_store());
      if (const auto holder = members.find(copy.store); holder != members.end())
        placed->set_name(holder->second->name());
      placed->set_wanted(copy.wanted);
      placed->set_member(copy.member);
      placed->set_voter(copy.voter);
    }
  }
}

}  // namespace baton::center
