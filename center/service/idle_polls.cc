#include "center/service/idle_polls.h"

#include <algorithm>
#include <utility>

#include "common/base/wire/wire_uuid.h"

namespace baton::center {
namespace {

// Returns true if the command is what a step does for `old`, which is one demand of a poll of `size`.
bool is_repeated(const v1::Command& command, bool begins, const SessionId& session,
                 const SessionDemand& old, std::uint64_t size) {
  const auto names = [&](const auto& wire, std::uint64_t line) {
    return SessionId(from_wire(wire.session())) == session &&
           wire.conn_epoch() == old.conn_epoch.value() && wire.line() == line;
  };
  if (!begins) return command.has_end_wait() && names(command.end_wait(), old.line.value());
  const v1::SessionDemand& demand = command.demand();
  return command.has_demand() && names(demand, old.line.value() + size) &&
         demand.queue() == old.queue && Millis(demand.lease_ms()) == old.lease &&
         demand.total() == old.total && demand.task() == 0;
}

}  // namespace

int IdlePolls::absorb(const v1::ChannelCommands& request, int first, const CommandFramePtr& frame) {
  const v1::Command& command = request.command(first);
  const bool begins = command.has_demand();
  if (!begins && !command.has_end_wait()) return 0;
  const SessionId session(
      from_wire(begins ? command.demand().session() : command.end_wait().session()));
  const ConnEpoch conn_epoch(begins ? command.demand().conn_epoch()
                                    : command.end_wait().conn_epoch());
  Unapplied& unapplied = unapplied_[session];
  // A step must not overtake the session's commands, and needs the poll that the ledger will have.
  if (unapplied.frame.expired() && unapplied.begins_in <= proposer_.answered()) {
    SessionView view =
        ledger_.resync(session, conn_epoch, frame->incarnation, GrantNumber(UINT64_MAX));
    const int size = static_cast<int>(view.poll.size());
    bool repeats = size > 0 && size <= request.command_size() - first;
    for (int at = first; const SessionDemand& old : view.poll)
      repeats =
          repeats && is_repeated(request.command(at++), begins, session, old, view.poll.size());
    if (repeats && (begins ? begin(std::move(view), unapplied) : end(view, unapplied))) return size;
  }
  unapplied.frame = frame;
  return 0;
}

bool IdlePolls::end(const SessionView& view, Unapplied& unapplied) {
  if (view.grants.value() >= view.credit_total) return false;  // It does not wait.
  proposer_.push_poll_step(view.serial, false);
  unapplied.ends_in = next_entry();
  return true;
}

bool IdlePolls::begin(SessionView view, Unapplied& unapplied) {
  const auto exists = [this](const SessionDemand& old) {
    return ledger_.knows_queue_name(old.queue);
  };
  if (!std::ranges::all_of(view.poll, exists)) return false;
  unapplied.poll = std::move(view.poll);
  if (may_get_task(unapplied)) return false;
  proposer_.push_poll_step(view.serial, true);
  unapplied.begins_in = next_entry();
  return true;
}

// While the ledger still has the poll before, the tasks that are ready are held back, as by a rate.
bool IdlePolls::may_get_task(const Unapplied& unapplied) const {
  return std::ranges::any_of(unapplied.poll, [&](const SessionDemand& demand) {
    const Result<QueueDetailView> found = ledger_.find_queue(demand.queue);
    if (!found.ok()) return false;
    const QueueView& queue = found.value().queue;
    const bool is_offered = unapplied.ends_in == next_entry() && queue.waiting > 0;
    return queue.ready > 0 && !queue.paused && !is_offered;
  });
}

void IdlePolls::after_entry() {
  std::erase_if(unapplied_, [this](const auto& item) {
    const Unapplied& one = item.second;
    if (one.begins_in == next_entry() && may_get_task(one)) proposer_.hurry();
    return one.frame.expired() && std::max(one.ends_in, one.begins_in) <= proposer_.answered();
  });
}

// An end and a beginning in one entry change nothing that a list shows.
void IdlePolls::when_written(Closure done) {
  std::uint64_t entries = 0;
  for (const auto& [session, one] : unapplied_) {
    if (one.ends_in != one.begins_in) entries = std::max({entries, one.ends_in, one.begins_in});
  }
  if (entries == next_entry()) proposer_.hurry();
  proposer_.when_answered(entries, std::move(done));
}

}  // namespace baton::center
