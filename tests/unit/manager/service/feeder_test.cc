// Tests which tasks and positions a subscription's feeder leaves in a real ledger.
#include <string>
#include <vector>

#include "common/base/wire/wire_catalog.h"
#include "tests/unit/manager/service/cluster_world.h"

namespace feeder_test {

using namespace baton;
using namespace baton::manager;
using namespace std::chrono_literals;
using Names = std::vector<std::string>;

struct World : ClusterWorld {
  explicit World(bool compact = false) : ClusterWorld(1) { create_topic(compact); }

  void subscribe(std::uint64_t ahead = 100, const std::string& match = "") {
    v1::TopicChange change;
    change.set_action(v1::TOPIC_SUBSCRIBE);
    change.set_queue("mail");
    change.mutable_start()->set_offset(1);
    change.set_ahead(ahead);
    if (!match.empty()) change.add_match(match);
    change_topic(change);
  }
  const Subscription& subscription() {
    return parts("m1").held_topics.catalog().at("news").subscriptions.at("mail");
  }

  v1::ChannelAnswer query(v1::ChannelQuery question) {
    return await<v1::ChannelAnswer>([&](auto done) {
      parts("m1").link.query(
          question, 1s, [done](const Status&, const v1::ChannelAnswer& answer) { done(answer); });
    });
  }
  v1::ItemPosition position() {
    v1::ChannelQuery question;
    question.mutable_positions()->add_item(subscription().item);
    question.mutable_positions()->add_queue("mail");
    const v1::PositionsAnswer answer = query(question).positions();
    return answer.item().empty() ? v1::ItemPosition() : answer.item(0);
  }
  void until_position(std::uint64_t offset) {
    until([&] { return position().position() == offset; }, 50ms);
  }
  // Returns the queue's unfinished tasks, oldest first.
  std::vector<v1::TaskInfo> tasks() {
    v1::ChannelQuery question;
    v1::TaskList& list = *question.mutable_query()->mutable_task_list();
    list.set_queue("mail");
    list.set_limit(100);
    const v1::TaskPage page = query(question).answer().tasks();
    std::vector<v1::TaskInfo> found(page.task().begin(), page.task().end());
    std::erase_if(found, [](const v1::TaskInfo& task) { return task.state() == v1::CANCELLED; });
    return found;
  }
  Names names() {
    Names found;
    for (const v1::TaskInfo& task : tasks()) found.push_back(task.name());
    return found;
  }

  void apply(const v1::Command& command) {
    v1::ChannelCommands commands;
    *commands.add_command() = command;
    const auto sent = await<Status>([&](auto done) {
      parts("m1").link.send(
          commands, [done](const Status& status, const v1::ChannelOutcomes&) { done(status); });
    });
    REQUIRE(sent.ok());
  }
  void cancel_oldest_task() {
    v1::Command command;
    command.mutable_act_on()->set_action(v1::CANCEL);
    command.mutable_act_on()->add_task(tasks().at(0).task());
    apply(command);
  }
  void move_as_another_feeder(std::uint64_t from, std::uint64_t to) {
    v1::Command command;
    baton::to_wire(Mark{subscription().item, subscription().version, from, to},
                   command.mutable_move_position()->mutable_mark());
    apply(command);
  }
};

TEST_CASE("an event becomes a task with its payload, its subject as type and its entity as key") {
  World world(/*compact=*/true);
  world.subscribe();
  world.publish({{"five", "film.rated", "Alien"}, {.entity = "Heat", .deleted = true}});
  world.until_position(3);
  REQUIRE(world.names() == Names{"news@1", "news@2 deleted"});
  const v1::TaskInfo task = world.tasks().front();
  CHECK(task.type() == "film.rated");
  CHECK(task.order_key() == "Alien");
  const auto stored = world.await<Result<StoredTask>>(
      [&](auto done) { world.parts("m1").records.fetch_task(TaskId(task.task()), done); });
  CHECK(World::text_of(stored) == "five");
}

TEST_CASE("the position passes events that do not match, with or without a task behind them") {
  World world;
  world.subscribe(100, "yes");
  world.publish({{"a", "no"}, {"b", "yes"}, {"c", "no"}, {"d", "yes"}, {"e", "no"}});
  world.until_position(6);
  CHECK(world.names() == Names{"news@2", "news@4"});
  CHECK(world.position().lost() == 0);
}

TEST_CASE("a feeder keeps no more than `ahead` unblocked tasks in its queue") {
  World world;
  world.subscribe(2);
  world.publish({{"a"}, {"b"}, {"c"}, {"d"}});
  world.run_for(200ms);
  CHECK(world.names() == Names{"news@1", "news@2"});
  world.cancel_oldest_task();
  world.run_for(1s);
  CHECK(world.names() == Names{"news@2", "news@3"});
}

TEST_CASE("tasks behind an ordering key have a limit of ten times `ahead`") {
  World world;
  world.subscribe(2);
  world.publish(std::vector<World::Event>(30, {.entity = "x"}));
  world.run_for(1s);
  CHECK(world.position().blocked() == 20);
  CHECK(world.position().unfinished() == 21);
}

TEST_CASE("events that retention drops before they are fed are counted as lost") {
  World world;
  world.subscribe(1);
  world.publish({{"a"}, {"b"}, {"c"}});
  world.until_position(2);
  v1::TopicChange change;
  change.set_action(v1::TOPIC_SET);
  change.set_keep_age_ms(1000);
  world.change_topic(change);
  world.until_position(4);
  CHECK(world.logger("m1").count("subscription has lost events") == 1);
  world.cancel_oldest_task();
  world.publish({{"d"}});
  world.until_position(5);
  CHECK(world.names() == Names{"news@4"});
  CHECK(world.position().lost() == 2);
}

TEST_CASE("an event becomes one task although the verdict on it is missing") {
  World world;
  world.subscribe();
  world.publish({{"a"}});
  world.until_position(2);
  SECTION("the report is lost") { world.network.block("m1", "center"); }
  SECTION("the answer is lost") { world.network.block("center", "m1"); }
  world.publish({{"b"}});
  world.run_for(50ms);
  REQUIRE(world.parts("m1").logs.active()->durable_end() == Offset(3));
  world.network.reset("m1", "center");
  world.network.heal();
  world.publish({{"c"}});
  world.until_position(4);
  CHECK(world.names() == Names{"news@1", "news@2", "news@3"});
}

TEST_CASE("a feeder that another has overtaken continues from the ledger's position") {
  World world;
  world.subscribe();
  world.publish({{"a"}});
  world.until_position(2);
  world.move_as_another_feeder(2, 4);
  world.publish({{"b"}, {"c"}});
  world.publish({{"d"}});
  world.until_position(5);
  CHECK(world.names() == Names{"news@1", "news@4"});
}

TEST_CASE("a task whose mark does not hold is fed again") {
  World world;
  world.subscribe(100, "yes");
  world.publish({{"a", "yes"}, {"b", "no"}});
  world.until_position(2);
  world.move_as_another_feeder(2, 3);
  world.publish({{"c", "yes"}});  // Its first mark begins at 2.
  world.until_position(4);
  CHECK(world.names() == Names{"news@1", "news@3"});
}

TEST_CASE("a position beyond the end shows that the log went back, and seals the topic") {
  World world;
  world.subscribe();
  world.move_as_another_feeder(1, 9);
  world.publish({{"a"}});
  world.until([&] { return world.parts("m1").members.place_of(world.topic_shard()).sealed(); });
  CHECK(world.position().position() == 9);
  CHECK(world.position().unfinished() == 0);
}

TEST_CASE("dropped events that the feeder has not noticed yet are shown as lost, not as lag") {
  v1::SubscriptionInfo info;
  info.set_position(3);
  info.set_lost(1);
  add_lag(Offset(7), Offset(10), info);
  CHECK(info.lost() == 5);
  CHECK(info.lag() == 3);
}

}  // namespace feeder_test
