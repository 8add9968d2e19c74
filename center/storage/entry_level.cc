#include "center/storage/entry_level.h"

#include <algorithm>
#include <cstdint>

#include "center/storage/entry_codec.h"
#include "common/base/wire/wire_operation.h"
#include "common/base/wire/wire_options.h"
#include "common/compat/newer_fields.h"

namespace baton::center {
namespace {

// REQUIRES: check_command() accepts the command.
void unfold_runs(v1::SessionOperations& wire) {
  google::protobuf::RepeatedPtrField<v1::LedgerOperation> singles;
  for (const v1::LedgerOperation& run : wire.operation()) {
    Operation operation = from_wire<Operation>(run);
    for (std::uint32_t i = 0; i < run_size(run); ++i) {
      to_wire(operation, singles.Add());
      advance_in_run(operation, 1);
    }
  }
  wire.mutable_operation()->Swap(&singles);
}

// Level 1 has no runs, and measures delays and pauses on the wall clock.
void rewrite_for_level_1(v1::Command& command, WallTime now) {
  const auto after = [now](std::uint64_t ms) { return now.ms + millis_from_wire(ms).count(); };
  if (command.has_operations()) {
    unfold_runs(*command.mutable_operations());
  } else if (command.set_queue().settings().has_paused_for_ms()) {
    v1::QueueSettings& settings = *command.mutable_set_queue()->mutable_settings();
    settings.set_paused_until_wall_ms(after(settings.paused_for_ms()));
  } else if (command.has_created()) {
    for (v1::CreatedRun& run : *command.mutable_created()->mutable_run()) {
      if (run.options().delay_ms() == 0) continue;
      run.mutable_options()->set_not_before_wall_ms(
          std::min(after(run.options().delay_ms()), kNotBeforeMax.ms));
    }
  }
}

}  // namespace

std::string encode_at_level(v1::LedgerEntry& entry, FeatureLevel level, WallTime now) {
  if (level == FeatureLevel::k1) {
    for (v1::LedgerBatch& batch : *entry.mutable_batch()) {
      for (v1::Command& command : *batch.mutable_command()) rewrite_for_level_1(command, now);
    }
  }
  clear_newer_fields(entry, level);
  return encode_entry(entry, level);
}

}  // namespace baton::center
