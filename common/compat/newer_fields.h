// The fields that an entry of an older level does not have.
//
// They are cleared before such an entry is written, and again when it is read: the center of that
// level logs unknown fields from newer managers, but ignores them, and so must every replay. The
// functions are templates so that this layer does not depend on protobuf.
#pragma once

#include "common/base/wire/wire_options.h"
#include "common/compat/feature_level.h"

namespace baton {

// The other fields of agents have no effect unless a session has attached as one. A task's type
// still reaches its consumer, because it is stored with the payload.
template <class Command>
void clear_fields_of_level_5(Command& command) {
  if (command.has_term_start()) {
    command.mutable_term_start()->clear_boot();
    command.mutable_term_start()->clear_clock_ms();
    command.mutable_term_start()->clear_wall_ms();
  } else if (command.has_tick()) {
    command.mutable_tick()->clear_own_off_ms();
  } else if (command.has_attach()) {
    command.mutable_attach()->clear_bearer();
    command.mutable_attach()->clear_agent();
  } else if (command.has_operations()) {
    for (auto& operation : *command.mutable_operations()->mutable_operation())
      operation.clear_count();
  } else if (command.has_created()) {
    for (auto& run : *command.mutable_created()->mutable_run()) {
      run.clear_wall_ms();
      if (!run.has_options()) continue;
      run.mutable_options()->clear_delay_ms();
      run.mutable_options()->clear_type();
    }
  }
}

template <class Command>
void clear_fields_of_level_6(Command& command) {
  if (command.has_operations()) {
    for (auto& operation : *command.mutable_operations()->mutable_operation()) {
      operation.clear_time_limit_ms();
      operation.clear_result_cut();
      operation.clear_writer_killed();
      operation.clear_cut_off();
    }
    command.mutable_operations()->clear_user();
  }
  if (command.has_created()) {
    for (auto& run : *command.mutable_created()->mutable_run()) {
      run.clear_user();
      run.clear_mark();
    }
  }
  if (command.has_attach()) command.mutable_attach()->clear_user();
  if (command.has_heartbeat()) command.mutable_heartbeat()->clear_user();
  if (command.has_act_on()) command.mutable_act_on()->clear_user();
  if (command.has_purge()) command.mutable_purge()->clear_user();
  if (command.has_register_()) {
    command.mutable_register_()->clear_written_epoch();
    command.mutable_register_()->clear_keeps_copies();
  }
  if (command.has_seal()) command.mutable_seal()->clear_others_from();
  if (command.has_term_start()) {
    command.mutable_term_start()->clear_generation();
    command.mutable_term_start()->clear_away_ms();
    command.mutable_term_start()->clear_replicas();
  }
  if (command.has_tick()) command.mutable_tick()->clear_heard();
}

template <class Command>
void clear_newer_settings(Command& command, FeatureLevel level) {
  const auto clear = [level](auto* set_queue) {
    clear_settings_after(level_number(level), *set_queue->mutable_settings());
  };
  if (command.set_queue().has_settings()) clear(command.mutable_set_queue());
  if (command.write_catalog().set_queue().has_settings())
    clear(command.mutable_write_catalog()->mutable_set_queue());
}

template <class Command>
void clear_fields_of_level_7(Command& command) {
  if (command.has_tick()) command.mutable_tick()->clear_sets_back();
  if (command.has_set_replicas()) command.mutable_set_replicas()->clear_repair_after_ms();
  if (command.has_act_on()) command.mutable_act_on()->clear_signal();
  if (command.has_operations()) {
    for (auto& operation : *command.mutable_operations()->mutable_operation()) {
      operation.clear_signal();
      operation.clear_children();
      operation.clear_save_number();
      operation.clear_step();
    }
  }
}

template <class Command>
void clear_fields_of_level_8(Command& command) {
  if (command.has_set_replicas()) command.mutable_set_replicas()->clear_finished_max();
  if (command.has_operations()) {
    for (auto& operation : *command.mutable_operations()->mutable_operation()) {
      operation.clear_grace_ms();
      operation.clear_workflow();
      operation.clear_fingerprint();
    }
  }
  if (command.has_act_on()) {
    command.mutable_act_on()->clear_task_message();
    command.mutable_act_on()->clear_signal_id();
  }
}

template <class Command>
void clear_newer_task_options(Command& command, FeatureLevel level) {
  if (!command.has_created()) return;
  for (auto& run : *command.mutable_created()->mutable_run()) {
    if (run.has_options()) clear_task_options_after(level_number(level), *run.mutable_options());
  }
}

// Clears every field of a v1::LedgerEntry that came after `level`.
template <class Entry>
void clear_newer_fields(Entry& entry, FeatureLevel level) {
  if (level >= kFeatureLevelNewest) return;
  const bool before_5 = level < FeatureLevel::k5;
  if (before_5) entry.clear_clock_ms();
  for (auto& batch : *entry.mutable_batch()) {
    for (auto& command : *batch.mutable_command()) {
      clear_newer_task_options(command, level);
      if (level < FeatureLevel::k8) clear_fields_of_level_8(command);
      if (level < FeatureLevel::k7) clear_fields_of_level_7(command);
      if (level < FeatureLevel::k6) clear_fields_of_level_6(command);
      if (before_5) clear_fields_of_level_5(command);
      clear_newer_settings(command, level);
    }
  }
}

}  // namespace baton
