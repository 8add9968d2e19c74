// What a manager passes on between agents, operators and the center, and what it refuses.
#include <google/protobuf/text_format.h>

#include "common/base/wire/wire_features.h"
#include "common/storage/identity.h"
#include "tests/support/catch.h"
#include "tests/unit/manager/service/node_world.h"

namespace baton::manager {
namespace {

class AgentsWorld : public NodeWorld {
 public:
  explicit AgentsWorld(bool old_center = false) {
    center.is_of_0_1_0 = old_center;
    center.start();
    start_registered();
    caller = client();
  }

  template <class Message>
  void send(v1::FrameType type, const std::string& text) {
    Message message;
    REQUIRE(google::protobuf::TextFormat::ParseFromString(text, &message));
    caller->say(type, ++request_, message);
  }
  void send_attach(const std::string& text) {
    send<v1::Attach>(v1::ATTACH, "session { lo: 7 } " + text);
  }
  void send_act(const std::string& text) {
    send<v1::Act>(v1::ACT, "task: " + to_string(task(1)) + " " + text);
  }
  v1::ErrorCode error() { return caller->await_message<v1::Error>(v1::ERROR, request_).code(); }
  v1::ErrorCode ask(const std::string& text) {
    send<v1::Query>(v1::QUERY, text);
    return caller->await_message<v1::Answer>(v1::ANSWER, request_).code();
  }

  std::unique_ptr<ScriptedConnection> caller;

 private:
  std::uint64_t request_ = 100;
};

TEST_CASE_METHOD(AgentsWorld, "only an agent's session has a load, is woken and leaves as one") {
  const bool agent = GENERATE(true, false);
  send_attach(agent ? "conn_epoch: 1 consumer: 'ada' agent { slots: 2 }" : "conn_epoch: 1");
  caller->await(v1::ATTACHED);
  CHECK(center.last(v1::Command::kAttach).attach().has_agent() == agent);

  v1::ChannelGrants wakes;
  wakes.add_wake()->set_lo(8);
  wakes.add_wake()->set_lo(7);
  center.push(wakes);
  if (agent) center.heartbeat_script.emplace_back().mutable_orders()->set_draining(true);
  send<v1::Heartbeat>(v1::HEARTBEAT, "load { cpu_percent: 100 }");
  CHECK(caller->await_message<v1::HeartbeatDone>(v1::HEARTBEAT_DONE).orders().draining() == agent);
  CHECK(center.last(v1::Command::kHeartbeat).heartbeat().has_load() == agent);
  CHECK(caller->has(v1::WAKE) == agent);

  send_attach("conn_epoch: 2 leaving: true");
  caller->await(v1::ATTACHED);
  CHECK(center.last(v1::Command::kAttach).attach().agent_leaves() == agent);
}

TEST_CASE_METHOD(AgentsWorld, "a migration reaches the center with its target and token") {
  send_act("action: MIGRATE_NOW target: 'bob' token: 71");
  caller->await(v1::ACTED);
  CHECK(center.last(v1::Command::kActOn).act_on().target() == "bob");
  CHECK(center.last(v1::Command::kActOn).act_on().token() == 71);
}

TEST_CASE_METHOD(AgentsWorld, "invalid requests about agents are refused") {
  for (const std::string text : {"agent { slots: 1 }", "consumer: 'ada' agent { slots: 1025 }",
                                 "consumer: 'ada' agent { slots: 1 } bearer: true"}) {
    send_attach("conn_epoch: 1 " + text);
    CHECK(error() == v1::INVALID_ARGUMENT);
  }
  for (const char* text : {"action: CANCEL token: 1", "action: MIGRATE target: 'b o b'",
                           "action: MIGRATE task: 2 token: 1"}) {
    send_act(text);
    CHECK(error() == v1::INVALID_ARGUMENT);
  }
  for (const char* text : {"agent_set { name: 'ada' }", "agent_set { action: AGENT_DRAIN }",
                           "consumer_list { limit: 1 name: 'ada' }"}) {
    CHECK(ask(text) == v1::INVALID_ARGUMENT);
  }
  attach(*caller);
  send<v1::Heartbeat>(v1::HEARTBEAT, "load { memory_percent: 101 }");
  CHECK(error() == v1::INVALID_ARGUMENT);
}

TEST_CASE("a manager offers agents only once its old center is upgraded") {
  AgentsWorld world(true);
  CHECK_FALSE(announces(world.caller->hello_ok, kAgents));
  world.send_attach("conn_epoch: 1 consumer: 'ada' agent { slots: 1 }");
  CHECK(world.error() == v1::UNSUPPORTED_VERSION);
  CHECK(world.ask("agent_set { name: 'ada' action: AGENT_DRAIN }") == v1::UNSUPPORTED_VERSION);
  world.send_act("action: MIGRATE");
  CHECK(world.caller->await_message<v1::Acted>(v1::ACTED).run(0).code() == v1::UNSUPPORTED_VERSION);

  world.center.is_of_0_1_0 = false;
  world.center.drop_connections();
  CHECK(world.caller->await_close());
  CHECK(announces(world.client()->hello_ok, kAgents));
}

TEST_CASE("a manager's directory keeps the cluster's level, and follows when it rises") {
  const FeatureLevel first = GENERATE(FeatureLevel::k1, FeatureLevel::k5);
  NodeWorld world;
  const auto directory_level = [&world] {
    const std::string& bytes = world.env.disk().find(world.options.data + "/identity")->data;
    return decode_identity(bytes).value().level;
  };
  world.center.feature_level = level_number(first);
  world.center.start();
  world.start_registered();
  CHECK(directory_level() == first);

  v1::ChannelGrants finalized;
  finalized.set_index(world.center.index);
  finalized.set_feature_level(level_number(kFeatureLevelNewest) + GENERATE(0U, 1U));
  world.center.push(finalized);
  world.run_for(Millis(1000));
  CHECK(directory_level() == kFeatureLevelNewest);
}

TEST_CASE("a manager that has not reached its center yet does not turn agents away for good") {
  NodeWorld world;
  REQUIRE(world.start().ok());
  CHECK(announces(world.client()->hello_ok, kAgents));
}

}  // namespace
}  // namespace baton::manager
