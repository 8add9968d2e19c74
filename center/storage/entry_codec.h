// Encodes a log entry as a version byte followed by a serialized v1::LedgerEntry. The version
// selects the Rules under which the entry is applied (command.h).
//
// See docs/internals/storage-format.md for the layout and tests/formats for golden bytes.
#pragma once

#include <string>
#include <string_view>

#include "proto/storage.pb.h"

#include "center/core/command.h"
#include "common/base/status.h"

namespace baton::center {

std::string encode_entry(const v1::LedgerEntry& wire, Rules rules = kRulesNewest);

using PollSteps = decltype(Entry::poll_steps);
// Sorts the steps by session. Of one session's steps, the end comes before the beginning.
void encode_poll_steps(PollSteps steps, v1::LedgerEntry& wire);

// The log hands out its own entries without bytes. To the ledger and the archive each is an entry without
// commands, of the rules of the `previous` one, or of the first that allow several centers.
std::string_view entry_or_empty(std::string_view bytes, Rules previous);

// Fails with unsupported_version if no level writes the version. Fails with data_loss if the bytes
// are malformed, hold a command above their level, or have older rules than the `previous` entry.
Result<Entry> decode_entry(Lsn index, std::string_view bytes, Rules previous = Rules::k1);

}  // namespace baton::center
