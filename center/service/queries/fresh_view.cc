#include "center/service/queries/fresh_view.h"

#include <algorithm>
#include <iterator>

namespace baton::center {

FreshView::FreshView(Loop& loop, const LedgerHost& host, Ask ask)
    : loop_(loop), host_(host), ask_(std::move(ask)) {}

bool FreshView::wait(MonoTime deadline, Closure done) {
  if (waiting_ >= kWaitingMax) return false;
  ++waiting_;
  const MonoTime now = loop_.now();
  if (rounds_.empty() || rounds_.back().number != 0) rounds_.emplace_back();
  rounds_.back().waiting.push_back({std::min(deadline, now + kPatience), std::move(done)});
  if (rounds_.size() == 1 || now >= asked_at_ + kGather) ask(rounds_.back());
  settle();
  return true;
}

void FreshView::ask(Round& round) {
  round.number = ++last_number_;
  asked_at_ = loop_.now();
  for (const Incarnation manager : host_.ledger().online()) {
    if (ask_(manager, round.number) != Asked::kCannotTell) round.silent.insert(manager);
  }
}

void FreshView::on_beat(Incarnation manager, std::uint64_t asked, const Ends& ends) {
  if (rounds_.empty()) return;
  for (Round& round : rounds_) {
    if (round.number == 0 || round.number > asked || round.silent.erase(manager) == 0) continue;
    for (const auto& [shard, end] : ends) round.ends[shard] = std::max(round.ends[shard], end);
  }
  settle();
}

void FreshView::on_connected(Incarnation manager) {
  for (Round& round : rounds_) {
    const bool cannot_tell =
        round.silent.contains(manager) && ask_(manager, round.number) == Asked::kCannotTell;
    if (cannot_tell) round.silent.erase(manager);
  }
}

void FreshView::on_applied() {
  if (!rounds_.empty()) settle();
}

bool FreshView::is_over(Round& round) const {
  const Ledger& ledger = host_.ledger();
  std::erase_if(round.silent, [&](Incarnation manager) { return !ledger.is_online(manager); });
  return round.silent.empty() &&
         std::all_of(round.ends.begin(), round.ends.end(),
                     [&](const auto& end) { return ledger.created_hi(end.first) >= end.second; });
}

// The callbacks run last, because they may call wait().
void FreshView::settle() {
  const MonoTime now = loop_.now();
  std::vector<Closure> done;
  for (auto round = rounds_.begin(); round != rounds_.end();) {
    const bool over = round->number != 0 && is_over(*round);
    std::erase_if(round->waiting, [&](Waiter& waiter) {
      if (!over && waiter.deadline > now) return false;
      done.push_back(std::move(waiter.done));
      return true;
    });
    round = round->waiting.empty() ? rounds_.erase(round) : std::next(round);
  }
  waiting_ -= done.size();
  arm();
  for (const Closure& run : done) run();
}

void FreshView::arm() {
  loop_.cancel(std::exchange(timer_, 0));
  if (rounds_.empty()) return;
  MonoTime next = MonoTime::max();
  for (const Round& round : rounds_) {
    for (const Waiter& waiter : round.waiting) next = std::min(next, waiter.deadline);
  }
  if (rounds_.back().number == 0)
    next = std::min(next, rounds_.size() == 1 ? loop_.now() : asked_at_ + kGather);
  timer_ = loop_.call_at(next, gate_.on_loop([this] {
    timer_ = 0;
    const bool gathered = !rounds_.empty() && rounds_.back().number == 0 &&
                          (rounds_.size() == 1 || loop_.now() >= asked_at_ + kGather);
    if (gathered) ask(rounds_.back());
    settle();
  }));
}

void FreshView::stop() {
  loop_.cancel(std::exchange(timer_, 0));
  rounds_.clear();
  waiting_ = 0;
}

}  // namespace baton::center
