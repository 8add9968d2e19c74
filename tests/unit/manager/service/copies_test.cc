// Tests when a manager with a sick disk asks for the lead of its own shard.
#include "tests/unit/manager/service/cluster_world.h"

namespace copies_test {

using namespace baton;
using namespace baton::manager;
using namespace std::chrono_literals;

struct World : ClusterWorld {
  World() : ClusterWorld(3) {
    until([this] { return voters_of(owner.members.place_of(shard)) == 3; });
  }

  bool is_led_by_another() {
    return !copies.leading(shard) &&
           (parts("m2").shard_copies.leading(shard) || parts("m3").shard_copies.leading(shard));
  }

  ManagerParts& owner = parts("m1");
  Copies& copies = owner.shard_copies;
  const ShardId shard = owner.logs.active()->shard();
};

TEST_CASE_METHOD(World,
                 "a manager that loses the lead that it asked for does not ask again at once") {
  disk("m1").set_capacity(kDiskFreeMin);
  until([this] { return is_led_by_another(); });
  copies.lead_for_stuck_result(shard, 1s);
  until([this] { return owner.may_append(); });
  run_for(1s);
  REQUIRE(copies.needs_shard());

  network.partition("m1", "m2");
  network.partition("m1", "m3");
  until([this] { return is_led_by_another(); });
  network.heal();
  run_for(5s);
  CHECK_FALSE(copies.needs_shard());
  CHECK(is_led_by_another());

  copies.lead_for_stuck_result(shard, 20s);
  CHECK_FALSE(copies.needs_shard());

  run_for(10s);
  copies.lead_for_stuck_result(shard, 30s);
  CHECK(copies.needs_shard());
}

}  // namespace copies_test
