#include "tests/sim/topics/sim_topic_operator.h"

#include <algorithm>
#include <utility>

#include "center/core/ledger.h"
#include "tests/sim/topics/sim_subscribers.h"
#include "tests/sim/topics/sim_topic_user.h"
#include "tests/support/draw.h"

namespace baton::sim {
namespace {

BookedTopic& add_topic(TopicBook& book, bool compact, Random& random) {
  client::TopicSettings settings{.compact = compact};
  if (!compact && random.one_in(2)) settings.keep_age = one_of<Millis>(random, {1s, 3s, 8s});
  if (!compact && random.one_in(2))
    settings.keep_bytes = one_of<std::uint64_t>(random, {3'000, 40'000});
  return book.topics.emplace_back(BookedTopic{"t" + std::to_string(book.topics.size()), settings});
}

SubscriptionVersion* current_version(BookedTopic& topic, const std::string& queue) {
  std::vector<SubscriptionVersion>& versions = topic.versions[queue];
  return versions.empty() || versions.back().ended != 0 ? nullptr : &versions.back();
}

}  // namespace

SimTopicOperator::SimTopicOperator(SimWorld& world, TopicBook& book,
                                   std::vector<std::string> managers)
    : SimClient(world, "topic-operator", std::move(managers)), book_(book) {
  add_topic(book, /*compact=*/true, random_);
  add_topic(book, /*compact=*/false, random_);
}

void SimTopicOperator::on_start() {
  topics_ = client().open_topics({.timeout = 10min}).value();
  take_turn();
}

// ---- changes ----

client::Topics::Done SimTopicOperator::next(const std::string& what, Closure then) {
  world_.trace("the operator " + what);
  is_changing_ = true;
  return [this, what, then = std::move(then)](const Status& status) {
    world_.trace("the operator is told: " + status.to_string());
    const bool is_early = status.code() == ErrorCode::kUnsupportedVersion &&
                          world_.plan.first_level < FeatureLevel::k6;
    if (!status.ok() && !is_early)
      world_.fail("the operator " + what + ", and is told " + status.to_string());
    if (status.ok() && open_.topic != nullptr && !open_.took_effect)
      world_.fail("T2 the operator " + what + ", which is confirmed and has no effect");
    if (status.ok() && then) then();
    open_ = {};
    is_changing_ = false;
    const bool has_topics = std::ranges::all_of(book_.topics, &BookedTopic::created);
    loop().call_after(up_to(random_, has_topics ? 2 * world_.plan.topics.change_interval : 100ms),
                      [this] { take_turn(); });
  };
}

void SimTopicOperator::take_turn() {
  for (BookedTopic& topic : book_.topics) {
    if (topic.created) continue;
    return topics_->create(topic.name, topic.settings,
                           next("creates " + topic.name, [&topic] { topic.created = true; }));
  }
  finished_ = world_.healed;
  if (finished_) return;
  BookedTopic& topic = book_.topics[random_.below(book_.topics.size())];
  const std::uint64_t drawn = random_.below(20);
  if (topic.removed || (drawn == 0 && book_.topics.size() < world_.plan.topics.count_max)) {
    if (!topic.removed) add_topic(book_, random_.one_in(2), random_);
    return void(loop().call_after(1ms, [this] { take_turn(); }));
  }
  if (drawn < 4 && topic.name > "t1") {
    topic.removed = true;
    return topics_->remove(topic.name, next("removes " + topic.name, [this] {
                             world_.sometimes.happened("topic removed");
                           }));
  }
  if (drawn == 4 && !topic.settings.compact) {
    const std::uint32_t times = random_.one_in(2) ? 1 : 4;
    return topics_->set(topic.name,
                        {times * topic.settings.keep_age, times * topic.settings.keep_bytes},
                        next("sets the limits of " + topic.name));
  }
  change_subscription(topic, kSubscribedQueues[random_.below(kSubscribedQueues.size())]);
}

void SimTopicOperator::change_subscription(BookedTopic& topic, const std::string& queue) {
  const SimTime now = world_.scheduler.now();
  const SubscriptionVersion* current = current_version(topic, queue);
  const client::TopicStart start = draw_start(topic, now, random_);
  const std::string what = queue + " of " + topic.name + ", start of kind " +
                           std::to_string(static_cast<int>(start.kind));
  const std::uint64_t drawn = random_.below(8);
  open_ = {&topic, queue, SubscriptionChange{draw_patterns(random_), start, false, now}};
  SubscriptionChange& change = *open_.change;
  if (current == nullptr || drawn == 0) {
    if (current != nullptr) change.start.reset();
    // No two are alike, so each is a change.
    const std::uint64_t ahead = ++ahead_ + (random_.one_in(3) ? 0 : 10'000);
    return topics_->subscribe(topic.name, queue, {start, change.match, ahead},
                              next("subscribes " + what));
  }
  if (drawn == 1) {
    open_.change.reset();
    return topics_->unsubscribe(topic.name, queue, next("unsubscribes " + what));
  }
  change.match = current->change.match;
  change.purge = drawn < 5;
  topics_->seek(topic.name, queue, start, change.purge,
                next((change.purge ? "purges and seeks " : "seeks ") + what,
                     [this] { world_.sometimes.happened("subscription moved by a seek"); }));
}

// ---- the ledger ----

void SimTopicOperator::watch(const center::Ledger& ledger) {
  for (BookedTopic& topic : book_.topics) {
    for (const std::string& queue : kSubscribedQueues) watch(ledger, topic, queue);
  }
}

// No mark can name a version before the managers have heard of it, so this sees where each begins.
void SimTopicOperator::watch(const center::Ledger& ledger, BookedTopic& topic,
                             const std::string& queue) {
  const center::PositionView seen =
      ledger.position_of("subscription/" + topic.name + " " + queue, queue);
  SubscriptionVersion* current = current_version(topic, queue);
  const bool is_same = seen.version == (current == nullptr ? 0 : current->version);
  const bool is_asked = open_.topic == &topic && open_.queue == queue && !open_.took_effect &&
                        open_.change.has_value() == (seen.version != 0);
  const bool keeps_position = is_same || (is_asked && open_.change && !open_.change->start);
  if (current != nullptr && keeps_position) {
    if (seen.position < current->position)
      world_.fail("T2 the position of " + queue + " in " + topic.name + " goes back by itself");
    if (seen.lost > current->lost) world_.sometimes.happened("subscription lost events");
    current->position = seen.position;
    current->lost = seen.lost;
  }
  if (is_same) return;
  world_.trace(queue + " of " + topic.name + " has version " + std::to_string(seen.version) +
               " at " + std::to_string(seen.position));
  if (!is_asked && !topic.removed)
    world_.fail("T2 " + queue + " of " + topic.name + " has a version that nobody has asked for");
  open_.took_effect |= is_asked;
  if (current != nullptr)
    current->ended = seen.version != 0 ? seen.version : ledger.index().value();
  if (seen.version == 0) return;
  topic.versions[queue].push_back({open_.change.value_or(SubscriptionChange()), seen.version,
                                   world_.scheduler.now(), seen.position, seen.lost, seen.position,
                                   seen.lost});
}

// ---- the end ----

void SimTopicOperator::await_ends() {
  has_ends_ = false;
  topics_->list([this](const Result<std::vector<client::TopicInfo>>& listed) {
    last_seen_ = listed.ok() ? "" : listed.status().to_string();
    has_ends_ = listed.ok() && book_ends(listed.value());
    if (!has_ends_) loop().call_after(500ms, [this] { await_ends(); });
  });
}

bool SimTopicOperator::book_ends(const std::vector<client::TopicInfo>& listed) {
  for (BookedTopic& topic : book_.topics) {
    const auto info = std::ranges::find(listed, topic.name, &client::TopicInfo::name);
    if (topic.removed) continue;
    last_seen_ = topic.name;
    if (info == listed.end() || info->leader.empty()) return false;
    for (const client::SubscriptionInfo& subscription : info->subscriptions) {
      last_seen_ = subscription.queue + " of " + topic.name + " is at " +
                   std::to_string(subscription.position.value()) + " of " +
                   std::to_string(info->end.value()) + ", with " +
                   std::to_string(subscription.unfinished) + " unfinished tasks";
      if (subscription.position != info->end || subscription.unfinished > 0) return false;
    }
    topic.first = info->first.value();
    topic.end = info->end.value();
  }
  return true;
}

}  // namespace baton::sim
