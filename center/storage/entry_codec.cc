#include "center/storage/entry_codec.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "center/storage/command_codec.h"
#include "center/storage/scratch_arena.h"
#include "common/base/wire/wire_fields.h"
#include "common/compat/formats.h"
#include "common/compat/needs.h"
#include "common/compat/newer_fields.h"

namespace baton::center {
namespace {

std::string at_index(Lsn index) { return "ledger entry " + std::to_string(index.value()); }

Result<Command> decode_at_level(const v1::Command& command, Rules rules) {
  if (rules != kRulesNewest) {
    const Need& need = need_of_command(command);
    if (!need.is_met_at(rules))
      return Status(ErrorCode::kDataLoss,
                    "its feature level is too low for " + std::string(need.what));
  }
  return decode_command(command);
}

}  // namespace

std::string encode_entry(const v1::LedgerEntry& wire, Rules rules) {
  std::string bytes;
  bytes.reserve(1 + wire.ByteSizeLong());
  bytes.push_back(static_cast<char>(formats_of(rules).entry));
  wire.AppendToString(&bytes);
  return bytes;
}

void encode_poll_steps(PollSteps steps, v1::LedgerEntry& wire) {
  std::ranges::sort(steps);
  std::uint64_t last = 0;
  for (const auto& [serial, begins] : steps)
    wire.add_poll_step(2 * (serial - std::exchange(last, serial)) + (begins ? 1 : 0));
}

std::string_view entry_or_empty(std::string_view bytes, Rules previous) {
  if (!bytes.empty()) return bytes;
  return {reinterpret_cast<const char*>(&formats_of(std::max(previous, Rules::k6)).entry), 1};
}

Result<Entry> decode_entry(Lsn index, std::string_view bytes, Rules previous) {
  if (bytes.empty()) return Status(ErrorCode::kDataLoss, at_index(index) + " is empty");
  const auto version = static_cast<std::uint8_t>(bytes.front());
  const std::optional<Rules> rules = level_of_format(&Formats::entry, version);
  if (!rules) return unknown_format(at_index(index), &Formats::entry, version);
  if (*rules < previous)
    return Status(ErrorCode::kDataLoss,
                  at_index(index) + " has a lower feature level than the one before it");
  ScratchArena arena;
  auto& wire = arena.make<v1::LedgerEntry>();
  bytes.remove_prefix(1);
  if (!wire.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) {
    return Status(ErrorCode::kDataLoss, at_index(index) + " cannot be read");
  }
  clear_newer_fields(wire, *rules);
  Entry entry{.index = index, .batches = {}, .rules = *rules};
  if (wire.has_clock_ms()) entry.clock = millis_from_wire(wire.clock_ms());
  if (*rules < Rules::k8 && !wire.poll_step().empty())
    return Status(ErrorCode::kDataLoss,
                  at_index(index) + ": its feature level is too low for polls");
  for (std::uint64_t serial = 0; const std::uint64_t step : wire.poll_step())
    entry.poll_steps.emplace_back(serial += step / 2, step % 2 == 1);
  entry.batches.reserve(static_cast<std::size_t>(wire.batch_size()));
  for (const v1::LedgerBatch& from : wire.batch()) {
    Batch& batch = entry.batches.emplace_back(Batch{Incarnation(from.incarnation()), {}});
    batch.commands.reserve(static_cast<std::size_t>(from.command_size()));
    for (const v1::Command& command : from.command()) {
      Result<Command> decoded = decode_at_level(command, *rules);
      if (!decoded.ok()) {
        return Status(ErrorCode::kDataLoss, at_index(index) + ": " + decoded.status().message());
      }
      batch.commands.push_back(std::move(decoded).value());
    }
  }
  return entry;
}

}  // namespace baton::center
