// Tests how many fetches CopyLinks has open at another manager.
#include "manager/service/copies/copy_links.h"

#include <map>
#include <memory>
#include <vector>

#include "common/net/frame.h"
#include "common/net/server.h"
#include "tests/support/catch.h"
#include "tests/support/fake_outbox.h"
#include "tests/support/sim_network.h"
#include "tests/unit/manager/service/line_logger.h"

namespace copy_links_test {

using namespace baton;
using namespace baton::manager;
using namespace std::chrono_literals;
using Shards = std::vector<std::uint32_t>;

// The links of m1. This also plays m2, which answers only when the test says so.
struct World final : ServerHandler {
  World() {
    ServerOptions options;
    options.listen = {"m2", 7101};
    server = Server::open(loop, other_transport, logger, *this, options).value();
    mesh.set_cluster(ClusterId(Uuid{7, 7}));
    mesh.set_peers({{"m2", std::vector{options.listen}}});
    REQUIRE(scheduler.run_until([this] { return mesh.reaches("m2"); }, 1s));
  }
  ~World() override { loop.kill(); }

  // Fetches a part of a stretch, or with `key` a single record.
  void fetch(std::uint32_t shard, const char* key = nullptr) {
    v1::CopyFetch request;
    request.set_shard(shard);
    if (key != nullptr) request.add_key(key);
    links.fetch("m2", request, 1s, [this, shard](const Result<CopyLinks::Answer>& answer) {
      (answer.ok() ? answered : failed).push_back(shard);
    });
  }

  Result<v1::HelloOk> on_hello(ServerConnection&, const v1::Hello& hello) override {
    v1::HelloOk ok;
    ok.set_name("m2");
    *ok.mutable_cluster() = hello.cluster();
    return ok;
  }
  Status on_frame(ServerConnection& connection, const Frame& frame) override {
    if (frame.type != v1::COPY_FETCH) return {};
    v1::CopyFetch request;
    BATON_RETURN_IF_ERROR(parse_metadata(frame.metadata, request));
    asked.push_back(request.shard());
    replies[request.shard()] = {*server, connection.id(), frame.request_id};
    return {};
  }
  void on_closed(ServerConnection&, const Status&) override {}

  Shards asked;
  Shards answered;
  Shards failed;
  std::map<std::uint32_t, Reply<v1::CopyPart>> replies;

  sim::SimScheduler scheduler{1};
  sim::SimNetwork network{scheduler};
  sim::SimLoop loop{scheduler, "both"};
  sim::SimTransport transport{network, loop, "m1"};
  sim::SimTransport other_transport{network, loop, "m2"};
  LineLogger logger;
  Random random{1};
  ManagerMetrics metrics;
  std::shared_ptr<int> alive = std::make_shared<int>();
  ServiceContext context{loop, logger, random, metrics, alive};
  FakeOutbox outbox;
  std::unique_ptr<Server> server;
  RaftMesh mesh{loop, transport, logger, outbox, 1, {.name = "m1", .role = v1::ROLE_COPY}, {}};
  CopyLinks links{context, transport, mesh};
};

TEST_CASE("a manager is asked for two parts at a time, but for single records at once") {
  World world;
  for (const std::uint32_t shard : Shards{1, 2, 3, 4}) world.fetch(shard);
  world.fetch(5, "key");
  world.scheduler.run_for(100ms);
  REQUIRE(world.asked == Shards{1, 2, 5});
  world.replies.at(2)(v1::CopyPart());
  world.scheduler.run_for(100ms);
  CHECK(world.answered == Shards{2});
  CHECK(world.asked == Shards{1, 2, 5, 3});
}

TEST_CASE("the timeout of a part begins when it is sent, and also fails the parts that wait") {
  World world;
  for (const std::uint32_t shard : Shards{1, 2, 3, 4, 5}) world.fetch(shard);
  world.scheduler.run_for(800ms);
  world.replies.at(1)(v1::CopyPart());
  world.replies.at(2)(v1::CopyPart());
  world.scheduler.run_for(800ms);
  CHECK(world.failed.empty());
  world.scheduler.run_for(800ms);
  CHECK(world.failed == Shards{3, 4, 5});
}

}  // namespace copy_links_test
