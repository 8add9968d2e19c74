#include "center/storage/entry_codec.h"

#include <optional>
#include <utility>

#include "center/storage/command_codec.h"
#include "center/storage/scratch_arena.h"
#include "common/base/wire/wire_operation.h"
#include "common/base/wire/wire_options.h"
#include "common/compat/formats.h"

namespace baton::center {
namespace {

std::string at_index(Lsn index) { return "ledger entry " + std::to_string(index.value()); }

// Older centers logged, but ignored, unknown fields from newer managers. A replay must ignore them
// too.
void forget_newer_fields(Command& command) {
  if (auto* attach = std::get_if<AttachSession>(&command)) attach->bearer = false;
  auto* created = std::get_if<Created>(&command);
  if (created == nullptr) return;
  for (CreatedRun& run : created->runs) {
    run.options.type.clear();
    run.options.name.clear();
    run.options.max_total_attempts = 0;
    run.stored = WallTime();
    run.options.max_expiries = 0;
  }
}

// The other fields of agents have no effect unless a session has attached as one.
void forget_agent(Command& command) {
  if (auto* attach = std::get_if<AttachSession>(&command)) attach->agent.reset();
}

void forget_routing(Command& command) {
  if (auto* set = std::get_if<SetQueue>(&command)) {
    set->change.strategy.reset();
    set->change.log_bytes.reset();
  } else if (auto* created = std::get_if<Created>(&command)) {
    for (CreatedRun& run : created->runs) run.options.labels.clear();
  }
}

void forget_counts(v1::Command& command) {
  if (!command.has_operations()) return;
  for (v1::LedgerOperation& operation : *command.mutable_operations()->mutable_operation())
    operation.clear_count();
}

}  // namespace

void unfold_runs(v1::SessionOperations& wire) {
  google::protobuf::RepeatedPtrField<v1::LedgerOperation> singles;
  for (const v1::LedgerOperation& run : wire.operation()) {
    Operation operation = operation_from_wire(run);
    for (std::uint32_t i = 0; i < run_size(run); ++i) {
      to_wire(operation, singles.Add());
      advance_in_run(operation, 1);
    }
  }
  wire.mutable_operation()->Swap(&singles);
}

std::string encode_entry(const v1::LedgerEntry& wire, Rules rules) {
  std::string bytes;
  bytes.reserve(1 + wire.ByteSizeLong());
  bytes.push_back(static_cast<char>(formats_of(rules).entry));
  wire.AppendToString(&bytes);
  return bytes;
}

Result<Entry> decode_entry(Lsn index, std::string_view bytes) {
  if (bytes.empty()) return Status(ErrorCode::kDataLoss, at_index(index) + " is empty");
  const auto version = static_cast<std::uint8_t>(bytes.front());
  const std::optional<Rules> rules = level_of_format(&Formats::entry, version);
  if (!rules) return unknown_format(at_index(index), &Formats::entry, version);
  ScratchArena arena;
  auto& wire = arena.make<v1::LedgerEntry>();
  bytes.remove_prefix(1);
  if (!wire.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) {
    return Status(ErrorCode::kDataLoss, at_index(index) + " cannot be read");
  }
  Entry entry{.index = index, .batches = {}, .rules = *rules};
  if (wire.has_clock_ms()) entry.clock = millis_from_wire(wire.clock_ms());
  entry.batches.reserve(static_cast<std::size_t>(wire.batch_size()));
  for (v1::LedgerBatch& from : *wire.mutable_batch()) {
    Batch& batch = entry.batches.emplace_back(Batch{Incarnation(from.incarnation()), {}});
    batch.commands.reserve(static_cast<std::size_t>(from.command_size()));
    for (v1::Command& command : *from.mutable_command()) {
      if (entry.rules < Rules::k5) forget_counts(command);
      Result<Command> decoded = decode_command(command);
      if (!decoded.ok()) {
        return Status(ErrorCode::kDataLoss, at_index(index) + ": " + decoded.status().message());
      }
      batch.commands.push_back(std::move(decoded).value());
      if (entry.rules >= Rules::k5) continue;
      forget_agent(batch.commands.back());
      forget_routing(batch.commands.back());
      forget_newer_fields(batch.commands.back());
    }
  }
  return entry;
}

}  // namespace baton::center
