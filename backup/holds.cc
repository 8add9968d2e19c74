#include "backup/holds.h"

#include <algorithm>
#include <memory>

namespace baton::backup {
namespace {

// A renewal is also how the backup learns that it has failed.
constexpr Duration kRenewEveryMax = std::chrono::milliseconds(500);
constexpr Duration kHoldTimeout = std::chrono::seconds(3);

// Returns a closure that runs `then` when it is called for the `calls`th time.
Closure after_calls(std::size_t calls, const Closure& then) {
  return [left = std::make_shared<std::size_t>(calls), then] {
    if (--*left == 0) then();
  };
}

}  // namespace

v1::BackupRequest Holds::request(bool renews) const {
  v1::BackupRequest hold;
  hold.mutable_hold()->set_lease_ms(
      static_cast<std::uint32_t>(std::chrono::duration_cast<Millis>(options_.lease).count()));
  hold.mutable_hold()->set_renews(renews);
  return hold;
}

bool Holds::has_newcomer() const {
  return std::ranges::any_of(online_, [this](const std::string& name) {
    return !has(name) && !online_at_take_.contains(name);
  });
}

// The center is asked again after each round, since a manager that has just died still counts as up.
void Holds::take_until(MonoTime deadline, const Closure& then) {
  asked_.insert("");
  link_.ask("", request(false), options_.patience, [=, this](const Result<Answer>& answer) {
    if (!answer.ok()) return on_failed_(answer.status());
    if (held_.insert("").second) renew_later();
    note_online(answer.value().head);
    online_at_take_ = online_;
    hold_managers([=, this] {
      const bool has_all = std::ranges::all_of(online_at_take_, [this](const std::string& name) {
        return has(name) || refusals_.contains(name);
      });
      has_all || loop_.now() >= deadline ? then() : take_until(deadline, then);
    });
  });
}

void Holds::hold_managers(const Closure& then) {
  const Closure count_down = after_calls(online_.size() + 1, then);
  for (const std::string& name : online_) {
    asked_.insert(name);
    const auto on_answer = [=, this](const Result<Answer>& answer) {
      if (answer.ok()) {
        held_.insert(name);
      } else if (answer.status().code() == ErrorCode::kConflict && !has(name)) {
        refusals_[name] = answer.status();
      } else if (!is_retriable(answer.status().code())) {
        return on_failed_(answer.status());
      }
      count_down();
    };
    link_.ask(name, request(has(name)), kShortPatience, on_answer, kHoldTimeout);
  }
  count_down();
}

// A manager that does not answer fails nothing here. Its shards may have other copies.
void Holds::renew_later() {
  loop_.call_after(std::min(options_.lease / 4, kRenewEveryMax), gate_.on_loop([this] {
    for (const std::string& name : held_) {
      if (!renewing_.insert(name).second) continue;
      const auto on_answer = [this, name](const Result<Answer>& answer) {
        renewing_.erase(name);
        if (answer.ok() && name.empty()) note_online(answer.value().head);
        if (!answer.ok() && !is_retriable(answer.status().code())) on_failed_(answer.status());
      };
      link_.ask(name, request(true), Duration(0), on_answer, kHoldTimeout);
    }
    renew_later();
  }));
}

void Holds::confirm(const Closure& then) {
  const auto next = std::ranges::find_if(
      senders_, [this](const std::string& name) { return !confirmed_.contains(name); });
  if (next == senders_.end()) return then();
  const Status unsure(ErrorCode::kConflict,
                      "a copy has caught up from manager " + *next +
                          ", which may have deleted records during the backup; try again");
  if (!has(*next)) return on_failed_(unsure);
  confirmed_.insert(*next);
  link_.ask(*next, request(true), options_.patience, [=, this](const Result<Answer>& answer) {
    if (!answer.ok()) return on_failed_(unsure);
    note_senders(answer.value().head);
    confirm(then);
  });
}

void Holds::release(const Closure& then) {
  gate_.close();
  link_.abandon_requests();
  v1::BackupRequest end;
  end.mutable_hold();
  const Closure count_down = after_calls(asked_.size() + 1, then);
  for (const std::string& name : std::exchange(asked_, {}))
    link_.ask(
        name, end, kShortPatience, [count_down](const Result<Answer>&) { count_down(); },
        kHoldTimeout);
  count_down();
}

}  // namespace baton::backup
