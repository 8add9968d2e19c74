#include "manager/service/wire.h"

#include <utility>

#include "common/base/wire/wire_catalog.h"

namespace baton::manager {
namespace {

void fill(const ReportRun& from, const CreatedReporter& reporter, const MachineTime& now,
          bool takes_delays, v1::CreatedRun& to) {
  to.set_count(from.count);
  to.set_wall_ms(from.stored_at.ms);
  if (const QueueId queue = reporter.find_queue(from.queue); queue) {
    to.set_queue_id(queue.value());
  } else {
    to.set_queue(from.queue);
  }
  to.set_priority(from.options.priority);
  static const TaskOptions none;
  if (from.options != none) {
    TaskOptions options = from.options;
    options.priority = kPriorityDefault;
    options.delay = left_of(options.delay, from.taken, now);
    if (options.delay > Millis(0) && !takes_delays)
      options.not_before = WallTime{now.wall.ms + std::exchange(options.delay, Millis(0)).count()};
    if (options != none) to_wire(options, to.mutable_options());
  }
  if (from.key_hash) {
    to.add_key_hash(from.key_hash.hi);
    to.add_key_hash(from.key_hash.lo);
  }
  for (const std::uint32_t bytes : from.payload_bytes) to.add_payload_bytes(bytes);
  if (from.producer) {
    to_wire(from.producer, to.mutable_producer());
    to.set_seq(from.seq.value());
    to.set_resolved_below(from.resolved_below.value());
  }
  if (!from.user.empty()) to.set_user(from.user);
  if (from.mark) to_wire(*from.mark, to.mutable_mark());
  to.set_waits(from.waits);
  to.set_only_waits(from.only_waits);
  to.set_is_void(from.is_void);
  to.set_unreadable(from.unreadable);
  for (const ShardId shard : from.maybe_at) to.add_maybe_at(shard.value());
  for (const std::uint64_t hash : from.content_hash) to.add_content_hash(hash);
}

}  // namespace

void to_wire(const CreatedBatch& batch, const CreatedReporter& reporter, const MachineTime& now,
             bool takes_delays, v1::Created& out) {
  out.set_from(batch.from.value());
  out.set_durable_end(reporter.stored_end().value());
  out.set_crc_last(batch.runs.back().crc_last);
  out.set_wall_ms(batch.runs.front().stored_at.ms);
  for (const ReportRun& run : batch.runs) fill(run, reporter, now, takes_delays, *out.add_run());
}

RegisterAnswer from_wire(const v1::RegisterOutcome& outcome) {
  const bool known = outcome.result() >= v1::REGISTERED && outcome.result() <= v1::REGISTER_UNKNOWN;
  return {known ? static_cast<RegisterResult>(outcome.result()) : RegisterResult::kUnknown,
          Offset(outcome.created_hi()), Incarnation(outcome.incarnation()), Epoch(outcome.epoch()),
          Life(from_wire(outcome.life()))};
}

}  // namespace baton::manager
