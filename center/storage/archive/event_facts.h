// EventFacts: the data that the feed needs about an entry in addition to its transitions. The
// archive stores it for entries from Rules::k5 on.
//
//   facts     time u64, ms since 1970 | labels varint | labels |
//             for each transition the number of its label, from 0: varint; as runs, each
//             number is followed by how many more transitions have it: varint |
//             presences varint | presences | outputs varint | outputs |
//             from Rules::k6 on: timeouts varint | timeouts |
//             claims of lost agents varint | their tokens: varint each |
//             if any label has a user or signals follow, the user of each label: sized |
//             from Rules::k7 on: signals varint | signals
//             The empty lists at the end, from outputs on, are left out.
//   label     queue sized | type sized
//   presence  who u8 | up u8 | session, 16 bytes | consumer sized | manager sized |
//             for an agent: news u8 | for its heartbeat: load
//   load      cpu, memory, running, free slots: varint each | overloaded u8 | draining u8
//   output    transition, offset, length: varint each
//   timeout   token, limit in ms: varint each
//   signal    transition varint | task u64 | name sized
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
  std::string user{};
  friend auto operator<=>(const EventLabel&, const EventLabel&) = default;
};

struct EventFacts {
  WallTime time;  // Unlike the ledger's calendar, this advances between ticks.
  std::vector<EventLabel> labels;
  std::vector<std::uint32_t> label_of;  // For each transition, an index into `labels`.
  std::vector<Presence> presence;
  std::vector<NewOutput> outputs{};
  std::vector<TimedOut> timeouts{};
  std::vector<Token> agents_lost{};
  std::vector<NewSignal> signals{};

  [[nodiscard]] bool loses_agent(const Transition& transition) const;
  friend bool operator==(const EventFacts&, const EventFacts&) = default;
};

// Returns the facts of the entry that `ledger` has just applied, or nothing before Rules::k5.
std::optional<EventFacts> event_facts(const Entry& entry, const Effects& effects,
                                      const Ledger& ledger);
// The same for an earlier entry, after which Ledger::event_time() was `time`.
std::optional<EventFacts> event_facts(const Entry& entry, const Effects& effects,
                                      const Ledger& ledger, WallTime time);

void write_event_facts(ByteWriter& out, const EventFacts& facts);
// Marks `in` as failed if the bytes are not valid facts for that many transitions.
EventFacts read_event_facts(ByteReader& in, std::size_t transitions);

}  // namespace baton::center
