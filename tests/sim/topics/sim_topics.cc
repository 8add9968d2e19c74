#include "tests/sim/topics/sim_topics.h"

#include <algorithm>
#include <utility>

#include "center/core/ledger.h"
#include "manager/service/manager_parts.h"
#include "tests/sim/topics/topic_checkers.h"

namespace baton::sim {

SimTopics::SimTopics(SimWorld& world, const SimCenters& centers, const SimManagers& managers,
                     const std::vector<std::string>& addresses)
    : world_(world),
      centers_(centers),
      managers_(managers),
      operator_(world, book_, addresses),
      feed_(world, book_, addresses) {
  book_.exact_calendar =
      world.plan.life.exact_calendar && world.plan.machines.sickness != Sickness::kWrongClock;
  for (std::size_t i = 1; i <= world.plan.topics.users; i++) {
    users_.push_back(
        std::make_unique<SimTopicUser>(world, book_, "user" + std::to_string(i), addresses));
  }
  for (const char* host : {"subscriber1", "subscriber2"})
    subscribers_.push_back(std::make_unique<SimSubscriber>(world, book_, host, addresses));
}

std::vector<SimClient*> SimTopics::programs() const {
  std::vector<SimClient*> all;
  all.reserve(users_.size() + subscribers_.size());
  for (const auto& user : users_) all.push_back(user.get());
  for (const auto& subscriber : subscribers_) all.push_back(subscriber.get());
  return all;
}

void SimTopics::start() {
  operator_.start();
  feed_.start();
}

void SimTopics::look_after() {
  const bool is_due = world_.scheduler.now() >= look_at_;
  if (finished_ || (!is_due && !operator_.is_changing())) return;
  const center::Ledger* ledger = centers_.ledger();
  if (ledger != nullptr && (is_due || ledger->index() != watched_index_)) {
    watched_index_ = ledger->index();
    operator_.watch(*ledger);
  }
  if (!is_due) return;
  look_at_ = world_.scheduler.now() + 50ms;
  count_leaders();
}

void SimTopics::count_leaders() {
  std::map<ShardId, std::vector<SimDaemon*>> leading;
  for (SimDaemon* daemon : managers_.all()) {
    if (daemon->manager() == nullptr) continue;
    for (const auto& [shard, log] : daemon->manager()->logs.all()) {
      if (is_topic_shard(shard) && daemon->manager()->logs.role(shard).leads())
        leading[shard].push_back(daemon);
    }
  }
  bool has_two = false;
  for (const auto& [shard, leaders] : leading) {
    has_two |= leaders.size() > 1;
    if (leaders.size() > 1) continue;
    const SimDaemon* before = std::exchange(leaders_[shard], leaders.front());
    if (before != nullptr && before != leaders.front() && !world_.healed)
      world_.sometimes.happened("lead of a topic moved");
  }
  if (!std::exchange(had_two_leaders_, has_two) && has_two)
    world_.sometimes.happened("two managers believed to lead a topic");
}

bool SimTopics::has_removed_copies() const {
  if (centers_.ledger() == nullptr) return true;
  const std::vector<center::PlacedShard> placed = centers_.ledger()->placed_shards();
  return std::ranges::any_of(managers_.all(), [&placed](const SimDaemon* daemon) {
    return daemon->manager() != nullptr &&
           std::ranges::any_of(daemon->manager()->logs.all(), [&placed](const auto& held) {
             return std::ranges::none_of(
                 placed, [&held](const auto& one) { return one.view.shard == held.first; });
           });
  });
}

std::string SimTopics::reach_ends(const Await& await) {
  const auto answered = [this] { return std::ranges::all_of(users_, &SimTopicUser::is_answered); };
  if (!await([&] { return operator_.finished() && answered(); })) return "requests are open";
  // Faults outlast the healing, and so may requests that their senders have given up.
  const SimTime quiet_at = world_.scheduler.now() + 10s;
  await([&] { return world_.scheduler.now() >= quiet_at; });
  SimTopicUser& last = *users_.front();
  for (BookedTopic& topic : book_.topics) {
    if (!topic.removed) last.publish_last(topic);
  }
  if (!await(answered)) return "the last events are not answered";
  // The second round sees what another copy of t0 holds.
  for (int round = 0; round < 2; round++) {
    if (round > 0 && world_.plan.copies.on && !leaders_.empty())
      leaders_.rbegin()->second->kill(2s);
    for (BookedTopic& topic : book_.topics) {
      if (!topic.removed) last.read_last(topic);
    }
    operator_.await_ends();
    if (!await([this] { return operator_.has_ends(); }))
      return "a subscription has not reached the end: " + operator_.last_seen();
    if (!await(
            [&] { return answered() && std::ranges::all_of(users_, &SimTopicUser::has_read_all); }))
      return "a reader has not reached the end";
  }
  operator_.await_ends();  // A reader may have been told of more that is gone.
  if (!await([this] { return operator_.has_ends(); })) return "no bounds: " + operator_.last_seen();
  if (!await([this] { return !has_removed_copies(); })) return "a removed topic has a copy";
  const std::uint64_t index = centers_.ledger()->index().value();
  const auto has_tasks = [&] { return feed_.index() >= index && feed_.tasks_open() == 0; };
  return await([&] { return has_tasks() || !book_.has_all_tasks; }) ? "" : "tasks are open";
}

void SimTopics::finish(const Await& await) {
  if (const std::string stuck = reach_ends(await); !stuck.empty())
    world_.fail("topics long after healing: " + stuck);
  look_at_ = {};
  look_after();
  finished_ = true;
  if (!book_.has_all_tasks) world_.sometimes.happened("run without a whole feed");
  for (std::string& line : check_topics(book_)) world_.fail(std::move(line));
  for (SimClient* program : programs()) program->shut_down();
  feed_.shut_down();
  for (const BookedTopic& topic : book_.topics) {
    if (topic.first > 1)
      world_.sometimes.happened(topic.settings.keep_age == Millis(0) ? "events dropped by bytes"
                                                                     : "events dropped by age");
    world_.sometimes.happened(
        "unanswered event turned out to exist",
        static_cast<std::uint64_t>(std::ranges::count_if(topic.published, [](const Published& one) {
          return one.offset != 0 && !one.outcome.confirmed();
        })));
  }
}

}  // namespace baton::sim
