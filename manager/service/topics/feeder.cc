#include "manager/service/topics/feeder.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "common/base/check.h"
#include "common/base/wire/wire_catalog.h"

namespace baton::manager {
namespace {

constexpr Duration kPositionTimeout = std::chrono::seconds(5);
constexpr Duration kFeederPauseFirst = std::chrono::milliseconds(2);
constexpr Duration kFeederPauseMax = std::chrono::milliseconds(500);
// Other producers may fill the queue too, so the ledger is asked for its room again after this time.
constexpr Duration kRoomValidFor = std::chrono::seconds(1);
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
  // The patterns were checked when they were written. If they fail here, nothing is fed.
  Result<SubjectFilter> filter =
      SubjectFilter::parse(std::vector<std::string>(stored.match().begin(), stored.match().end()));
  if (filter.ok())
    next_read_.filter = std::make_shared<const SubjectFilter>(std::move(filter).value());
  next_read_.begun = Offset(stored.begun());
  next_read_.compact = topic.settings.compact();
}

bool Feeder::describe(v1::SubscriptionInfo& info) const {
  info.set_queue(queue_);
  info.set_position(position_.value());
  info.set_lost(lost_in_ledger_);
  add_lag(bounds_of(copy_.log()).first, copy_.log().next_offset(), info);
  return static_cast<bool>(position_);
}

void Feeder::feed() {
  if (busy_ || timer_ != 0 || !next_read_.filter) return;
  if (!shared_.follows_ledger() || !policy_.check_serves().ok()) return;
  if (!position_known_) {
    if (in_flight_ == 0) query_position();
    return;
  }
  if (const Offset first = bounds_of(copy_.log()).first; next_read_.from < first) {
    lost_ += first.value() - next_read_.from.value();
    next_read_.from = first;
  }
  const bool move_is_due = lost_ > 0 || (next_read_.from > position_ && shared_.now() >= move_at_);
  if (move_is_due && in_flight_ == 0) return move_position();
  if (lost_ > 0) return;  // The mark of a task would skip the lost events without counting them.
  if (next_read_.from >= copy_.log().next_offset() || in_flight_ >= kFedInFlightMax) return;
  if (room_ == 0 || shared_.now() >= room_until_) return query_position();
  busy_ = true;
  next_read_.limit = std::min<std::uint64_t>(room_, kBatchItemsMax);
  reader_.page(next_read_,
               [this, watch = JobGate::Watch(gate_)](const Result<TopicReader::Page>& page) {
                 if (!watch.open()) return;
                 busy_ = false;
                 if (!page.ok()) return back_off(page.status());
                 if (position_known_) on_page(page.value());
                 feed();
               });
}

void Feeder::back_off(const Status& why) {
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
    feed();
  });
}

// ---- the ledger ----

void Feeder::query_position() {
  v1::ChannelQuery query;
  query.mutable_positions()->add_item(subscription_.item);
  query.mutable_positions()->add_queue(queue_);
  busy_ = true;
  shared_.link.query(
      query, kPositionTimeout,
      [this, watch = JobGate::Watch(gate_)](const Status& status, const v1::ChannelAnswer& answer) {
        if (!watch.open()) return;
        busy_ = false;
        // If the ledger has another version, the next push of the catalog ends this feeder.
        if (!status.ok() || answer.positions().item_size() != 1 ||
            answer.positions().item(0).version() != version())
          return back_off(status);
        on_position(answer.positions().item(0));
      });
}

// Verdicts and answers arrive in the ledger's order. So `told` counts every task of this feeder except
// those that are still in flight.
void Feeder::on_position(const v1::ItemPosition& told) {
  if (Offset(told.position()) > copy_.log().next_offset()) {
    policy_.suspect_went_back(Offset(told.position()));
    return back_off({ErrorCode::kDataLoss, "its position lies beyond the end of the topic"});
  }
  if (!position_known_ && in_flight_ == 0) {
    position_known_ = true;
    next_read_.from = position_ = Offset(told.position());
    lost_ = 0;
  }
  lost_in_ledger_ = told.lost();
  const std::uint64_t ahead = subscription_.stored.ahead();
  const auto room_below = [this](std::uint64_t limit, std::uint64_t tasks) {
    return limit - std::min(limit, tasks + in_flight_);
  };
  room_ = std::min(room_below(ahead, told.unfinished() - told.blocked()),
                   room_below(kBlockedPerAhead * ahead, told.blocked()));
  room_until_ = shared_.now() + kRoomValidFor;
  if (room_ == 0) return back_off();
  feed();
}

void Feeder::move_position() {
  BATON_CHECK(position_known_ && in_flight_ == 0);
  v1::ChannelCommands commands;
  v1::MovePosition& move = *commands.add_command()->mutable_move_position();
  baton::to_wire(Mark{subscription_.item, version(), position_.value(), next_read_.from.value()},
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
      position_known_ = false;
      return back_off(status);
    }
    if (lost_ > 0)
      shared_.context.logger.warn("subscription has lost events",
                                  {kv("topic", topic_), kv("queue", queue_), kv("events", lost_),
                                   kv("hint", "see docs/runbooks/subscription-behind.md")});
    position_ = next_read_.from;
    lost_in_ledger_ += lost_;
    lost_ = 0;
    feed();
  });
}

// ---- tasks ----

void Feeder::on_page(const TopicReader::Page& page) {
  if (page.gone > 0) return;  // Retention has overtaken the read. feed() counts the loss.
  // Missing offsets that may have been tombstones count as lost (topics.md, "Tombstones"). Only
  // move_position() can report a loss, so the gap before the first event is skipped on its own.
  const Offset next = page.events.empty() ? page.next : page.events.front().offset;
  if (page.unknown > 0 && next > next_read_.from) {
    lost_ = std::min(page.unknown, next.value() - next_read_.from.value());
    next_read_.from = next;
  } else if (!page.events.empty()) {
    store_tasks(page);
  } else {
    lost_ = page.stops_at_damage ? 1 : 0;
    next_read_.from = Offset(page.next.value() + lost_);
  }
}

void Feeder::store_tasks(const TopicReader::Page& page) {
  BATON_CHECK(!page.events.empty() && page.events.size() <= room_);
  std::vector<ProduceService::MarkedTask> tasks;
  tasks.reserve(page.events.size());
  std::uint64_t from = position_.value();
  for (const StoredEvent& event : page.events) {
    // Stop at a gap that on_page() has to count as lost.
    if (page.unknown > 0 && !tasks.empty() && event.offset.value() != from) break;
    const std::uint64_t to = event.offset.next().value();
    tasks.push_back(
        {event.payload(),
         {.order_key = event.entity(), .type = event.subject(), .name = task_name(topic_, event)},
         {subscription_.item, version(), from, to}});
    from = to;
  }
  const Result<std::size_t> stored = shared_.produce.store_marked(
      queue_, subscription_.stored.user(), tasks,
      [this, watch = JobGate::Watch(gate_)](std::size_t count, bool created) {
        if (!watch.open()) return;
        in_flight_ -= count;
        if (!created) position_known_ = false;
        feed();
      });
  if (!stored.ok()) return back_off(stored.status());
  position_ = Offset(tasks[stored.value() - 1].mark.to);
  const bool page_is_done = stored.value() == page.events.size() && page.unknown == 0;
  next_read_.from = page_is_done ? page.next : position_;
  in_flight_ += stored.value();
  room_ -= stored.value();
  move_at_ = shared_.now() + kMoveEvery;
  pause_ = {};
  if (room_ == 0) back_off();  // Consumers can then make room for more than one task.
}

}  // namespace baton::manager
