#include "tests/sim/topics/sim_subscribers.h"

#include <algorithm>
#include <utility>

#include "tests/sim/topics/sim_topic_user.h"
#include "tests/support/draw.h"

namespace baton::sim {
namespace {

// Both read a name such as "t1@17 deleted".
BookedTopic* topic_of_task(TopicBook& book, const std::string& name) {
  const auto found =
      std::ranges::find(book.topics, name.substr(0, name.find('@')), &BookedTopic::name);
  return found == book.topics.end() ? nullptr : &*found;
}
std::uint64_t offset_of_task(const std::string& name) {
  return std::stoull(name.substr(name.find('@') + 1));
}

}  // namespace

SimSubscriber::SimSubscriber(SimWorld& world, TopicBook& book, std::string host,
                             std::vector<std::string> managers)
    : SimClient(world, std::move(host), std::move(managers)), book_(book) {}

void SimSubscriber::on_start() {
  consumer_ = client()
                  .make_consumer({.queues = kSubscribedQueues,
                                  .lease = std::chrono::duration_cast<Millis>(world_.plan.lease),
                                  .concurrency = 4 * world_.plan.concurrency},
                                 {.on_task = std::bind_front(&SimSubscriber::on_task, this)})
                  .value();
}

void SimSubscriber::on_gone() {
  consumer_.reset();
  claims_.clear();
}

void SimSubscriber::on_task(const client::Claim& claim) {
  const client::Delivery& task = claim.delivery();
  const TaskOptions& options = task.options;
  BookedTopic* topic = topic_of_task(book_, options.name);
  if (topic == nullptr) return world_.fail("T2 a task has the name '" + options.name + "'");
  const Offset offset(offset_of_task(options.name));
  topic->delivered[task.task] = offset.value();
  const client::TopicEvent event{
      offset,      {}, options.type, options.order_key, options.name.ends_with(" deleted"),
      task.payload};
  expect_of_topic(world_, *topic, topic->saw(event, world_.scheduler.now()));
  claims_.emplace(task.token, claim);
  loop().call_after(up_to(random_, random_.one_in(10) && !world_.healed ? 1s : 10ms),
                    [this, token = task.token] { claims_.extract(token).mapped().ack(); });
}

SimFeedReader::SimFeedReader(SimWorld& world, TopicBook& book, std::vector<std::string> managers)
    : SimClient(world, "feed-reader", std::move(managers)), book_(book) {}

void SimFeedReader::on_start() {
  client::EventHandlers handlers;
  handlers.on_events = [this](const client::EventBatch& batch) {
    book_.has_all_tasks &= batch.kept_from == 0 || batch.kept_from == 1;
    for (const client::Event& event : batch.events) on_event(event);
    index_ = batch.cursor.index;
  };
  handlers.on_refused = [this](const Status& why) {
    world_.fail("the feed is refused: " + why.to_string());
  };
  reader_ =
      client()
          .read_events({.after = client::EventCursor{1, 0}, .details = true}, std::move(handlers))
          .value();
}

void SimFeedReader::on_event(const client::Event& event) {
  using enum client::TaskState;
  const std::uint64_t index = event.cursor.index;
  BookedTopic* topic = topic_of_task(book_, event.name);
  if (event.to == kVoid) {
    if (topic != nullptr) world_.sometimes.happened("mark did not hold");
    return;
  }
  if (topic != nullptr) {
    world_.trace("entry " + std::to_string(index) + " makes " + event.name + " task " +
                 to_string(event.task) + " of " + event.queue);
    world_.sometimes.happened("event became a task");
    const FedTask task{event.queue, offset_of_task(event.name), event.name, event.type, index};
    open_[event.task] = &topic->tasks.emplace_back(event.task, task).second;
  }
  const auto open = open_.find(event.task);
  if (open == open_.end()) return;
  FedTask& task = *open->second;
  if (event.to == kClaimed && task.granted == 0) task.granted = index;
  task.done = event.to == kDone;
  task.purged = event.to == kCancelled;
  if (task.purged) world_.sometimes.happened("task purged by a seek");
  if (task.done || task.purged) open_.erase(open);
}

}  // namespace baton::sim
