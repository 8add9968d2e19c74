#include "gateway/amqp/cluster/dead_holders.h"

#include <algorithm>
#include <utility>

namespace baton::amqp {
namespace {

constexpr Duration kClearingPatience = std::chrono::seconds(20);
// A manager that has just restarted is up, and clears what it held within a tick of its door.
constexpr Duration kLookAgainAfter = std::chrono::milliseconds(400);

}  // namespace

void DeadHolders::await_clearing(std::string queue, Wanted wanted, Closure done) {
  look({std::move(queue), wanted, std::move(done), loop_.now() + kClearingPatience});
}

std::set<std::string> DeadHolders::managers_in_the_way(const Wait& wait) const {
  std::set<std::string> managers;
  const QueuePtr queue = registry_.topology().queue(wait.queue);
  if (!queue) return managers;
  if (queue->stored.has_owner() && queue->stored.owner().life() != life_)
    managers.insert(queue->stored.owner().manager());
  for (const v1::Holder& holder : queue->stored.consumers()) {
    // An auto-delete queue goes with that consumer, so already the declaration has to wait.
    const bool excludes = wait.wanted == Wanted::kQueue
                              ? holder.exclusive() && queue->stored.auto_delete()
                              : holder.exclusive() || wait.wanted == Wanted::kExclusiveConsumer;
    if (excludes && holder.life() != life_) managers.insert(holder.manager());
  }
  return managers;
}

// The center answers a count only when each manager has answered it, or counts as down.
void DeadHolders::look(const Wait& wait) {
  if (managers_in_the_way(wait).empty() || loop_.now() >= wait.deadline) return wait.done();
  login_.show_queue(wait.queue, [this, wait](const auto&) {
    login_.admin().list_managers(kAskTimeout,
                                 std::bind_front(&DeadHolders::on_managers, this, wait));
  });
}

void DeadHolders::on_managers(Wait wait, const Result<std::vector<client::ManagerInfo>>& managers) {
  const std::set<std::string> holders = managers_in_the_way(wait);
  const bool is_up =
      managers.ok() && std::ranges::any_of(managers.value(), [&](const client::ManagerInfo& one) {
        return one.up && holders.contains(one.name);
      });
  if (holders.empty() || (std::exchange(wait.was_up, is_up) && is_up)) return wait.done();
  loop_.call_after(kLookAgainAfter, gate_.on_loop([this, wait] { look(wait); }));
}

}  // namespace baton::amqp
