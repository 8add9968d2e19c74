#include "manager/service/topics/feeder.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "common/base/wire/wire_catalog.h"

namespace baton::manager {
namespace {

constexpr Duration kPositionTimeout = std::chrono::seconds(5);
constexpr Duration kFeederPauseFirst = std::chrono::milliseconds(2);
constexpr Duration kFeederPauseMax = std::chrono::milliseconds(500);
// Others fill the queue too.
constexpr Duration kRoomHolds = std::chrono::seconds(1);
// Events that match nothing cost the ledger one command in this time.
constexpr Duration kMoveEvery = std::chrono::seconds(1);
constexpr Duration kWarnOfFeederEvery = std::chrono::minutes(1);
constexpr std::uint64_t kFedInFlightMax = 2 * kBatchItemsMax;
// Tasks behind an ordering key have a limit of their own, so that one entity does not stop the others.
constexpr std::uint64_t kBlockedPerAhead = 10;

// The topic's name is cut if the task's would be too long.
std::string task_name(const std::string& topic, const StoredEvent& event) {
  const std::string end =
      "@" + std::to_string(event.offset.value()) + (event.deleted() ? " deleted" : "");
  return topic.substr(0, kTaskTextBytesMax - end.size()) + end;
}

}  // namespace

void add_lag(Offset first, Offset end, v1::SubscriptionInfo& info) {
  const std::uint64_t from = std::max(info.position(), first.value());
  info.set_lost(info.lost() + from - info.position());
  info.set_lag(end.value() - std::min(end.value(), from));
}

Feeder::Feeder(const TopicContext& shared, ShardCopy& copy, TopicPolicy& policy,
               TopicReader& reader, const Topic& topic, const std::string& queue)
    : shared_(shared),
      copy_(copy),
      policy_(policy),
      reader_(reader),
      topic_(topic.name),
      queue_(queue),
      subscription_(topic.subscriptions.at(queue)) {
  const v1::StoredSubscription& stored = subscription_.stored;
  // They were checked when they were written.
  Result<SubjectFilter> filter =
      SubjectFilter::parse(std::vector<std::string>(stored.match().begin(), stored.match().end()));
  if (filter.ok()) wish_.filter = std::make_shared<const SubjectFilter>(std::move(filter).value());
  wish_.begun = Offset(stored.begun());
  wish_.compact = topic.settings.compact();
}

bool Feeder::describe(v1::SubscriptionInfo& info) const {
  info.set_queue(queue_);
  info.set_position(position_.value());
  info.set_lost(lost_told_);
  add_lag(bounds_of(copy_.log()).first, copy_.log().next_offset(), info);
  return static_cast<bool>(position_);
}

void Feeder::go_on() {
  if (busy_ || timer_ != 0 || !wish_.filter || !shared_.follows_ledger() ||
      !policy_.check_serves().ok())
    return;
  if (!in_step_) return in_flight_ == 0 ? ask() : void();
  if (const Offset first = bounds_of(copy_.log()).first; wish_.from < first)
    lost_ += first.value() - std::exchange(wish_.from, first).value();
  // A move would overtake the tasks in flight.
  if (lost_ > 0) return in_flight_ == 0 ? move() : void();
  if (wish_.from > position_ && in_flight_ == 0 && shared_.now() >= move_at_) return move();
  if (wish_.from >= copy_.log().next_offset() || in_flight_ >= kFedInFlightMax) return;
  if (room_ == 0 || shared_.now() >= room_until_) return ask();
  busy_ = true;
  wish_.limit = std::min<std::uint64_t>(room_, kBatchItemsMax);
  reader_.page(wish_, [this, watch = JobGate::Watch(gate_)](const Result<TopicReader::Page>& page) {
    if (!watch.open()) return;
    busy_ = false;
    if (!page.ok()) return pause(page.status());
    if (in_step_) on_page(page.value());
    go_on();
  });
}

void Feeder::pause(const Status& why) {
  if (!why.ok() && pause_ == kFeederPauseMax && shared_.now() >= warn_at_) {
    warn_at_ = shared_.now() + kWarnOfFeederEvery;
    shared_.context.logger.warn(
        "subscription waits",
        {kv("topic", topic_), kv("queue", queue_), kv("reason", why),
         kv("hint", "if this lasts, see docs/runbooks/subscription-behind.md")});
  }
  pause_ = std::clamp(2 * pause_, kFeederPauseFirst, kFeederPauseMax);
  shared_.context.loop.cancel(timer_);
  timer_ = shared_.context.loop.call_after(pause_, [this] {
    timer_ = 0;
    go_on();
  });
}

// ---- the ledger ----

void Feeder::ask() {
  v1::ChannelQuery query;
  query.mutable_positions()->add_item(subscription_.item);
  query.mutable_positions()->add_queue(queue_);
  busy_ = true;
  shared_.link.query(
      query, kPositionTimeout,
      [this, watch = JobGate::Watch(gate_)](const Status& status, const v1::ChannelAnswer& answer) {
        if (!watch.open()) return;
        busy_ = false;
        // A new version is about to be pushed.
        if (!status.ok() || answer.positions().item_size() != 1 ||
            answer.positions().item(0).version() != version())
          return pause(status);
        on_position(answer.positions().item(0));
      });
}

// Verdicts and answers come in the ledger's order, so `unfinished` lacks just the tasks in flight.
void Feeder::on_position(const v1::ItemPosition& told) {
  if (Offset(told.position()) > copy_.log().next_offset()) {
    policy_.suspect_went_back(Offset(told.position()));
    return pause({ErrorCode::kDataLoss, "its position lies beyond the end of the topic"});
  }
  if (!in_step_ && in_flight_ == 0) {
    in_step_ = true;
    wish_.from = position_ = Offset(told.position());
    lost_ = 0;
  }
  lost_told_ = told.lost();
  const std::uint64_t ahead = subscription_.stored.ahead();
  const auto room_below = [this](std::uint64_t limit, std::uint64_t tasks) {
    return limit - std::min(limit, tasks + in_flight_);
  };
  room_ = std::min(room_below(ahead, told.unfinished() - told.blocked()),
                   room_below(kBlockedPerAhead * ahead, told.blocked()));
  room_until_ = shared_.now() + kRoomHolds;
  room_ == 0 ? pause() : go_on();
}

void Feeder::move() {
  v1::ChannelCommands commands;
  v1::MovePosition& move = *commands.add_command()->mutable_move_position();
  baton::to_wire(Mark{subscription_.item, version(), position_.value(), wish_.from.value()},
                 move.mutable_mark());
  move.set_lost(lost_);
  busy_ = true;
  move_at_ = shared_.now() + kMoveEvery;
  shared_.link.send(commands, [this, watch = JobGate::Watch(gate_)](
                                  const Status& status, const v1::ChannelOutcomes& outcomes) {
    if (!watch.open()) return;
    busy_ = false;
    if (!status.ok() || outcomes.outcome_size() != 1 ||
        outcomes.outcome(0).simple().code() != v1::OK) {
      in_step_ = false;
      return pause(status);
    }
    if (lost_ > 0)
      shared_.context.logger.warn("subscription has lost events",
                                  {kv("topic", topic_), kv("queue", queue_), kv("events", lost_),
                                   kv("hint", "see docs/runbooks/subscription-behind.md")});
    position_ = wish_.from;
    lost_told_ += std::exchange(lost_, 0);
    go_on();
  });
}

// ---- tasks ----

void Feeder::on_page(const TopicReader::Page& page) {
  if (page.gone > 0) return;  // go_on() counts them.
  // Only a move counts what is missing, and that ends at the next event.
  const Offset next = page.events.empty() ? page.next : page.events.front().offset;
  if (page.unknown > 0 && next > wish_.from) {
    lost_ = std::min(page.unknown, next.value() - wish_.from.value());
    wish_.from = next;
  } else if (!page.events.empty()) {
    store(page);
  } else {
    lost_ = page.stops_at_damage ? 1 : 0;
    wish_.from = Offset(page.next.value() + lost_);
  }
}

void Feeder::store(const TopicReader::Page& page) {
  std::vector<ProduceService::MarkedTask> tasks;
  tasks.reserve(page.events.size());
  std::uint64_t from = position_.value();
  for (const StoredEvent& event : page.events) {
    if (page.unknown > 0 && !tasks.empty() && event.offset.value() != from) break;
    const std::uint64_t to = event.offset.next().value();
    tasks.push_back(
        {event.payload(),
         {.order_key = event.entity(), .type = event.subject(), .name = task_name(topic_, event)},
         {subscription_.item, version(), std::exchange(from, to), to}});
  }
  const Result<std::size_t> stored = shared_.produce.store_marked(
      queue_, subscription_.stored.user(), tasks,
      [this, watch = JobGate::Watch(gate_)](std::size_t count, bool created) {
        if (!watch.open()) return;
        in_flight_ -= count;
        in_step_ &= created;
        go_on();
      });
  if (!stored.ok()) return pause(stored.status());
  position_ = Offset(tasks[stored.value() - 1].mark.to);
  wish_.from = stored.value() == page.events.size() && page.unknown == 0 ? page.next : position_;
  in_flight_ += stored.value();
  room_ -= stored.value();
  move_at_ = shared_.now() + kMoveEvery;
  pause_ = {};
  if (room_ == 0) pause();  // so that the next tasks are more than one
}

}  // namespace baton::manager
