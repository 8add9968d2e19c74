#include "center/storage/archive/event_facts.h"

#include <algorithm>
#include <map>
#include <tuple>
#include <utility>
#include <variant>

#include "center/core/ledger.h"

namespace baton::center {
namespace {

// A new ledger has had no tick yet, so fall back on the time in TermStart.
WallTime time_of_entry(const Entry& entry, WallTime time) {
  if (time.ms != 0) return time;
  for (const Batch& batch : entry.batches) {
    for (const Command& command : batch.commands) {
      if (const auto* start = std::get_if<TermStart>(&command)) return start->wall;
    }
  }
  return {};
}

void write_agent_news(ByteWriter& out, const Presence& presence) {
  out.u8(static_cast<std::uint8_t>(presence.news));
  if (presence.news != AgentNews::kHeartbeat) return;
  const AgentLoad& load = presence.load;
  for (const std::uint32_t number :
       {load.cpu_percent, load.memory_percent, load.running, load.free_slots})
    out.varint(number);
  out.u8(load.overloaded ? 1 : 0);
  out.u8(load.draining ? 1 : 0);
}

void read_agent_news(ByteReader& in, Presence& presence) {
  presence.news = static_cast<AgentNews>(in.u8());
  if (presence.news != AgentNews::kHeartbeat) return;
  AgentLoad& load = presence.load;
  for (std::uint32_t* number :
       {&load.cpu_percent, &load.memory_percent, &load.running, &load.free_slots})
    *number = static_cast<std::uint32_t>(in.varint_max(UINT32_MAX));
  load.overloaded = in.u8() != 0;
  load.draining = in.u8() != 0;
}

}  // namespace

std::optional<EventFacts> event_facts(const Entry& entry, const Effects& effects,
                                      const Ledger& ledger) {
  return event_facts(entry, effects, ledger, ledger.event_time());
}

std::optional<EventFacts> event_facts(const Entry& entry, const Effects& effects,
                                      const Ledger& ledger, WallTime time) {
  if (entry.rules < Rules::k5) return std::nullopt;
  EventFacts facts{
      time_of_entry(entry, time), {}, {}, effects.presence, effects.outputs, effects.timeouts};
  facts.agents_lost = effects.agents_lost;
  facts.signals = effects.signals;
  facts.label_of.reserve(effects.transitions.size());
  const auto key_of = [](const Transition& t) { return std::tuple(t.queue, t.type, t.user); };
  std::map<std::tuple<QueueId, std::uint32_t, std::uint32_t>, std::uint32_t> places;
  const auto end = effects.transitions.end();
  for (auto at = effects.transitions.begin(); at != end;) {
    const Transition& transition = *at;
    const auto [place, is_new] =
        places.try_emplace(key_of(transition), static_cast<std::uint32_t>(places.size()));
    if (is_new) {
      facts.labels.push_back({std::string(ledger.queue_name(transition.queue)),
                              std::string(effects.type_of(transition)),
                              std::string(effects.user_of(transition))});
    }
    while (at != end && key_of(*at) == key_of(transition)) ++at;
    facts.label_of.resize(static_cast<std::size_t>(at - effects.transitions.begin()),
                          place->second);
  }
  return facts;
}

bool EventFacts::loses_agent(const Transition& transition) const {
  return transition.cause == Cause::kExpired &&
         std::ranges::find(agents_lost, transition.token) != agents_lost.end();
}

void write_event_facts(ByteWriter& out, const EventFacts& facts) {
  out.u64(static_cast<std::uint64_t>(facts.time.ms));
  out.varint(facts.labels.size());
  for (const EventLabel& label : facts.labels) {
    out.sized(label.queue);
    out.sized(label.type);
  }
  for (auto at = facts.label_of.begin(); at != facts.label_of.end();) {
    const std::uint32_t label = *at++;
    out.varint(label);
    std::uint64_t more = 0;
    for (; at != facts.label_of.end() && *at == label; ++at) ++more;
    out.varint(more);
  }
  out.varint(facts.presence.size());
  for (const Presence& presence : facts.presence) {
    out.u8(static_cast<std::uint8_t>(presence.who));
    out.u8(presence.up ? 1 : 0);
    out.uuid(presence.session);
    out.sized(presence.consumer);
    out.sized(presence.manager);
    if (presence.who == Presence::Who::kAgent) write_agent_news(out, presence);
  }
  const bool has_users =
      !facts.signals.empty() || std::ranges::any_of(facts.labels, [](const EventLabel& label) {
        return !label.user.empty();
      });
  const bool ends_with_timeouts = facts.agents_lost.empty() && !has_users;
  if (facts.outputs.empty() && facts.timeouts.empty() && ends_with_timeouts) return;
  out.varint(facts.outputs.size());
  for (const NewOutput& output : facts.outputs) {
    out.varint(output.transition);
    out.varint(output.offset);
    out.varint(output.length);
  }
  if (facts.timeouts.empty() && ends_with_timeouts) return;
  out.varint(facts.timeouts.size());
  for (const TimedOut& timeout : facts.timeouts) {
    out.varint(timeout.token.value());
    out.varint(static_cast<std::uint64_t>(timeout.limit.count()));
  }
  if (ends_with_timeouts) return;
  out.varint(facts.agents_lost.size());
  for (const Token token : facts.agents_lost) out.varint(token.value());
  if (!has_users) return;
  for (const EventLabel& label : facts.labels) out.sized(label.user);
  if (facts.signals.empty()) return;
  out.varint(facts.signals.size());
  for (const NewSignal& signal : facts.signals) {
    out.varint(signal.transition);
    out.u64(signal.task.value());
    out.sized(signal.name);
  }
}

EventFacts read_event_facts(ByteReader& in, std::size_t transitions) {
  EventFacts facts;
  facts.time.ms = static_cast<std::int64_t>(in.u64());
  for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left) {
    EventLabel& label = facts.labels.emplace_back();
    label.queue = in.sized();
    label.type = in.sized();
  }
  facts.label_of.reserve(transitions);
  while (facts.label_of.size() < transitions && in.ok()) {
    const std::uint64_t label = in.varint();
    if (label >= facts.labels.size()) in.fail();
    const std::size_t size = facts.label_of.size() + 1;
    const std::uint64_t more = in.varint_max(transitions - size);
    facts.label_of.resize(size + more, static_cast<std::uint32_t>(label));
  }
  for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left) {
    Presence& presence = facts.presence.emplace_back();
    presence.who = static_cast<Presence::Who>(in.u8());
    presence.up = in.u8() != 0;
    presence.session = SessionId(in.uuid());
    presence.consumer = in.sized();
    presence.manager = in.sized();
    if (presence.who == Presence::Who::kAgent) read_agent_news(in, presence);
  }
  for (std::uint64_t left = in.remaining() > 0 ? in.varint() : 0; left > 0 && in.ok(); --left) {
    NewOutput& output = facts.outputs.emplace_back();
    output.transition = in.varint();
    output.offset = in.varint();
    output.length = static_cast<std::uint32_t>(in.varint_max(UINT32_MAX));
  }
  for (std::uint64_t left = in.remaining() > 0 ? in.varint() : 0; left > 0 && in.ok(); --left) {
    TimedOut& timeout = facts.timeouts.emplace_back();
    timeout.token = Token(in.varint());
    timeout.limit = Millis(static_cast<std::int64_t>(in.varint_max(INT64_MAX)));
  }
  for (std::uint64_t left = in.remaining() > 0 ? in.varint() : 0; left > 0 && in.ok(); --left)
    facts.agents_lost.emplace_back(in.varint());
  if (in.remaining() == 0) return facts;
  for (EventLabel& label : facts.labels) label.user = in.sized();
  for (std::uint64_t left = in.remaining() > 0 ? in.varint() : 0; left > 0 && in.ok(); --left) {
    NewSignal& signal = facts.signals.emplace_back();
    signal.transition = in.varint();
    signal.task = TaskId(in.u64());
    signal.name = in.sized();
  }
  return facts;
}

}  // namespace baton::center
