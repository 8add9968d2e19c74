#include "center/service/entry_recorder.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "center/storage/archive/event_facts.h"

namespace baton::center {
namespace {

// Returns true only if the command cannot rename, move or remove a session.
bool keeps_session_names(const Command& command) {
  return std::holds_alternative<Created>(command) ||
         std::holds_alternative<SessionOperations>(command) ||
         std::holds_alternative<SessionDemand>(command) ||
         std::holds_alternative<SessionEndWait>(command);
}

}  // namespace

EntryRecorder::EntryRecorder(Loop& loop, Logger& logger, Ledger& ledger, Archive& archive,
                             EventFeed& feed)
    : loop_(loop), logger_(logger), ledger_(ledger), archive_(archive), feed_(feed) {
  auditor_.begin_at(ledger);
}

const Effects& EntryRecorder::apply(Entry entry, Term term, std::string_view bytes) {
  // The archive asks the ledger for names, which must still be those of the waiting entries.
  const bool keeps_names = std::ranges::all_of(entry.batches, [](const Batch& batch) {
    return std::ranges::all_of(batch.commands, keeps_session_names);
  });
  if (!keeps_names || count_ == kWaitingMax) catch_up();

  Waiting& waiting = waiting_[count_++];
  ledger_.apply(entry, waiting.effects);
  waiting.entry = std::move(entry);
  waiting.term = term;
  waiting.bytes = bytes;
  waiting.times = ledger_.times();
  waiting.event_time = ledger_.event_time();
  if (!std::exchange(posted_, true)) {
    loop_.post_last(gate_.on_loop([this] {
      posted_ = false;
      catch_up();
    }));
  }
  return waiting.effects;
}

void EntryRecorder::catch_up() {
  for (std::size_t i = 0; i < count_; ++i) {
    record(waiting_[i]);
    waiting_[i].entry.batches.clear();
  }
  count_ = 0;
}

void EntryRecorder::record(const Waiting& waiting) {
  const auto& [entry, term, bytes, effects, times, event_time] = waiting;
  AppliedEntry applied{entry.index, term, bytes, entry, effects.transitions, times};
  applied.facts = event_facts(entry, effects, ledger_, event_time);
  archive_.append(applied);
  feed_.add(applied);
  if (auditor_.check(entry.index, effects.transitions, effects.rated) == 0) return;
  // The logger rate-limits repeated events.
  logger_.error("audit violation", {kv("index", entry.index), kv("what", auditor_.last().what),
                                    kv("violations", auditor_.violations()),
                                    kv("hint",
                                       "a guarantee may be broken: keep this log and the data "
                                       "directory; see docs/runbooks/audit-violation.md")});
}

}  // namespace baton::center
