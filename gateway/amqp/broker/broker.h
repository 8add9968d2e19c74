// Broker: the parts that all connections of one door share. Each uses only those above it.
#pragma once

#include <algorithm>
#include <functional>
#include <memory>
#include <utility>

#include "gateway/amqp/broker/maintenance.h"
#include "gateway/amqp/cluster/dead_holders.h"
#include "gateway/amqp/cluster/door_options.h"
#include "gateway/amqp/routing/names.h"

namespace baton::amqp {

struct Broker {
  // `on_queue` hears of each queue that is written.
  Broker(Loop& own_loop, Logger& own_logger, DoorOptions own_options, Closure on_queue,
         std::function<bool(std::uint64_t connection)> is_open)
      : loop(own_loop),
        logger(own_logger),
        options(std::move(own_options)),
        registry(loop, options.catalog,
                 [this, on_queue = std::move(on_queue)](const std::string& name) {
                   consumers.reconcile(name);
                   on_queue();
                 }),
        maintenance({loop, registry, consumers, dead_lettering, *own, options.catalog, drops,
                     [this] { return holder(); }, options.manager.others_up, std::move(is_open)}) {}

  [[nodiscard]] const Topology& topology() const { return registry.topology(); }
  [[nodiscard]] v1::Holder holder() const {
    v1::Holder door;
    door.set_manager(options.manager.name());
    door.set_life(life);
    return door;
  }
  // One name must not give the next away: that of a reply queue is all that guards it.
  std::string new_name(const std::string& prefix) {
    return prefix + to_hex(hash_of_secret(to_string(random.uuid())).substr(0, 12));
  }
  // Returns a new queue's item with what every one has.
  v1::StoredQueue new_queue(const std::string& vhost, std::string name) {
    v1::StoredQueue queue;
    queue.set_id(random.next() | 1);
    queue.set_use(static_cast<std::uint64_t>(loop.wall_now().ms));
    queue.set_vhost(vhost);
    queue.set_name(std::move(name));
    return queue;
  }
  // Asks whether Baton has this queue, which AMQP then adopts. The queue of a subscription counts
  // from the start, although the center learns of it only when it is used.
  void ask_if_queue_exists(const std::string& name, std::function<void(const Result<bool>&)> done) {
    own->show_queue(name,
                    [this, name, done = std::move(done)](const Result<client::QueueDetail>& found) {
                      if (found.ok()) return done(true);
                      if (found.status().code() != ErrorCode::kNotFound)
                        return done(found.status());
                      done(topology().has_subscription(name));
                    });
  }
  // Plans a declaration. It takes the first free slot, and if another has taken that, one of the next.
  Registry::Planner queue_planner(std::string name, v1::StoredQueue wanted, bool is_temporary) {
    return [this, name = std::move(name), wanted = std::move(wanted), is_temporary,
            tries = std::make_shared<std::uint64_t>(0)](const Topology& all) {
      *tries = std::min<std::uint64_t>(2 * *tries + 1, 32);
      return plan_queue(all, name, wanted, is_temporary, random.below(*tries));
    };
  }
  // The center does not wait for a manager that stands still, so that may have missed a binding. It
  // then routes nothing before it has heard the center again, or for 3 s.
  bool is_waking() {
    const MonoTime now = loop.now();
    if (now - std::exchange(awake_at, now) > std::chrono::milliseconds(400)) {
      waking_until = settled_at = now + std::chrono::seconds(3);
      ++awaited_answers;
      own->show_queue(pool_queue(1), [this](const auto&) { --awaited_answers, on_awake(); });
    }
    if (awaited_answers == 0 && registry.is_current()) waking_until = {};
    return now < waking_until;
  }
  // `what` completes "user 'x' may not". `name` is Baton's, or empty for all names.
  Refusal check(const Caller& caller, std::string_view what, RightSet any_of,
                std::string_view name) const {
    return Refusal::of(options.gate.check(caller, {what, any_of, Permit::On::kQueue, name}));
  }

  Loop& loop;
  Logger& logger;
  const DoorOptions options;
  DoorCounts counts;
  std::size_t receivers = 0;
  bool is_blocked = false;  // The manager takes no tasks, so publishers wait.
  MonoTime awake_at{};
  MonoTime waking_until{};
  MonoTime settled_at{};  // By then it has its shard again, unless it is cut off.
  int awaited_answers = 0;
  Closure on_awake;
  Random random{options.manager.seed};
  const std::uint64_t life = random.next() | 1;
  Drops drops{loop, logger};
  Registry registry;
  Consumers consumers{registry, [this] { return holder(); }};
  Logins logins{loop, logger, options.manager, random};
  const std::unique_ptr<Login> own = logins.open_own();
  DeadHolders dead_holders{loop, registry, *own, life};
  LengthLimits length_limits{loop, *own};
  DeadLettering dead_lettering{loop, logger, registry, length_limits, drops, logins.open_own()};
  Maintenance maintenance;
};

}  // namespace baton::amqp
