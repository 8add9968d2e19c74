#include "agent/exec/time_limit.h"

#include <algorithm>
#include <chrono>
#include <utility>

namespace baton::exec {
namespace {

constexpr Duration kAskBefore = std::chrono::seconds(1);
// Most programs end on SIGTERM within this time, which saves the extend.
constexpr Duration kExtendAfter = std::chrono::milliseconds(300);

}  // namespace

TimeLimit::TimeLimit(Loop& loop, client::Admin& admin, client::Claim claim, Duration grace,
                     Closure stop)
    : loop_(loop),
      admin_(admin),
      claim_(std::move(claim)),
      grace_(grace),
      stop_(std::move(stop)),
      began_(loop.now()) {
  if (const Millis limit = claim_.delivery().time_limit; limit > Millis(0)) aim_at(limit);
}

void TimeLimit::aim_at(Millis limit) {
  limit_ = limit;
  loop_.cancel(timer_);
  const MonoTime end = began_ + limit;
  timer_ = loop_.now() < end - kAskBefore ? loop_.call_at(
                                                end - kAskBefore, [this] { ask_again(); })
                                          : loop_.call_at(end, [this] { pass(); });
}

void TimeLimit::ask_again() {
  timer_ = loop_.call_at(began_ + limit_, [this] { pass(); });
  // The ledger dates a claim by its last tick, so it may end this one as early as at the limit.
  claim_.extend(kLeaseMin);
  // An operator may have raised the queue's attempt timeout to save this very task.
  admin_.task(claim_.delivery().task, kAskBefore,
              [this, alive = std::weak_ptr(alive_)](const Result<client::TaskInfo>& task) {
                if (alive.expired() || has_passed_ || !task.ok()) return;
                const client::TaskInfo& now = task.value();
                if (now.token == claim_.delivery().token && now.time_limit > limit_)
                  aim_at(now.time_limit);
              });
}

// Heartbeats do not renew the claim any more, and the next attempt must not run beside this one.
void TimeLimit::pass() {
  has_passed_ = true;
  timer_ = loop_.call_after(kExtendAfter, [this] {
    claim_.extend(std::clamp(std::chrono::ceil<Millis>(grace_), kLeaseMin, kLeaseMax));
  });
  stop_();
}

}  // namespace baton::exec
