#include "gateway/amqp/broker/maintenance.h"

#include <algorithm>
#include <utility>

#include "gateway/amqp/routing/dead_letter.h"

namespace baton::amqp {
namespace {

// The center takes a manager for down within a second. Its clients may be back before this is over.
constexpr Duration kManagerGoneAfter = std::chrono::seconds(3);
// For the dead tasks of a door that died before it had discarded them.
constexpr Duration kMaintenanceSweepsEvery = std::chrono::seconds(10);
// Baton's queue may be in use by others. Then it stays, with what is claimed at that time.
constexpr Duration kRemovalTriedFor = std::chrono::seconds(20);
// A message that is due before its queue expires must still become a dead letter.
constexpr Duration kDeathsLate = std::chrono::seconds(2);
constexpr int kRestPerRound = 4;  // times as long as the round took
constexpr Duration kMaintenanceRestMax =
    std::chrono::seconds(1);  // It may have waited for the center.
// With several centers, each count costs an entry of the history. While the counts stay the same, they
// are read at every third tick, which still drops the surplus of a long queue within a second.
constexpr Duration kUnchangedCountsRest = std::chrono::milliseconds(700);
constexpr std::uint32_t kQueuesListedAtOnce = 1000;

bool needs_watching(const Queue& queue) {
  return queue.arguments.dead_letter_exchange || queue.arguments.drops_head();
}

std::uint64_t or_unlimited(std::optional<std::int64_t> limit) {
  return static_cast<std::uint64_t>(limit.value_or(INT64_MAX));
}

}  // namespace

Duration touch_interval(const Queue& queue) {
  return std::min<Duration>(Millis(queue.arguments.expires.value_or(0)) / 4,
                            std::chrono::minutes(1));
}

bool Maintenance::is_first_up() const {
  return std::ranges::all_of(
      parts_.others_up(),
      [own = parts_.door().manager()](const std::string& other) { return own < other; });
}

void Maintenance::tick() {
  const MonoTime now = parts_.loop.now();
  if (!parts_.registry.is_current()) {
    current_since_ = now;
    return up_at_.clear();
  }
  if (is_busy_ || now < next_round_) return;
  is_busy_ = true;
  began_ = now;
  const v1::Holder door = parts_.door();
  leads_ = is_first_up();
  for (const std::string& manager : parts_.others_up()) up_at_[manager] = now;
  const bool sweeps = leads_ && now >= next_sweep_;
  if (sweeps) next_sweep_ = now + kMaintenanceSweepsEvery;
  if (leads_ && !is_sweeping_) sweep_bindings();
  is_counting_ = sweeps || now >= next_count_;
  to_count_.clear();
  counts_.clear();
  for (const auto& [name, queue] : parts_.registry.topology().queues()) {
    tend(queue, door, sweeps);
    const bool is_due = sweeps && DeadLettering::cares_for(*queue);
    if (leads_ && !queue->stored.deleted() && (is_due || (is_counting_ && needs_watching(*queue))))
      to_count_[queue->tasks] = queue;
  }
  count("");
}

// ---- what the items tell ----

void Maintenance::sweep_bindings() {
  is_sweeping_ = !parts_.registry.topology().void_bindings().empty();
  if (!is_sweeping_) return;
  parts_.registry.change(plan_sweep, [this](const Refusal& refusal) {
    refusal ? void(is_sweeping_ = false) : sweep_bindings();
  });
}

bool Maintenance::is_gone(const v1::Holder& holder, const v1::Holder& door) const {
  if (holder.manager() == door.manager()) {
    return holder.life() != door.life() ||
           (holder.connection() != 0 && !parts_.is_open(holder.connection()));
  }
  const auto up = up_at_.find(holder.manager());
  return leads_ && up != up_at_.end() && began_ - up->second > kManagerGoneAfter;
}

void Maintenance::tend(const QueuePtr& queue, const v1::Holder& door, bool sweeps) {
  const MonoTime now = parts_.loop.now();
  const auto gone = [this, door](const v1::Holder& holder) { return is_gone(holder, door); };
  bool needs_clearing = false;
  const auto look_at = [&](const v1::Holder& holder) {
    up_at_.try_emplace(holder.manager(), now);
    needs_clearing |= gone(holder);
  };
  if (queue->stored.has_owner()) look_at(queue->stored.owner());
  for (const v1::Holder& holder : queue->stored.consumers()) {
    look_at(holder);
    if (holder.life() == door.life()) parts_.consumers.reconcile(queue->name);
  }
  if (needs_clearing)
    clear(queue, [queue, gone](const Topology& all) { return plan_clearing(all, *queue, gone); });
  if (!leads_) return;
  if (queue->stored.deleted()) {
    if (now - queue->written_at < 2 * kRemovalTriedFor || sweeps)
      parts_.login.show_queue(queue->name, std::bind_front(&Maintenance::forget, this, queue));
    return;
  }
  if (!queue->arguments.dead_letter_exchange) expire_if_unused(queue, Duration(0));
}

// No client has asked for this plan, so if it deletes the queue, the messages count as dropped.
void Maintenance::clear(const QueuePtr& queue, const Registry::Planner& plan) {
  if (!clearing_.insert(queue->stored.id()).second) return;
  parts_.login.show_queue(queue->tasks, [=, this](const Result<client::QueueDetail>& told) {
    parts_.registry.change(
        plan, [this, queue, ready = told.ok() ? told.value().info.ready : 0](const Refusal&) {
          clearing_.erase(queue->stored.id());
          if (!parts_.registry.topology().current(*queue))
            parts_.drops.add(DropReason::kQueueDeleted, queue->name, ready);
        });
  });
}

// Time without a center does not count: nobody could use the queue, and its messages did not expire.
void Maintenance::expire_if_unused(const QueuePtr& queue, Duration grace) {
  const std::optional<std::int64_t> expires = queue->arguments.expires;
  const Duration unused = began_ - std::max(queue->written_at, current_since_);
  if (expires && queue->consumers() == 0 &&
      unused > Millis(*expires) + touch_interval(*queue) + grace)
    clear(queue, [queue](const Topology& all) { return plan_expiry(all, *queue); });
}

// Late publishes and releases may have refilled the queue. For a while they are purged, unless the
// queue was adopted. After that they count as the tasks of others, and the queue stays for them.
void Maintenance::forget(const QueuePtr& deleted, const Result<client::QueueDetail>& told) {
  const Duration age = parts_.loop.now() - deleted->written_at;
  const auto plan = [this, deleted](bool remove) {
    parts_.registry.change(
        [=](const Topology& all) { return plan_forgetting(all, *deleted, remove); });
  };
  if (!told.ok()) return told.status().code() == ErrorCode::kNotFound ? plan(false) : void();
  const client::QueueInfo& info = told.value().info;
  const bool is_own = !deleted->stored.adopted();
  if (is_own && info.dead > 0) {  // Its last dead letters may be under way at another door.
    if (age > kManagerGoneAfter) parts_.dead_lettering.search(deleted);
  } else if (age > kRemovalTriedFor) {
    // The last try comes first, and the second plan finds nothing to do if that has worked.
    if (!is_own || info.claimed == 0) plan(/*remove=*/true), plan(/*remove=*/false);
  } else if (is_own && info.ready > 0) {
    parts_.registry.change([=](const Topology& all) { return plan_purge(all, *deleted, ""); },
                           [this, deleted, late = info.ready](const Refusal& refusal) {
                             if (!refusal)
                               parts_.drops.add(DropReason::kQueueDeleted, deleted->name, late);
                           });
  } else if (info.ready + info.claimed + info.dead + info.waiting == 0) {
    plan(/*remove=*/true);
  }
}

void Maintenance::clear_connection(std::uint64_t connection, const Ticket& ticket) {
  const std::uint64_t life = parts_.door().life();
  for (const auto& [name, queue] : parts_.registry.topology().queues()) {
    const v1::Holder& owner = queue->stored.owner();
    if (owner.life() != life || owner.connection() != connection) continue;
    parts_.registry.change(
        [seen = queue](const Topology& all) { return plan_queue_deletion(all, *seen, ""); },
        [ticket](const Refusal&) {});
  }
}

// ---- what the counts tell ----

// A page begins at the next queue of interest, so the queues of others cost little.
void Maintenance::count(const std::string& cursor) {
  const auto next = to_count_.lower_bound(cursor);
  if (next == to_count_.end()) {
    const MonoTime now = parts_.loop.now();
    next_round_ = now + std::min(kRestPerRound * (now - began_), kMaintenanceRestMax);
    if (is_counting_) {
      next_count_ = counts_ == last_counts_ ? began_ + kUnchangedCountsRest : now;
      last_counts_.swap(counts_);
    }
    is_busy_ = false;
    return;
  }
  const auto on_page = [this](const Result<client::QueuePage>& page) {
    if (!page.ok()) return void(is_busy_ = false);
    for (const client::QueueInfo& info : page.value().queues) {
      if (const auto found = to_count_.find(info.name); found != to_count_.end())
        on_count(found->second, info);
    }
    if (page.value().next.empty()) to_count_.clear();
    count(page.value().next);
  };
  parts_.login.admin().list_queues("", kQueuesListedAtOnce, next->first, kAskTimeout, on_page);
}

void Maintenance::on_count(const QueuePtr& queue, const client::QueueInfo& info) {
  if (!parts_.registry.topology().current(*queue)) return;
  if (needs_watching(*queue))
    counts_.insert(counts_.end(), {info.ready, info.claimed, info.dead, info.done});
  if (info.dead > 0 && DeadLettering::cares_for(*queue)) parts_.dead_lettering.search(queue);
  if (info.dead == 0 && queue->arguments.dead_letter_exchange) expire_if_unused(queue, kDeathsLate);
  const bool may_be_too_long = info.ready > or_unlimited(queue->arguments.max_length) ||
                               info.bytes > or_unlimited(queue->arguments.max_length_bytes);
  if (may_be_too_long && trimming_.insert(queue->stored.id()).second)
    trim(queue, [this, id = queue->stored.id()] { trimming_.erase(id); });
}

void Maintenance::on_expired(const ExpiredTasks& expired) {
  const QueuePtr queue = parts_.registry.topology().queue_of_tasks(expired.queue);
  if (!queue || !is_first_up()) return;
  parts_.drops.add(DropReason::kHasExpired, queue->name, expired.cancelled);
  for (const TaskId task : expired.dead) parts_.dead_lettering.add(queue, {task, kExpired});
}

// A task that a consumer has claimed meanwhile cannot be killed, and no longer counts.
void Maintenance::trim(const QueuePtr& queue, const Closure& done, int rounds_left) {
  if (!queue->arguments.drops_head() || rounds_left == 0) return done();
  const auto on_killed = [=, this](const Result<std::vector<client::ActOutcome>>& acted) {
    if (!acted.ok()) return done();
    for (const client::ActOutcome& one : acted.value()) {
      if (one.status.ok()) parts_.dead_lettering.add(queue, {one.task, kMaxLength});
    }
    acted.value().size() == kBatchItemsMax ? trim(queue, done, rounds_left - 1) : done();
  };
  const auto kill = [=, this, watch = JobGate::Watch(gate_)](std::vector<TaskId> surplus) {
    if (!watch.open()) return;
    if (surplus.empty() || !parts_.registry.topology().current(*queue)) return done();
    parts_.login.admin().act(TaskAction::kKill, std::move(surplus), std::string(kMaxLength),
                             kAskTimeout, on_killed);
  };
  parts_.catalog.find_surplus(queue->tasks, or_unlimited(queue->arguments.max_length),
                              or_unlimited(queue->arguments.max_length_bytes), kill);
}

}  // namespace baton::amqp
