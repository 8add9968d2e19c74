#include "center/storage/command_codec.h"
#include "center/storage/wire_values.h"
#include "common/base/wire/wire_catalog.h"
#include "common/base/wire/wire_ledger.h"
#include "common/base/wire/wire_options.h"

namespace baton::center {
namespace {

std::uint32_t wire_ms(Millis duration) { return static_cast<std::uint32_t>(duration.count()); }

void encode(const Enroll& command, v1::Command* out) {
  v1::Enroll* wire = out->mutable_enroll();
  to_wire(command.store, wire->mutable_store());
  wire->set_name(command.name);
  wire->set_address(command.address);
  wire->set_sealed(command.sealed.value());
}

void encode(const Register& command, v1::Command* out) {
  v1::Register* wire = out->mutable_register_();
  wire->set_shard(command.shard.value());
  to_wire(command.store, wire->mutable_store());
  wire->set_epoch(command.epoch.value());
  to_wire(command.life, wire->mutable_life());
  wire->set_next_offset(command.next_offset.value());
  wire->set_created_hi_seen(command.created_hi_seen.value());
  wire->set_crc_below(command.crc_below);
  wire->set_address(command.address);
  wire->set_written_epoch(command.written_epoch.value());
  wire->set_keeps_copies(command.keeps_copies);
}

void encode(const Lead& command, v1::Command* out) {
  v1::Lead* wire = out->mutable_lead();
  wire->set_shard(command.shard.value());
  wire->set_term(command.term.value());
  wire->set_end(command.end.value());
  wire->set_roster_version(command.roster_version);
  for (const LeadSeat& seat : command.seats) {
    v1::LeadSeat* item = wire->add_seat();
    item->set_id(seat.id);
    to_wire(seat.store, item->mutable_store());
    item->set_voter(seat.voter);
  }
  wire->set_appends(command.appends);
  wire->set_empty(command.empty);
  wire->set_began(command.began.value());
  wire->set_went_back(command.went_back);
}

void encode(const PlaceCopy& command, v1::Command* out) {
  v1::PlaceCopy* wire = out->mutable_place_copy();
  wire->set_shard(command.shard.value());
  to_wire(command.to, wire->mutable_to());
  if (command.from) to_wire(command.from, wire->mutable_from());
}

void encode(const SetReplicas& command, v1::Command* out) {
  out->mutable_set_replicas()->set_replicas(command.replicas);
  if (command.repair_after)
    out->mutable_set_replicas()->set_repair_after_ms(
        static_cast<std::uint64_t>(command.repair_after->count()));
}

void encode(const SetManager& command, v1::Command* out) {
  v1::SetManager* wire = out->mutable_set_manager();
  wire->set_name(command.name);
  if (command.draining) wire->set_draining(*command.draining);
  if (command.zone) wire->set_zone(*command.zone);
  wire->set_close_shard(command.close_shard.value());
}

void encode(const RestoreBackup& command, v1::Command* out) {
  v1::RestoreBackup* wire = out->mutable_restore_backup();
  to_wire(command.cluster, wire->mutable_cluster());
  wire->set_continues_topics(command.continues_topics);
  for (const RestoredShard& shard : command.shards) {
    v1::RestoredShard* item = wire->add_shard();
    item->set_shard(shard.shard.value());
    to_wire(shard.store, item->mutable_store());
    item->set_end(shard.end.value());
  }
}

void encode(const RecoverShard& command, v1::Command* out) {
  out->mutable_recover_shard()->set_shard(command.shard.value());
  out->mutable_recover_shard()->set_end(command.end.value());
  to_wire(command.store, out->mutable_recover_shard()->mutable_store());
}

void encode_run(const CreatedRun& run, v1::CreatedRun* wire) {
  wire->set_count(run.count);
  wire->set_queue(run.queue);
  wire->set_queue_id(run.queue_id.value());
  wire->set_priority(run.priority);
  if (run.producer) to_wire(run.producer, wire->mutable_producer());
  wire->set_seq(run.seq.value());
  wire->set_resolved_below(run.resolved_below.value());
  wire->set_waits(run.waits);
  wire->set_is_void(run.is_void);
  wire->set_unreadable(run.unreadable);
  wire->set_wall_ms(run.stored.ms);
  ids_to_wire(run.maybe_at, wire->mutable_maybe_at());
  if (run.options != TaskOptions()) to_wire(run.options, wire->mutable_options());
  for (const Uuid& hash : run.key_hash) {
    wire->add_key_hash(hash.hi);
    wire->add_key_hash(hash.lo);
  }
  wire->mutable_payload_bytes()->Assign(run.payload_bytes.begin(), run.payload_bytes.end());
  wire->set_only_waits(run.only_waits);
  user_to_wire(run.user, wire);
  if (run.mark) baton::to_wire(*run.mark, wire->mutable_mark());
  wire->mutable_content_hash()->Assign(run.content_hash.begin(), run.content_hash.end());
}

void encode(const Created& command, v1::Command* out) {
  v1::Created* wire = out->mutable_created();
  wire->set_shard(command.shard.value());
  wire->set_epoch(command.epoch.value());
  wire->set_from(command.from.value());
  for (const CreatedRun& run : command.runs) encode_run(run, wire->add_run());
  wire->set_durable_end(command.durable_end.value());
  wire->set_crc_last(command.crc_last);
  wire->set_wall_ms(command.wall.ms);
}

// Encodes any command of common/base/ledger_values.h.
template <class Shared>
void encode(const Shared& command, v1::Command* out) {
  to_wire(command, command_field(command, out));
}

void encode(const Report& command, v1::Command* out) {
  out->mutable_report()->set_shard(command.shard.value());
  out->mutable_report()->set_durable_end(command.durable_end.value());
}

void encode(const ProducerDone& command, v1::Command* out) {
  to_wire(command.producer, out->mutable_producer_done()->mutable_producer());
  out->mutable_producer_done()->set_resolved_below(command.resolved_below.value());
}

void encode(const ShardOffline& command, v1::Command* out) {
  v1::ShardOffline* wire = out->mutable_shard_offline();
  wire->set_shard(command.shard.value());
  wire->set_epoch(command.epoch.value());
  to_wire(command.life, wire->mutable_life());
}

void encode(const Seal& command, v1::Command* out) {
  v1::Seal* wire = out->mutable_seal();
  wire->set_shard(command.shard.value());
  wire->set_epoch(command.epoch.value());
  to_wire(command.life, wire->mutable_life());
  wire->set_next_offset(command.next_offset.value());
  wire->set_others_from(command.others_from.value());
}

void encode(const TermStart& command, v1::Command* out) {
  out->mutable_term_start()->set_term(command.term.value());
  to_wire(command.cluster, out->mutable_term_start()->mutable_cluster());
  if (command.boot) to_wire(command.boot, out->mutable_term_start()->mutable_boot());
  out->mutable_term_start()->set_clock_ms(static_cast<std::uint64_t>(command.clock.count()));
  out->mutable_term_start()->set_wall_ms(command.wall.ms);
  out->mutable_term_start()->set_generation(command.generation.value());
  out->mutable_term_start()->set_replicas(command.replicas);
  if (command.away)
    out->mutable_term_start()->set_away_ms(static_cast<std::uint64_t>(command.away->count()));
}

void encode(const Tick& command, v1::Command* out) {
  out->mutable_tick()->set_elapsed_ms(wire_ms(command.elapsed));
  out->mutable_tick()->set_wall_ms(command.wall.ms);
  out->mutable_tick()->set_own_off_ms(command.own_off.count());
  out->mutable_tick()->mutable_heard()->Add(command.heard.begin(), command.heard.end());
  out->mutable_tick()->set_sets_back(command.sets_back);
}

void encode(const Remove& command, v1::Command* out) {
  out->mutable_remove()->set_name(command.name);
}

void encode(const Quarantine& command, v1::Command* out) {
  v1::Quarantine* wire = out->mutable_quarantine();
  wire->set_shard(command.shard.value());
  wire->set_epoch(command.epoch.value());
  ids_to_wire(command.offsets, wire->mutable_offset());
}

void encode(const WriteCatalog& command, v1::Command* out) {
  v1::WriteCatalog* wire = out->mutable_write_catalog();
  for (const CatalogItem& item : command.items) baton::to_wire(item, wire->add_item());
  if (command.founder) to_wire(command.founder, wire->mutable_founder());
  if (command.set_queue) {
    wire->mutable_set_queue()->set_queue(command.set_queue->queue);
    to_wire(command.set_queue->change, wire->mutable_set_queue()->mutable_settings());
  }
  if (command.remove_queue) wire->mutable_remove_queue()->set_queue(command.remove_queue->queue);
  if (!command.purge) return;
  wire->mutable_purge()->set_queue(command.purge->queue);
  user_to_wire(command.purge->user, wire->mutable_purge());
}

void encode(const MovePosition& command, v1::Command* out) {
  baton::to_wire(command.mark, out->mutable_move_position()->mutable_mark());
  out->mutable_move_position()->set_lost(command.lost);
}

void encode(const Continue&, v1::Command* out) { out->mutable_continue_(); }

void encode(const SetQueue& command, v1::Command* out) {
  out->mutable_set_queue()->set_queue(command.queue);
  to_wire(command.change, out->mutable_set_queue()->mutable_settings());
}

void encode(const Purge& command, v1::Command* out) {
  out->mutable_purge()->set_queue(command.queue);
  user_to_wire(command.user, out->mutable_purge());
}

void encode(const RemoveQueue& command, v1::Command* out) {
  out->mutable_remove_queue()->set_queue(command.queue);
}

void encode(const SetAgent& command, v1::Command* out) {
  out->mutable_set_agent()->set_name(command.name);
  out->mutable_set_agent()->set_action(static_cast<v1::AgentAction>(command.action));
}

void encode(const Borrow& command, v1::Command* out) {
  v1::Borrow* wire = out->mutable_borrow();
  wire->set_queue(command.queue);
  wire->set_have_tasks(command.have_tasks);
  wire->set_have_bytes(command.have_bytes);
  wire->set_want_tasks(command.want_tasks);
  wire->set_want_bytes(command.want_bytes);
}

}  // namespace

void encode_command(const Command& command, v1::Command* wire) {
  wire->Clear();
  std::visit([wire](const auto& kind) { encode(kind, wire); }, command);
}

}  // namespace baton::center
