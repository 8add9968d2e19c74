#include "programs/baton/chaos/chaos.h"

#include "common/base/limits.h"
#include "common/base/messages.h"

namespace baton::commands {
namespace {

constexpr std::size_t kChaosHitsMax = 100'000;
// The ledger keeps the outcome of each such seq for as long as it keeps the session.
constexpr std::size_t kChaosSeqsOfSessionMax = kSessionOutcomesMax / 2;
constexpr std::uint64_t kChaosSeqs = std::uint64_t{1} << 62;
// A client waits ever longer to reconnect, up to 10 s, until a connection has lasted for a second.
// So one that may replace a cut one is spared for a little longer than that.
constexpr Duration kReconnectsWithin = std::chrono::seconds(1);
constexpr Duration kSparedFor = std::chrono::milliseconds(1500);
constexpr Duration kFateAskedWithin = std::chrono::seconds(5);

std::string fate_of_ack(std::optional<ErrorCode> code) {
  if (!code) return "no late ack";
  return *code == ErrorCode::kOk ? "its ack was in time" : "late ack refused";
}

}  // namespace

Duration Chaos::draw_delay() {
  if (is_calm_ || plan.delay == Millis(0)) return Duration(0);
  ++delays_;
  return Duration(random_.below(static_cast<std::uint64_t>(Duration(plan.delay).count())));
}

void Chaos::count_cut() {
  ++cuts_;
  last_cut_ = loop.now();
}

MonoTime Chaos::spare_until() const {
  const MonoTime now = loop.now();
  return cuts_ > 0 && now - last_cut_ < kReconnectsWithin ? now + kSparedFor : now;
}

bool Chaos::draws_cut() { return !is_calm_ && random_.below(ChaosPlan::kWhole) < plan.cut; }

void Chaos::on_delivery(SessionId session, const std::string& queue, TaskId task, Token token) {
  if (const auto hit = hits_.find(task); hit != hits_.end()) return void(++hit->second.deliveries);
  // By the task alone, so that a seed hits the same ones however they are delivered.
  Random own(Random(seed).next() ^ Random(task.value()).next());
  if (is_calm_ || own.below(ChaosPlan::kWhole) >= plan.again || hits_.size() == kChaosHitsMax ||
      seqs_of_[session] == kChaosSeqsOfSessionMax)
    return;
  hits_[task] = {token, queue};
  if (hits_.size() == kChaosHitsMax) print_message("chaos: no more tasks are hit");
  doomed_[token] = {task, loop.now() + kLeaseMin};
}

// Each run of `baton dev` uses the same numbers, so a session that outlives it gets no more.
std::optional<std::uint64_t> Chaos::next_seq(SessionId session) {
  std::size_t& used = seqs_of_[session];
  if (used == kChaosSeqsOfSessionMax) return std::nullopt;
  if (++used == kChaosSeqsOfSessionMax)
    print_message("chaos: a consumer has been hit " + std::to_string(used) +
                  " times, and is spared until it restarts");
  return kChaosSeqs + used;
}

Chaos::Doomed* Chaos::doomed(Token token) {
  const auto found = doomed_.find(token);
  return found == doomed_.end() ? nullptr : &found->second;
}

void Chaos::let_go(Token token) {
  if (const auto over = doomed_.extract(token)) {
    for (const Closure& then : over.mapped().when_over) loop.post(then);
  }
}

bool Chaos::was_hit(TaskId task, Token token) const {
  const auto hit = hits_.find(task);
  return hit != hits_.end() && hit->second.token == token;
}

void Chaos::note_late_ack(TaskId task, ErrorCode code) {
  if (!is_retriable(code)) hits_.at(task).late_ack = code;
}

void Chaos::calm() {
  is_calm_ = true;
  while (!doomed_.empty()) let_go(doomed_.begin()->first);
}

void Chaos::report(client::Admin& admin, Closure done) {
  print_message("Chaos with seed " + std::to_string(seed) + ": deliveries delayed: " +
                std::to_string(delays_) + ", connections cut: " + std::to_string(cuts_) +
                ", tasks hit by again: " + std::to_string(hits_.size()));
  report_after(TaskId(), admin, std::move(done));
}

void Chaos::report_after(TaskId last, client::Admin& admin, Closure done) {
  const auto next = hits_.upper_bound(last);
  if (next == hits_.end()) return done();
  const auto on_answer = [this, next, &admin,
                          done = std::move(done)](const Result<client::TaskInfo>& told) {
    const auto& [task, hit] = *next;
    print_message("  " + to_string(task) + " in " + hit.queue + ": " +
                  std::string(told.ok() ? to_string(told.value().state) : "unknown") +
                  ", deliveries: " + std::to_string(hit.deliveries) + ", " +
                  fate_of_ack(hit.late_ack));
    // Without a center, each of the others would take as long.
    if (told.ok() || told.status().code() == ErrorCode::kNotFound)
      return report_after(task, admin, done);
    print_message("  the others are left out: " + told.status().to_string());
    done();
  };
  admin.task(next->first, kFateAskedWithin, on_answer);
}

}  // namespace baton::commands
