#include "gateway/amqp/door.h"

#include <utility>

#include "gateway/amqp/broker/importing.h"
#include "gateway/amqp/connection.h"

namespace baton::amqp {
namespace {

constexpr Duration kDoorClosePatience = std::chrono::milliseconds(2500);

Refusal stopping() { return {Code::kConnectionForced, "this manager is stopping"}; }

}  // namespace

Door::Door(Loop& loop, Logger& logger, DoorOptions options)
    : ticks_(loop, [this] { tick(); }),
      broker_(std::make_unique<Broker>(
          loop, logger, std::move(options),
          [this, &loop] { ticks_.by(loop.now() + Connection::kTickEvery); },
          [this](std::uint64_t connection) { return connections_.contains(connection); })) {
  for (const std::string& vhost : broker_->options.vhosts)
    broker_->registry.add_vhost(vhost_prefix(vhost));
  broker_->options.catalog.on_expired =
      std::bind_front(&Maintenance::on_expired, &broker_->maintenance);
  broker_->options.catalog.on_import = std::bind_front(import_definitions, std::ref(*broker_));
  // Clients declare their queues again only when they reconnect.
  broker_->registry.on_owner_cleared = [this](const v1::Holder& owner) {
    if (owner.life() == broker_->life && connections_.contains(owner.connection()))
      connections_[owner.connection()]->wind_up(
          {Code::kConnectionForced, "its exclusive queue was deleted while this manager was away"});
  };
  broker_->on_awake = [this] { ticks_.soon(); };
}

Door::~Door() {
  broker_->options.catalog.on_expired = nullptr;
  broker_->options.catalog.on_import = nullptr;
}

void Door::accept(std::shared_ptr<ByteStream> stream) {
  Refusal refusal = is_closing_ ? stopping() : Refusal();
  if (connections_.size() >= broker_->options.connections_max)
    refusal = {Code::kNotAllowed, "too many connections are open: see --amqp-connections-max"};
  const std::uint64_t number = ++accepted_;
  connections_[number] =
      std::make_unique<Connection>(*broker_, number, std::move(stream), refusal, [this, number] {
        connections_.erase(number);
        if (is_closing_ && connections_.empty()) ticks_.soon();
      });
  if (connections_.size() == 1) ticks_.soon();
}

DoorCounts Door::counts() const {
  DoorCounts counts = broker_->counts;
  counts.connections = connections_.size();
  counts.dead_letters = broker_->dead_lettering.published();
  counts.dropped = broker_->drops.counts();
  return counts;
}

void Door::close(Closure done) {
  is_closing_ = true;
  close_by_ = broker_->loop.now() + kDoorClosePatience;
  on_closed_ = std::move(done);
  broker_->registry.flush_counts();
  for (const auto& [number, connection] : connections_) connection->wind_up(stopping());
  ticks_.soon();
}

// It ticks only while there is something to look after.
void Door::tick() {
  Broker& broker = *broker_;
  const MonoTime now = broker.loop.now();
  if (is_closing_ && (connections_.empty() || now >= close_by_)) {
    connections_.clear();
    if (on_closed_) std::exchange(on_closed_, nullptr)();
    return;
  }
  if (!is_ticking_) broker.awake_at = now;  // It had nothing to do, and did not stand still.
  (void)broker.is_waking();
  broker.is_blocked = broker.options.manager.refuses_tasks();
  for (const auto& [number, connection] : connections_) connection->tick();
  broker.length_limits.sweep();
  broker.logins.sweep();
  const bool has_items =
      !broker.topology().queues().empty() || !broker.topology().bindings().empty();
  if (has_items && !is_closing_) broker.maintenance.tick();
  is_ticking_ = has_items || !connections_.empty() || !broker.logins.empty();
  if (is_ticking_) ticks_.by(now + Connection::kTickEvery);
}

}  // namespace baton::amqp
