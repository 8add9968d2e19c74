// Counters of a client's activity. They never decrease.
#pragma once

#include <cstdint>

namespace baton::client {

struct ClientMetrics {
  std::uint64_t connections_opened = 0;  // successful handshakes
  std::uint64_t connections_lost = 0;    // connections that closed while in use

  std::uint64_t produced_confirmed = 0;
  std::uint64_t produced_failed = 0;
  std::uint64_t produced_unknown = 0;
  std::uint64_t produce_requests = 0;
  std::uint64_t produce_repeats = 0;  // tasks resent after a lost connection or an error
  std::uint64_t produce_moved = 0;    // resends that the ledger had to check for duplicates

  std::uint64_t deliveries = 0;
  std::uint64_t deliveries_dropped = 0;  // stale or duplicate; not passed to the handler
  std::uint64_t grants_died = 0;
  std::uint64_t attaches = 0;
  std::uint64_t operations_answered = 0;
  std::uint64_t operations_repeated = 0;  // resent after a reconnect or retry_later
  std::uint64_t claims_superseded = 0;    // lost while the handler had them open
  std::uint64_t heartbeats_sent = 0;
  std::uint64_t heartbeats_answered = 0;  // heartbeats that the ledger committed

  std::uint64_t queries = 0;
};

}  // namespace baton::client
