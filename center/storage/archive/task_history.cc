#include "center/storage/archive/task_history.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include "center/storage/archive/event_details.h"
#include "center/storage/entry_codec.h"

namespace baton::center {
namespace {

// Returns when the manager stored the shard's new tasks. This is more accurate than the ledger's
// calendar, which does not advance while the ledger is idle.
std::int64_t stored_ms(const Entry& entry, ShardId shard) {
  std::int64_t latest = 0;
  for (const Batch& batch : entry.batches) {
    for (const Command& command : batch.commands) {
      const auto* created = std::get_if<Created>(&command);
      if (created != nullptr && created->shard == shard)
        latest = std::max(latest, created->wall.ms);
    }
  }
  return latest;
}

}  // namespace

bool concerns(const Transition& transition, TaskId task) {
  return transition.first <= task && task.value() - transition.first.value() < transition.count;
}

Result<SessionName> find_session_name(const leveldb::RandomAccessFile& file,
                                      const SegmentInfo& segment, const SessionId& session,
                                      const ArchivedEntry& record,
                                      const FindSession& find_session) {
  const auto named_by = [&](const ArchivedEntry& entry) -> const SessionName* {
    const auto at = std::find_if(entry.names.begin(), entry.names.end(),
                                 [&](const SessionName& n) { return n.session == session; });
    return at == entry.names.end() ? nullptr : &*at;
  };
  if (const SessionName* name = named_by(record); name != nullptr) return *name;
  BATON_ASSIGN_OR_RETURN(const std::vector<std::uint32_t> places, find_session(session));
  for (std::size_t i = places.size(); i-- > 0;) {
    if (places[i] >= record.place) continue;
    BATON_ASSIGN_OR_RETURN(const ArchivedEntry entry,
                           read_archived_entry(file, segment, places[i]));
    if (const SessionName* name = named_by(entry); name != nullptr) return *name;
  }
  return SessionName{session, {}, {}};
}

std::string HistoryCursor::to_text() const {
  return std::to_string(index.value()) + "." + std::to_string(skip) + "." +
         (attempt ? std::to_string(*attempt) : "") + "." + std::to_string(latest_ms);
}

Result<HistoryCursor> HistoryCursor::parse(std::string_view text) {
  HistoryCursor cursor;
  if (text.empty()) return cursor;
  if (text.starts_with('@') && text.rfind('@') == 0)
    return parse(std::string(text.substr(1)) + ".0..0");
  const Status wrong(ErrorCode::kInvalidArgument, "not a cursor of a task's history");
  std::uint64_t numbers[4] = {};
  bool empty[4] = {};
  for (int i = 0; i < 4; ++i) {
    const std::size_t end = i == 3 ? text.size() : text.find('.');
    if (end == std::string_view::npos) return wrong;
    const std::string_view part = text.substr(0, end);
    text.remove_prefix(std::min(text.size(), end + 1));
    empty[i] = part.empty();
    const auto [stop, error] = std::from_chars(part.data(), part.data() + part.size(), numbers[i]);
    const bool whole = error == std::errc{} && stop == part.data() + part.size();
    if (!whole && !(i == 2 && empty[i])) return wrong;
  }
  if (numbers[0] == 0 || numbers[1] > UINT32_MAX || numbers[2] > UINT32_MAX ||
      numbers[3] > INT64_MAX)
    return wrong;
  cursor.index = Lsn(numbers[0]);
  cursor.skip = static_cast<std::uint32_t>(numbers[1]);
  if (!empty[2]) cursor.attempt = static_cast<std::uint32_t>(numbers[2]);
  cursor.latest_ms = static_cast<std::int64_t>(numbers[3]);
  return cursor;
}

Result<bool> TaskHistoryReader::read(leveldb::Env& env, const SegmentInfo& segment,
                                     const std::vector<std::uint32_t>& places,
                                     const FindSession& find_session, std::size_t& reads_left) {
  if (next_place_ >= places.size()) return true;
  BATON_ASSIGN_OR_RETURN(const std::unique_ptr<leveldb::RandomAccessFile> file,
                         open_segment_file(env, segment.path));
  const auto name_of = [&](const SessionId& session, const ArchivedEntry& record) {
    return find_session_name(*file, segment, session, record, find_session);
  };
  for (; reads_left > 0 && next_place_ < places.size(); --reads_left) {
    if (full()) return true;
    BATON_ASSIGN_OR_RETURN(const ArchivedEntry record,
                           read_archived_entry(*file, segment, places[next_place_]));
    BATON_RETURN_IF_ERROR(add(record, name_of));
    if (cursor_.index > record.index || record.index < position()) ++next_place_;
  }
  return full() || next_place_ >= places.size();
}

void TaskHistoryReader::pass(Lsn last) {
  next_place_ = 0;
  if (cursor_.index > last) return;
  cursor_.index = last.next();
  cursor_.skip = 0;
}

Status TaskHistoryReader::add(
    const ArchivedEntry& record,
    const std::function<Result<SessionName>(const SessionId&, const ArchivedEntry&)>& name_of) {
  if (record.index < cursor_.index) return Status();
  if (record.index > cursor_.index) cursor_.skip = 0;
  cursor_.index = record.index;
  BATON_ASSIGN_OR_RETURN(const Entry entry, decode_entry(record.index, record.entry));
  std::uint32_t seen = 0;
  for (const Transition& transition : record.transitions) {
    // Starts and output appear only in the feed.
    if (transition.cause == Cause::kStarted || transition.cause == Cause::kOutput) continue;
    if (!concerns(transition, task_) || ++seen <= cursor_.skip) continue;
    if (full()) return Status();
    HistoryEvent event = event_of(record, entry, transition);
    if (transition.session) {
      BATON_ASSIGN_OR_RETURN(const SessionName name, name_of(transition.session, record));
      event.consumer = name.consumer;
      event.manager = name.manager;
    }
    event_bytes_ += 128 + event.consumer.size() + event.manager.size() + event.reason.size() +
                    event.label.user.size();
    events_.push_back(std::move(event));
    cursor_.skip = seen;
  }
  cursor_.index = record.index.next();
  cursor_.skip = 0;
  return Status();
}

HistoryEvent TaskHistoryReader::event_of(const ArchivedEntry& record, const Entry& entry,
                                         const Transition& transition) {
  HistoryEvent event;
  event.index = record.index;
  event.term = record.term;
  event.times = record.times;
  event.transition = transition;
  event.transition.first = task_;
  event.transition.count = 1;
  // The last tick of a restored ledger is as old as its backup, and a signal may find the ledger idle.
  if ((transition.cause == Cause::kRestored || is_note(transition)) && record.facts)
    event.times.calendar = std::max(event.times.calendar, record.facts->time);
  if (transition.from == TaskState::kNone) {
    WallTime stored{stored_ms(entry, task_.shard())};
    if (record.facts && record.facts->time.ms != 0 && is_from_future(stored, record.facts->time))
      stored = record.facts->time;
    event.times.calendar = std::max(event.times.calendar, stored);
  }
  if (event.times.calendar.ms != 0) {
    // Small differences between clocks are evened out, but a calendar that was set back shows.
    if (is_from_future({cursor_.latest_ms}, event.times.calendar) && record.facts &&
        is_from_future({cursor_.latest_ms}, record.facts->time))
      cursor_.latest_ms = 0;
    cursor_.latest_ms = std::max(cursor_.latest_ms, event.times.calendar.ms);
    event.times.calendar.ms = cursor_.latest_ms;
  }
  const bool created = transition.from == TaskState::kNone && !is_note(transition);
  // A redrive resets the attempt count.
  if (created || transition.cause == Cause::kRedriven) cursor_.attempt = 0;
  const bool granted =
      transition.to == TaskState::kClaimed && transition.from != TaskState::kClaimed;
  if (granted && cursor_.attempt) ++*cursor_.attempt;
  const bool of_claim = transition.to == TaskState::kClaimed ||
                        (transition.from == TaskState::kClaimed && !is_note(transition));
  if (of_claim && cursor_.attempt) event.attempt = *cursor_.attempt;
  event.uncertain = attempt_end(event.transition, entry) == AttemptEnd::kUncertain;
  if (cursor_.attempt && *cursor_.attempt > 0 && takes_attempt_back(event.transition, entry))
    --*cursor_.attempt;
  const auto place = static_cast<std::size_t>(&transition - record.transitions.data());
  if (record.facts) event.label = record.facts->labels[record.facts->label_of[place]];
  EventDetails details =
      details_of(entry, event.transition, place, record.facts ? &*record.facts : nullptr);
  event.reason = std::move(details.reason);
  event.result_bytes = details.result_bytes;
  event.result_cut = details.result_cut;
  event.writer_killed = details.writer_killed;
  event.agent_lost = record.facts && record.facts->loses_agent(transition);
  return event;
}

HistoryPage TaskHistoryReader::take(bool more) {
  HistoryPage page;
  page.events = std::move(events_);
  if (more) page.next = cursor_.to_text();
  return page;
}

}  // namespace baton::center
