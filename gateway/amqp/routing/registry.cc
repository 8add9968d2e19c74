#include "gateway/amqp/routing/registry.h"

#include <algorithm>
#include <utility>

namespace baton::amqp {
namespace {

constexpr Duration kChangePatience = std::chrono::seconds(20);
constexpr Duration kChangePause = std::chrono::milliseconds(100);
constexpr Duration kCountsKept = std::chrono::seconds(2);

}  // namespace

Registry::Registry(Loop& loop, CatalogAccess& catalog,
                   std::function<void(const std::string&)> on_queue)
    : loop_(loop),
      catalog_(catalog),
      turns_(loop, [this] { turn(); }),
      count_turns_(loop, [this] { flush_counts(); }) {
  catalog_.watch([this, on_queue = std::move(on_queue)](const CatalogItem& item) {
    if (!item.name.starts_with(kQueueItems)) return topology_.apply(item, loop_.now());
    const std::string name = item.name.substr(kQueueItems.size());
    const QueuePtr before = topology_.queue(name);
    topology_.apply(item, loop_.now());
    // Later, when the other items of the same write are here too.
    loop_.post(gate_.on_loop(std::bind_front(on_queue, name)));
    if (!before || !before->stored.has_owner() || topology_.current(*before)) return;
    const bool may_have_expired = before->arguments.expires && before->consumers() == 0;
    if (deleting_.erase(before->stored.id()) == 0 && !may_have_expired)
      loop_.post(gate_.on_loop([this, before] { on_owner_cleared(before->stored.owner()); }));
  });
}

void Registry::change(Planner plan, Done done) {
  if (!done) done = [](const Refusal&) {};
  waiting_.push_back({std::move(plan), std::move(done), loop_.now() + kChangePatience});
  turns_.soon();
}

void Registry::turn() {
  std::list<Change> changes = std::exchange(waiting_, {});
  changes.remove_if([this](Change& change) { return begin(change); });
  for (const auto& [exchange, write] : std::exchange(shared_, {})) send(write);
  waiting_.splice(waiting_.begin(), changes);
  if (!waiting_.empty()) turns_.by(loop_.now() + kChangePause);
}

bool Registry::begin(Change& change) {
  if (loop_.now() < change.not_before) return false;
  Plan plan = change.plan(topology_);
  // A client that comes back at once must not meet the queue that its old connection takes along.
  if (writing_.contains(plan.reads) && is_current() && loop_.now() < change.deadline) return false;
  const bool is_done = !plan.refusal && plan.change.items.empty();
  if (is_done || (plan.refusal && is_current())) return change.done(plan.refusal), true;
  if (loop_.now() >= change.deadline) {
    change.done({Code::kConnectionForced, "the center cannot be reached, or is too busy"});
    return true;
  }
  if (is_current() && plan.may_share_write && join_shared_write(change, plan)) return true;
  const auto is_busy = [this](const CatalogItem& item) { return writing_.contains(item.name); };
  if (!is_current() || std::ranges::any_of(plan.change.items, is_busy)) return false;
  for (const CatalogItem& item : plan.change.items) writing_.insert(item.name);
  Write write{std::move(plan.change), {std::move(change)}};
  plan.may_share_write ? void(shared_.emplace(write.content.items.back().name, write))
                       : send(write);
  return true;
}

bool Registry::join_shared_write(Change& change, const Plan& plan) {
  const CatalogItem& binding = plan.change.items.front();
  const auto found = shared_.find(plan.change.items.back().name);
  if (found == shared_.end() || found->second.content.items.size() == kCatalogWriteItemsMax ||
      !writing_.insert(binding.name).second)
    return false;
  found->second.content.items.push_back(binding);
  found->second.changes.push_back(std::move(change));
  return true;
}

void Registry::send(const Write& write) {
  for (const CatalogItem& item : write.content.items) {
    if (item.value || !item.name.starts_with(kQueueItems)) continue;
    const QueuePtr queue = topology_.queue(item.name.substr(kQueueItems.size()));
    if (queue && queue->stored.has_owner()) deleting_.insert(queue->stored.id());
  }
  catalog_.write(write.content, [this, watch = JobGate::Watch(gate_), write](const Status& status) {
    if (watch.open()) on_written(write, status);
  });
}

void Registry::on_written(const Write& write, const Status& status) {
  for (const CatalogItem& item : write.content.items) writing_.erase(item.name);
  turns_.soon();
  // After a conflict the other write is here by now, or before the next answer. A queue that cannot
  // be removed gives the same code.
  const bool was_overtaken = status.code() == ErrorCode::kConflict && !write.content.remove;
  for (const Change& change : write.changes) {
    if (was_overtaken || is_retriable(status.code())) {
      waiting_.emplace_front(change).not_before =
          was_overtaken ? MonoTime() : loop_.now() + kChangePause;
    } else {
      change.done(Refusal::of(status));
    }
  }
}

Routes Registry::route(std::string_view vhost, const Message& message) {
  Routes routes = topology_.route(vhost, message);
  if (counts_.empty() && !routes.taken.empty()) count_turns_.by(loop_.now() + kCountsKept);
  for (const Binding* binding : std::exchange(routes.taken, {})) {
    ItemCount& count = counts_[binding->item];
    if (count.version != binding->version) count = {binding->item, binding->version};
    ++count.more;
  }
  return routes;
}

void Registry::flush_counts() {
  std::vector<ItemCount> counts;
  for (auto& [item, count] : std::exchange(counts_, {})) counts.push_back(std::move(count));
  catalog_.count(counts);
}

}  // namespace baton::amqp
