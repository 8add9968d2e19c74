#include "tests/formats/replay/effects_text.h"

#include <algorithm>
#include <sstream>

namespace baton::center {
namespace {

std::ostream& operator<<(std::ostream& out, ErrorCode code) { return out << to_string(code); }
std::ostream& operator<<(std::ostream& out, TaskState state) { return out << to_string(state); }
std::ostream& operator<<(std::ostream& out, const Uuid& id) { return out << to_string(id); }
std::ostream& operator<<(std::ostream& out, Millis time) { return out << time.count() << "ms"; }
std::ostream& operator<<(std::ostream& out, TaskId task) {
  return out << task.shard().value() << "." << task.offset().value();
}
template <class Tag, class Rep>
std::ostream& operator<<(std::ostream& out, StrongId<Tag, Rep> id) {
  return out << id.value();
}
std::ostream& operator<<(std::ostream& out, const ResultPlace& place) {
  return out << place.shard << "/" << place.lsn << "/" << place.bytes;
}
std::ostream& operator<<(std::ostream& out, const QueueRule& rule) {
  return out << rule.queue << (rule.ordered ? " ordered" : "")
             << (rule.limits_tasks ? " tasks" : "") << " " << rule.max_bytes;
}

// Writes the outcome of one command.
class OutcomeText {
 public:
  explicit OutcomeText(std::ostream& out) : out_(out) {}

  void operator()(const SimpleOutcome& outcome) { out_ << outcome.status.code(); }
  void operator()(const EnrollOutcome& outcome) {
    out_ << "enrolled " << outcome.status.code() << " " << outcome.cluster << " " << outcome.shard
         << " " << outcome.created_hi << " " << outcome.epoch;
  }
  void operator()(const RegisterOutcome& outcome) {
    out_ << "registered " << static_cast<int>(outcome.result) << " " << outcome.created_hi << " "
         << outcome.incarnation << " " << outcome.epoch << " " << outcome.life;
  }
  void operator()(const CreatedOutcome& outcome) {
    out_ << "created " << outcome.status.code() << " " << outcome.created_hi;
    for (const Winner& winner : outcome.winners) {
      out_ << ", " << winner.offset << " is " << winner.task << " " << winner.code;
      if (winner.duplicate) out_ << " duplicate " << winner.state;
    }
    for (const auto& [name, id] : outcome.queues) out_ << ", " << name << "=" << id;
  }
  void operator()(const AttachOutcome& outcome) {
    out_ << "attached " << outcome.status.code() << " " << outcome.conn_epoch;
    write(outcome.kept);
  }
  void operator()(const OperationsOutcome& outcome) {
    out_ << "operations";
    for (const OperationOutcome& one : outcome.outcomes)
      out_ << " " << one.seq << ":" << one.code << (one.finished_unknown ? "?" : "");
  }
  void operator()(const HeartbeatOutcome& outcome) {
    out_ << "beat " << outcome.status.code();
    write(outcome.lost);
  }
  void operator()(const ActOutcome& outcome) {
    out_ << "acted";
    for (const ActedItem& item : outcome.items)
      out_ << " " << item.status.code() << ":" << item.state;
  }
  void operator()(const PurgeOutcome& outcome) {
    out_ << "purged " << outcome.status.code() << " " << outcome.tasks;
  }
  void operator()(const BorrowOutcome& outcome) {
    out_ << "lent " << outcome.status.code() << " " << outcome.tasks << " " << outcome.bytes << " "
         << outcome.rule;
  }

 private:
  void write(const std::vector<Token>& tokens) {
    for (const Token token : tokens) out_ << " " << token;
  }

  std::ostream& out_;
};

void write(std::ostream& out, const Grant& grant) {
  out << "grant " << grant.task << " #" << grant.token << " to " << grant.session << "/"
      << grant.conn_epoch << " at " << grant.manager << " " << grant.line << "/" << grant.number
      << " attempt " << grant.attempt << " " << grant.lease << " expiries " << grant.expiries;
  if (grant.checkpoint || grant.checkpoint_token)
    out << " checkpoint " << grant.checkpoint << " #" << grant.checkpoint_token;
  if (grant.percent != 0 || !grant.progress.empty())
    out << " progress " << grant.percent << " " << grant.progress;
  out << "\n";
}

void write(std::ostream& out, const LostClaim& lost) {
  out << "lost " << lost.task << " #" << lost.token << " of " << lost.session << "/"
      << lost.conn_epoch << " at " << lost.manager << " " << static_cast<int>(lost.cause) << "\n";
}

void write(std::ostream& out, const Transition& transition) {
  out << transition.first;
  if (transition.count != 1) out << "+" << transition.count - 1;
  out << " " << transition.from << " > " << transition.to << " " << to_string(transition.cause);
  if (transition.token) out << " #" << transition.token;
  if (transition.session) out << " " << transition.session;
  out << "\n";
}

}  // namespace

std::string effects_text(const Effects& effects) {
  std::ostringstream out;
  for (const BatchEffects& batch : effects.batches) {
    out << "batch " << batch.status.code() << "\n";
    for (const Outcome& outcome : batch.outcomes) {
      std::visit(OutcomeText(out), outcome);
      out << "\n";
    }
  }
  for (const Grant& grant : effects.grants) write(out, grant);
  for (const LostClaim& lost : effects.lost) write(out, lost);
  for (const QueueRule& rule : effects.rules) out << "rule " << rule << "\n";
  for (const Transition& transition : effects.transitions) write(out, transition);
  if (effects.calendar_jumped) out << "calendar jumped\n";
  return std::move(out).str();
}

std::string first_difference(const std::string& recorded, const std::string& replayed) {
  if (recorded == replayed) return {};
  std::istringstream before(recorded);
  std::istringstream now(replayed);
  for (;;) {
    std::string was;
    std::string is;
    const bool had = static_cast<bool>(std::getline(before, was));
    const bool has = static_cast<bool>(std::getline(now, is));
    if (!had && !has) return {};  // Unreachable: only the line endings would differ.
    if (had != has || was != is)
      return "recorded: " + (had ? was : "nothing") + "\nreplayed: " + (has ? is : "nothing");
  }
}

}  // namespace baton::center
