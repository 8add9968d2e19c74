#include "client/consumer/lease_table.h"

#include <algorithm>

namespace baton::client {
namespace {

// A tenth of the lease is kept as a margin for clocks that run at different rates.
Duration believed(Millis lease) { return Duration(lease) / 10 * 9; }

}  // namespace

void LeaseTable::add(Token token, TaskId task, const std::string& queue, Millis length,
                     MonoTime now) {
  if (last_name_ == nullptr || *last_name_ != queue) last_name_ = &*names_.insert(queue).first;
  leases_.add(token, {.task = task,
                      .length = length,
                      .deadline = now + Duration(length) / 3,
                      .heartbeat_due = now + first_heartbeat_after(length),
                      .queue = last_name_});
}

std::vector<Token> LeaseTable::held() const {
  std::vector<Token> tokens;
  tokens.reserve(leases_.size());
  for (const auto& [token, lease] : leases_.items()) tokens.push_back(token);
  return tokens;
}

std::vector<Token> LeaseTable::to_renew() const {
  std::vector<Token> tokens;
  for (const auto& [token, lease] : leases_.items()) {
    if (!lease.lost) tokens.push_back(token);
  }
  return tokens;
}

std::set<std::string> LeaseTable::queues() const {
  std::set<std::string> queues;
  for (const auto& [token, lease] : leases_.items()) {
    if (!lease.lost) queues.insert(*lease.queue);
  }
  return queues;
}

void LeaseTable::renewed(const std::vector<Token>& tokens, MonoTime sent) {
  for (const Token token : tokens) {
    Lease* lease = find(token);
    if (lease == nullptr || lease->lost) continue;
    // Keep a later deadline from an extend.
    lease->deadline = std::max(lease->deadline, sent + believed(lease->length));
    lease->heartbeat_due = sent + Duration(lease->length) / 3;
    lease->uncertain = false;
  }
}

void LeaseTable::extended(Token token, Millis length, MonoTime sent) {
  Lease* lease = find(token);
  if (lease == nullptr || lease->lost) return;
  lease->deadline = std::max(lease->deadline, sent + believed(length));
  lease->uncertain = false;
}

bool LeaseTable::lose(Token token, std::optional<LostCause> cause) {
  Lease* lease = find(token);
  if (lease == nullptr) return false;
  if (!lease->cause) lease->cause = cause;
  if (lease->lost) return false;
  lease->lost = true;
  return !lease->ending;
}

std::optional<LostCause> LeaseTable::lost_cause(Token token) const {
  const Lease* lease = leases_.find(token);
  return lease == nullptr ? std::nullopt : lease->cause;
}

LeaseTable::Expired LeaseTable::expire(
    MonoTime now, const std::function<bool(const std::string& queue)>& goes_on) {
  Expired expired;
  for (auto& [token, lease] : leases_.items()) {
    if (lease.lost || lease.ending || lease.uncertain || lease.deadline > now) continue;
    lease.uncertain = goes_on(*lease.queue);
    lease.lost = !lease.uncertain;
    (lease.lost ? expired.lost : expired.uncertain).push_back(token);
  }
  return expired;
}

MonoTime LeaseTable::heartbeat_due() const {
  MonoTime due = MonoTime::max();
  for (const auto& [token, lease] : leases_.items()) {
    if (!lease.lost) due = std::min(due, lease.heartbeat_due);
  }
  return due;
}

MonoTime LeaseTable::deadline() const {
  MonoTime next = MonoTime::max();
  for (const auto& [token, lease] : leases_.items()) {
    if (!lease.lost && !lease.ending && !lease.uncertain) next = std::min(next, lease.deadline);
  }
  return next;
}

Millis LeaseTable::shortest(Millis fallback) const {
  Millis shortest = Millis::max();
  for (const auto& [token, lease] : leases_.items()) {
    if (!lease.lost) shortest = std::min(shortest, lease.length);
  }
  return shortest == Millis::max() ? fallback : shortest;
}

}  // namespace baton::client
