// NackWish: how a failed command wants its task to be nacked, parsed from BATON_NACK_FILE. The file
// has one instruction per line; if one is repeated, the last wins.
//
// "reason TEXT" replaces "exit code N" as the reason. It is cut at 1,024 bytes.
// "delay DURATION" replaces the queue's backoff.
// "dead" makes the task dead at once, without further attempts.
#pragma once

#include <bitset>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "client/consumer.h"

namespace baton::exec {

// The rest of a longer file is ignored.
inline constexpr std::size_t kNackFileBytesMax = std::size_t{64} << 10;

struct NackWish {
  std::optional<std::string> reason;
  client::NackOptions options;
  // A warning for each invalid line, which is skipped.
  std::vector<std::string> complaints;
};

NackWish parse_nack_wish(std::string_view text);

// Parses a list such as "3,4". Returns invalid_argument unless every code is between 1 and 255.
using ExitCodes = std::bitset<256>;
Result<ExitCodes> parse_exit_codes(std::string_view text);

}  // namespace baton::exec
