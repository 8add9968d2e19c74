#include "tests/model/ledger/entry_bytes.h"

#include <algorithm>

#include "center/storage/command_codec.h"
#include "center/storage/entry_codec.h"
#include "center/storage/entry_level.h"
#include "common/compat/needs.h"

namespace baton::center::model {
namespace {

v1::LedgerEntry wire_of(const Entry& entry) {
  v1::LedgerEntry wire;
  if (entry.clock) wire.set_clock_ms(static_cast<std::uint64_t>(entry.clock->count()));
  encode_poll_steps(entry.poll_steps, wire);
  for (const Batch& from : entry.batches) {
    v1::LedgerBatch& batch = *wire.add_batch();
    batch.set_incarnation(from.incarnation.value());
    for (const Command& command : from.commands) encode_command(command, batch.add_command());
  }
  return wire;
}

}  // namespace

std::string bytes_of(const Entry& entry) { return encode_entry(wire_of(entry), entry.rules); }

Entry at_level(const Entry& entry, Rules rules) {
  if (rules == kRulesNewest) return entry;
  const auto is_refused = [rules](const v1::Command& command) {
    return !check_command(command).ok() || !need_of_command(command).is_met_at(rules);
  };
  v1::LedgerEntry wire = wire_of(entry);
  for (v1::LedgerBatch& batch : *wire.mutable_batch()) {
    auto& all = *batch.mutable_command();
    all.erase(std::remove_if(all.begin(), all.end(), is_refused), all.end());
  }
  const WallTime now{1'000'000};  // where the generator's wall clock starts
  return decode_entry(entry.index, encode_at_level(wire, rules, now)).value();
}

}  // namespace baton::center::model
