#include "center/storage/entry_level.h"

#include <algorithm>
#include <cstdint>

#include "center/storage/entry_codec.h"
#include "common/base/wire/wire_options.h"

namespace baton::center {
namespace {

LevelNeed need_of_settings(const v1::QueueSettings& settings) {
  if (settings.has_strategy()) return {FeatureLevel::k5, "the setting strategy"};
  if (settings.has_log_bytes()) return {FeatureLevel::k5, "the setting log_bytes"};
  if (settings.has_output_bytes()) return {FeatureLevel::k5, "the setting output_bytes"};
  if (settings.has_cut_off()) return {FeatureLevel::k5, "the setting cut_off"};
  if (settings.has_failed_keys()) return {FeatureLevel::k5, "the setting failed_keys"};
  return {};
}

LevelNeed need_of_operations(const v1::SessionOperations& operations) {
  LevelNeed need;
  for (const v1::LedgerOperation& operation : operations.operation()) {
    if (operation.kind() == v1::HAND_OVER) return {FeatureLevel::k5, "HAND_OVER"};
    if (operation.kind() == v1::OUTPUT) return {FeatureLevel::k5, "OUTPUT"};
    if (operation.kind() == v1::RENEW) need = {FeatureLevel::k5, "RENEW"};
  }
  return need;
}

// A task's type still reaches its consumer, because it is stored with the payload.
void forget_types(v1::Created& created) {
  for (v1::CreatedRun& run : *created.mutable_run()) {
    if (run.has_options()) run.mutable_options()->clear_type();
  }
}

void use_wall_clock(v1::Command& command, WallTime now) {
  const auto after = [now](std::uint64_t ms) { return now.ms + millis_from_wire(ms).count(); };
  if (command.has_term_start()) {
    command.mutable_term_start()->clear_boot();
    command.mutable_term_start()->clear_clock_ms();
    command.mutable_term_start()->clear_wall_ms();
  } else if (command.has_tick()) {
    command.mutable_tick()->clear_own_off_ms();
  } else if (command.set_queue().settings().has_paused_for_ms()) {
    v1::QueueSettings& settings = *command.mutable_set_queue()->mutable_settings();
    settings.set_paused_until_wall_ms(after(settings.paused_for_ms()));
    settings.clear_paused_for_ms();
  } else if (command.has_created()) {
    for (v1::CreatedRun& run : *command.mutable_created()->mutable_run()) {
      run.clear_wall_ms();
      if (run.options().delay_ms() == 0) continue;
      run.mutable_options()->set_not_before_wall_ms(
          std::min(after(run.options().delay_ms()), kNotBeforeMax.ms));
      run.mutable_options()->clear_delay_ms();
    }
  }
}

}  // namespace

LevelNeed level_need(const v1::Command& command) {
  if (command.has_operations()) return need_of_operations(command.operations());
  if (command.has_set_queue()) return need_of_settings(command.set_queue().settings());
  if (command.has_remove_queue()) return {FeatureLevel::k5, "removing queues"};
  if (command.has_set_agent() || command.attach().has_agent()) return {FeatureLevel::k5, "agents"};
  if (command.attach().bearer()) return {FeatureLevel::k5, "bearer claims"};
  const v1::TaskAction action = command.act_on().action();
  if (action == v1::MIGRATE || action == v1::MIGRATE_NOW) return {FeatureLevel::k5, "migrations"};
  return {};
}

std::string encode_at_level(v1::LedgerEntry& entry, FeatureLevel level, WallTime now) {
  if (level >= FeatureLevel::k5) return encode_entry(entry, level);
  entry.clear_clock_ms();
  for (v1::LedgerBatch& batch : *entry.mutable_batch()) {
    for (v1::Command& command : *batch.mutable_command()) {
      if (command.has_operations()) unfold_runs(*command.mutable_operations());
      if (command.has_created()) forget_types(*command.mutable_created());
      use_wall_clock(command, now);
    }
  }
  return encode_entry(entry, level);
}

}  // namespace baton::center
