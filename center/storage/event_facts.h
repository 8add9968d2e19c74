// EventFacts: what the feed must know of an entry beside its transitions. The archive keeps them
// for entries from Rules::k3 on.
//
//   facts     time u64, ms since 1970 | labels varint | labels |
//             for each transition the number of its label, from 0: varint |
//             presences varint | presences
//   label     queue sized | type sized
//   presence  who u8 | up u8 | session, 16 bytes | consumer sized | manager sized
#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "center/core/effects.h"
#include "common/base/bytes.h"

namespace baton::center {

class Ledger;

struct EventLabel {
  std::string queue;
  std::string type;
  friend auto operator<=>(const EventLabel&, const EventLabel&) = default;
};

struct EventFacts {
  WallTime time;  // unlike the ledger's calendar it also moves between ticks
  std::vector<EventLabel> labels;
  std::vector<std::uint32_t> label_of;  // for each transition: its place in `labels`
  std::vector<Presence> presence;
  friend bool operator==(const EventFacts&, const EventFacts&) = default;
};

// Of the entry that `ledger` has just applied. Nothing for an entry of older rules.
std::optional<EventFacts> event_facts(const Entry& entry, const Effects& effects,
                                      const Ledger& ledger);

void write_event_facts(ByteWriter& out, const EventFacts& facts);
// `in` fails when the bytes are not the facts of so many transitions.
EventFacts read_event_facts(ByteReader& in, std::size_t transitions);

}  // namespace baton::center
