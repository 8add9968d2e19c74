// Maps the commands of center/core/command.h to their messages in proto/center.proto. The commands
// that managers share are mapped in common/base/wire/wire_ledger.h.
#pragma once

#include "center/core/command.h"
#include "common/base/wire/wire_catalog.h"
#include "common/base/wire/wire_fields.h"
#include "common/base/wire/wire_ledger.h"
#include "common/base/wire/wire_options.h"

// Calls X for each kind of command with its struct, its field in v1::Command, and that field's case.
#define BATON_FOR_EACH_COMMAND(X)                      \
  X(Enroll, enroll, kEnroll)                           \
  X(Register, register_, kRegister)                    \
  X(Created, created, kCreated)                        \
  X(AttachSession, attach, kAttach)                    \
  X(SessionDemand, demand, kDemand)                    \
  X(SessionEndWait, end_wait, kEndWait)                \
  X(SessionOperations, operations, kOperations)        \
  X(SessionHeartbeat, heartbeat, kHeartbeat)           \
  X(GiveBack, give_back, kGiveBack)                    \
  X(Report, report, kReport)                           \
  X(ProducerDone, producer_done, kProducerDone)        \
  X(ShardOffline, shard_offline, kShardOffline)        \
  X(Seal, seal, kSeal)                                 \
  X(TermStart, term_start, kTermStart)                 \
  X(Tick, tick, kTick)                                 \
  X(Remove, remove, kRemove)                           \
  X(Quarantine, quarantine, kQuarantine)               \
  X(SessionClosed, session_closed, kSessionClosed)     \
  X(Continue, continue_, kContinue)                    \
  X(SetQueue, set_queue, kSetQueue)                    \
  X(ActOn, act_on, kActOn)                             \
  X(Purge, purge, kPurge)                              \
  X(Borrow, borrow, kBorrow)                           \
  X(RemoveQueue, remove_queue, kRemoveQueue)           \
  X(SetAgent, set_agent, kSetAgent)                    \
  X(Lead, lead, kLead)                                 \
  X(PlaceCopy, place_copy, kPlaceCopy)                 \
  X(SetReplicas, set_replicas, kSetReplicas)           \
  X(RecoverShard, recover_shard, kRecoverShard)        \
  X(WriteCatalog, write_catalog, kWriteCatalog)        \
  X(MovePosition, move_position, kMovePosition)        \
  X(SetManager, set_manager, kSetManager)              \
  X(VoidCredit, void_credit, kVoidCredit)              \
  X(EndDeathNotice, end_death_notice, kEndDeathNotice) \
  X(RestoreBackup, restore_backup, kRestoreBackup)

namespace baton::center {

void map_fields(auto& wire, Is<Enroll> auto& command) {
  BATON_FIELD(store, command.store);
  BATON_FIELD(name, command.name);
  BATON_FIELD(address, command.address);
  BATON_FIELD(sealed, command.sealed);
}

void map_fields(auto& wire, Is<Register> auto& command) {
  BATON_FIELD(shard, command.shard);
  BATON_FIELD(store, command.store);
  BATON_FIELD(epoch, command.epoch);
  BATON_FIELD(life, command.life);
  BATON_FIELD(next_offset, command.next_offset);
  BATON_FIELD(created_hi_seen, command.created_hi_seen);
  BATON_FIELD(crc_below, command.crc_below);
  BATON_FIELD(address, command.address);
  BATON_FIELD(written_epoch, command.written_epoch);
  BATON_FIELD(keeps_copies, command.keeps_copies);
}

void map_fields(auto& wire, Is<LeadSeat> auto& seat) {
  BATON_FIELD(id, seat.id);
  BATON_FIELD(store, seat.store);
  BATON_FIELD(voter, seat.voter);
}

void map_fields(auto& wire, Is<Lead> auto& command) {
  BATON_FIELD(shard, command.shard);
  BATON_FIELD(term, command.term);
  BATON_FIELD(end, command.end);
  BATON_FIELD(roster_version, command.roster_version);
  BATON_FIELD(seat, command.seats);
  BATON_FIELD(appends, command.appends);
  BATON_FIELD(empty, command.empty);
  BATON_FIELD(began, command.began);
  BATON_FIELD(went_back, command.went_back);
}

void map_fields(auto& wire, Is<PlaceCopy> auto& command) {
  BATON_FIELD(shard, command.shard);
  BATON_FIELD(to, command.to);
  if (kIsReading<decltype(wire)> || command.from) BATON_FIELD(from, command.from);
}

void map_fields(auto& wire, Is<SetReplicas> auto& command) {
  BATON_FIELD(replicas, command.replicas);
  BATON_FIELD(repair_after_ms, command.repair_after);
  BATON_FIELD(finished_max, command.finished_max);
}

void map_fields(auto& wire, Is<SetManager> auto& command) {
  BATON_FIELD(name, command.name);
  BATON_FIELD(draining, command.draining);
  BATON_FIELD(zone, command.zone);
  BATON_FIELD(close_shard, command.close_shard);
}

void map_fields(auto& wire, Is<RestoredShard> auto& shard) {
  BATON_FIELD(shard, shard.shard);
  BATON_FIELD(store, shard.store);
  BATON_FIELD(end, shard.end);
}

void map_fields(auto& wire, Is<RestoreBackup> auto& command) {
  BATON_FIELD(cluster, command.cluster);
  BATON_FIELD(shard, command.shards);
  BATON_FIELD(continues_topics, command.continues_topics);
}

void map_fields(auto& wire, Is<RecoverShard> auto& command) {
  BATON_FIELD(shard, command.shard);
  BATON_FIELD(store, command.store);
  BATON_FIELD(end, command.end);
}

void map_fields(auto& wire, Is<CreatedRun> auto& run) {
  BATON_FIELD(count, run.count);
  BATON_FIELD(wall_ms, run.stored);
  BATON_FIELD(queue, run.queue);
  BATON_FIELD(queue_id, run.queue_id);
  BATON_FIELD(priority, run.priority);
  if (kIsReading<decltype(wire)> || run.producer) BATON_FIELD(producer, run.producer);
  BATON_FIELD(seq, run.seq);
  BATON_FIELD(resolved_below, run.resolved_below);
  BATON_FIELD(waits, run.waits);
  BATON_FIELD(is_void, run.is_void);
  BATON_FIELD(maybe_at, run.maybe_at);
  BATON_FIELD(content_hash, run.content_hash);
  BATON_FIELD(unreadable, run.unreadable);
  BATON_FIELD(payload_bytes, run.payload_bytes);
  BATON_FIELD(only_waits, run.only_waits);
  BATON_FIELD(user, run.user);
  BATON_FIELD(mark, run.mark);
  // Default options are left out, and each key hash takes two numbers.
  if constexpr (kIsReading<decltype(wire)>) {
    if (wire.has_options()) BATON_FIELD(options, run.options);
    for (int i = 0; i + 1 < wire.key_hash_size(); i += 2)
      run.key_hash.push_back(Uuid{wire.key_hash(i), wire.key_hash(i + 1)});
  } else {
    if (run.options != TaskOptions()) BATON_FIELD(options, run.options);
    for (const Uuid& hash : run.key_hash) {
      wire.add_key_hash(hash.hi);
      wire.add_key_hash(hash.lo);
    }
  }
}

void map_fields(auto& wire, Is<Created> auto& command) {
  BATON_FIELD(shard, command.shard);
  BATON_FIELD(epoch, command.epoch);
  BATON_FIELD(from, command.from);
  BATON_FIELD(durable_end, command.durable_end);
  BATON_FIELD(crc_last, command.crc_last);
  BATON_FIELD(wall_ms, command.wall);
  // decode_command() reads the runs itself, so that it can stop at the first invalid run.
  if constexpr (!kIsReading<decltype(wire)>) BATON_FIELD(run, command.runs);
}

void map_fields(auto& wire, Is<Report> auto& command) {
  BATON_FIELD(shard, command.shard);
  BATON_FIELD(durable_end, command.durable_end);
}

void map_fields(auto& wire, Is<ProducerDone> auto& command) {
  BATON_FIELD(producer, command.producer);
  BATON_FIELD(resolved_below, command.resolved_below);
}

void map_fields(auto& wire, Is<ShardOffline> auto& command) {
  BATON_FIELD(shard, command.shard);
  BATON_FIELD(epoch, command.epoch);
  BATON_FIELD(life, command.life);
}

void map_fields(auto& wire, Is<VoidCredit> auto& command) {
  BATON_FIELD(incarnation, command.manager);
}

void map_fields(auto& wire, Is<EndDeathNotice> auto& command) { BATON_FIELD(task, command.task); }

void map_fields(auto& wire, Is<TermStart> auto& command) {
  BATON_FIELD(term, command.term);
  BATON_FIELD(cluster, command.cluster);
  if (kIsReading<decltype(wire)> || command.boot) BATON_FIELD(boot, command.boot);
  BATON_FIELD(clock_ms, command.clock);
  BATON_FIELD(wall_ms, command.wall);
  BATON_FIELD(generation, command.generation);
  BATON_FIELD(away_ms, command.away);
  BATON_FIELD(replicas, command.replicas);
}

void map_fields(auto& wire, Is<Tick> auto& command) {
  BATON_FIELD(elapsed_ms, command.elapsed);
  BATON_FIELD(wall_ms, command.wall);
  BATON_FIELD(own_off_ms, command.own_off);
  BATON_FIELD(heard, command.heard);
  BATON_FIELD(sets_back, command.sets_back);
}

void map_fields(auto& wire, Is<Remove> auto& command) { BATON_FIELD(name, command.name); }

void map_fields(auto& wire, Is<Quarantine> auto& command) {
  BATON_FIELD(shard, command.shard);
  BATON_FIELD(epoch, command.epoch);
  BATON_FIELD(offset, command.offsets);
}

void map_fields(auto& wire, Is<SetQueue> auto& command) {
  BATON_FIELD(queue, command.queue);
  BATON_FIELD(settings, command.change);
}

void map_fields(auto& wire, Is<Purge> auto& command) {
  BATON_FIELD(queue, command.queue);
  BATON_FIELD(user, command.user);
}

void map_fields(auto& wire, Is<RemoveQueue> auto& command) { BATON_FIELD(queue, command.queue); }

void map_fields(auto& wire, Is<Borrow> auto& command) {
  BATON_FIELD(queue, command.queue);
  BATON_FIELD(have_tasks, command.have_tasks);
  BATON_FIELD(have_bytes, command.have_bytes);
  BATON_FIELD(want_tasks, command.want_tasks);
  BATON_FIELD(want_bytes, command.want_bytes);
}

void map_fields(auto& wire, Is<SetAgent> auto& command) {
  BATON_FIELD(name, command.name);
  BATON_FIELD(action, command.action);
}

void map_fields(auto& wire, Is<WriteCatalog> auto& command) {
  BATON_FIELD(item, command.items);
  if (kIsReading<decltype(wire)> || command.founder) BATON_FIELD(founder, command.founder);
  BATON_FIELD(purge, command.purge);
  BATON_FIELD(set_queue, command.set_queue);
  if (!kIsReading<decltype(wire)> || !command.set_queue)
    BATON_FIELD(remove_queue, command.remove_queue);
}

void map_fields(auto& wire, Is<MovePosition> auto& command) {
  BATON_FIELD(mark, command.mark);
  BATON_FIELD(lost, command.lost);
}

void map_fields(auto& /*wire*/, Is<Continue> auto& /*command*/) {}

}  // namespace baton::center
