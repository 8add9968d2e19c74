#include "center/service/entry_proposer.h"

namespace baton::center {

void EntryProposer::start() {
  started_ = true;
  continue_in_flight_ = false;
  ++turn_;
  proposed_ = in_flight_ = 0;
}

void EntryProposer::stop() {
  started_ = false;
  ++turn_;
  in_flight_ = 0;
  hurried_ = false;
  steps_.clear();
  waiting_.clear();
  queue_.clear();
}

void EntryProposer::push(CommandFramePtr frame) {
  queue_.push(std::move(frame));
  schedule_pump();
}

void EntryProposer::push_own(const Command& command, OwnDone done) {
  queue_.push_own(command, std::move(done));
  schedule_pump();
}

void EntryProposer::hurry() {
  hurried_ = true;
  schedule_pump();
}

void EntryProposer::when_answered(std::uint64_t entries, Closure done) {
  if (answered() >= entries) return done();
  waiting_.emplace(entries, std::move(done));
}

void EntryProposer::continue_jobs() {
  if (!started_ || continue_in_flight_) return;
  if (!host_.ledger().wants_continue()) return;
  continue_in_flight_ = true;
  push_own(Continue{}, [this](Lsn, const Outcome*) {
    continue_in_flight_ = false;
    continue_jobs();
  });
}

void EntryProposer::schedule_pump() {
  if (std::exchange(pump_posted_, true)) return;
  loop_.post(gate_.on_loop([this] {
    pump_posted_ = false;
    pump();
  }));
}

bool EntryProposer::may_propose() const {
  // Commands that waited would share an entry with the next Continue, and wait for its work.
  if (continue_in_flight_) return in_flight_ < ProposalWindow::kUncommittedMax;
  return window_.may_propose(in_flight_, {.tasks = queue_.weight()}, loop_.now());
}

void EntryProposer::pump() {
  while (host_.serving() && (hurried_ || !queue_.empty()) && may_propose()) {
    // A tick spends the entry's budget on unfinished jobs, as a Continue does. While there are such
    // jobs, the entries between two Continues stay short.
    if (queue_.has_own() || !continue_in_flight_) before_entry_();
    MergedEntry merged = queue_.empty() ? MergedEntry() : queue_.take();
    if (!steps_.empty()) encode_poll_steps(std::exchange(steps_, {}), merged.entry);
    hurried_ = false;
    ++proposed_;
    ++in_flight_;
    window_.proposed(loop_.now());
    v1::LedgerEntry entry = std::exchange(merged.entry, {});
    const std::uint32_t work = merged.work;
    auto done = [this, merged = std::move(merged), turn = turn_](Lsn index,
                                                                 const Effects* effects) {
      if (turn == turn_) --in_flight_;
      entry_done(merged, index, turn == turn_ ? effects : nullptr);
    };
    host_.propose(std::move(entry), std::move(done), work);
  }
}

void EntryProposer::entry_done(const MergedEntry& merged, Lsn index, const Effects* effects) {
  for (std::size_t i = 0; i < merged.shares.size(); ++i) {
    const MergedEntry::Share& share = merged.shares[i];
    for (std::size_t k = 0; k < share.done.size(); ++k) {
      if (share.done[k]) share.done[k](index, effects ? &effects->batches[i].outcomes[k] : nullptr);
    }
  }
  if (effects == nullptr) return;
  applied_(merged, index, *effects);
  while (!waiting_.empty() && waiting_.begin()->first <= answered())
    waiting_.extract(waiting_.begin()).mapped()();
  if (hurried_ || !queue_.empty()) schedule_pump();
}

}  // namespace baton::center
