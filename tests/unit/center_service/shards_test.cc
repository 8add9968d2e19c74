// Tests the states of shards, and the plan of where their copies go.
#include <list>
#include <string_view>

#include <catch2/catch.hpp>

#include "center/service/shards/copy_plan.h"

namespace shards_test {

using namespace baton;
using namespace baton::center;

StoreId store(char name) { return StoreId(Uuid{1, static_cast<std::uint64_t>(name)}); }

// Managers are letters.
class Cluster {
 public:
  explicit Cluster(std::string_view names) {
    for (const char name : names) join(name);
  }
  void join(char name) { holders[store(name)] = {{name}, true, false, true, &beats[store(name)]}; }
  void stop(char name) { holders[store(name)] = {{name}}; }

  // The first is the owner and leads. With one name, the shard is no group.
  PlacedShard& add(std::string_view names) {
    PlacedShard& shard = shards.emplace_back();
    shard.view.shard = ShardId(static_cast<std::uint32_t>(shards.size()));
    shard.owner = store(names[0]);
    for (const char name : names.substr(1)) carry_out({shard.view.shard, store(name)});
    return shard;
  }
  void carry_out(const PlaceCopy& move) {
    PlacedShard& shard = *std::next(shards.begin(), move.shard.value() - 1);
    const auto add_copy = [&](StoreId to) {
      shard.group.copies.push_back({++shard.group.last_copy, to, true, true, true});
      v1::CopyBeat& told = beats[to].emplace_back();
      told.set_shard(move.shard.value());
      told.set_id(shard.group.last_copy);
      v1::CopyProgress& progress = *beat(shard, shard.owner).add_progress();
      progress.set_id(shard.group.last_copy);
      progress.set_state(v1::CENTER_UP);
    };
    if (shard.group.copies.empty()) add_copy(shard.owner);
    add_copy(move.to);
    std::erase_if(shard.group.copies, [&](const Copy& copy) { return copy.store == move.from; });
  }
  v1::CopyBeat& beat(const PlacedShard& shard, StoreId of) {
    return *std::ranges::find(beats[of], shard.view.shard.value(), &v1::CopyBeat::shard);
  }

  [[nodiscard]] ShardState state(const PlacedShard& shard, std::uint32_t replicas = 3) const {
    return state_of(shard, holders, replicas);
  }
  [[nodiscard]] std::vector<PlaceCopy> plan() const {
    std::vector<ShardState> states;
    for (const PlacedShard& shard : shards) states.push_back(state(shard));
    return plan_copies(states, holders);
  }
  // Follows the plan to its end. Returns the number of copies at each manager.
  std::string settle() {
    for (int round = 0; !plan().empty(); ++round) {
      REQUIRE(round < 50);
      for (const PlaceCopy& move : plan()) carry_out(move);
    }
    std::string loads;
    for (const auto& holder : holders) {
      loads += std::to_string(std::ranges::count_if(
          shards, [&](const PlacedShard& shard) { return shard.group.in(holder.first); }));
    }
    return loads;
  }

  Holders holders;
  std::map<StoreId, std::vector<v1::CopyBeat>> beats;
  std::list<PlacedShard> shards;
};

TEST_CASE("a shard with one copy is ok while its manager is up, unless three are wanted") {
  Cluster cluster("a");
  const PlacedShard& shard = cluster.add("a");
  CHECK(cluster.state(shard, 1).state == v1::SHARD_OK);
  CHECK(cluster.state(shard, 3).state == v1::SHARD_DEGRADED);

  cluster.stop('a');

  CHECK(cluster.state(shard, 1).state == v1::SHARD_UNAVAILABLE);
}

TEST_CASE("a shard is degraded without one voter, and unavailable without two") {
  Cluster cluster("abc");
  const PlacedShard& shard = cluster.add("abc");
  CHECK(cluster.state(shard).state == v1::SHARD_OK);
  CHECK(cluster.state(shard).has_majority(store('b')));

  cluster.stop('a');
  CHECK(cluster.state(shard).state == v1::SHARD_DEGRADED);
  CHECK_FALSE(cluster.state(shard).has_majority(store('b')));
  cluster.beat(shard, store('b')).set_doubtful(true);
  CHECK(cluster.state(shard).state == v1::SHARD_UNAVAILABLE);
}

TEST_CASE("the leader of the highest term says how the copies are") {
  Cluster cluster("abc");
  const PlacedShard& shard = cluster.add("abc");
  v1::CopyBeat& later = cluster.beat(shard, store('b'));
  *later.mutable_progress() = cluster.beat(shard, store('a')).progress();
  later.set_term(2);
  cluster.stop('c');  // Only the center does not hear it.
  CHECK(cluster.state(shard).leader == store('b'));
  CHECK(cluster.state(shard).state == v1::SHARD_OK);

  later.mutable_progress(0)->set_state(v1::CENTER_BEHIND);
  CHECK(cluster.state(shard).state == v1::SHARD_DEGRADED);
  later.set_refused(true);
  CHECK(cluster.state(shard).state == v1::SHARD_UNAVAILABLE);
}

TEST_CASE("the best copy has the latest term, and then the most batches") {
  Cluster cluster("abc");
  const PlacedShard& shard = cluster.add("abc");
  cluster.beat(shard, store('a')).set_last_index(90);
  cluster.beat(shard, store('b')).set_last_term(2);
  cluster.beat(shard, store('c')).set_last_term(2);
  cluster.beat(shard, store('c')).set_last_index(1);

  const ShardState state = cluster.state(shard);

  CHECK(state.best()->copy.store == store('c'));
}

TEST_CASE("every manager ends with three copies, whether all come at once or one by one") {
  const bool one_by_one = GENERATE(false, true);
  const std::string names = std::string("abcdefg").substr(0, GENERATE(3U, 4U, 5U, 7U));
  Cluster cluster("");
  for (const char name : names) {
    cluster.join(name);
    cluster.add({&name, 1});
    if (one_by_one) cluster.settle();
  }

  CHECK(cluster.settle() == std::string(names.size(), '3'));
  for (const PlacedShard& shard : cluster.shards) CHECK(shard.group.in(shard.owner) != nullptr);
}

TEST_CASE("a manager that is down or too old gets no copy, and its shard is not copied") {
  Cluster cluster("abcd");
  for (const char* owner : {"a", "b", "c", "d"}) cluster.add(owner);
  cluster.stop('c');
  cluster.holders[store('d')].keeps_copies = false;

  CHECK(cluster.settle() == "2200");
}

TEST_CASE(
    "one copy moves at a time, that with the fewest tasks, and only while all shards are ok") {
  Cluster cluster("abcd");
  PlacedShard& first = cluster.add("abc");
  first.view.waiting = 10;
  const PlacedShard& second = cluster.add("bac");

  REQUIRE(cluster.plan().size() == 1);
  CHECK(cluster.plan()[0].shard == second.view.shard);
  CHECK(cluster.plan()[0].to == store('d'));

  cluster.beat(first, store('a')).mutable_progress(2)->set_state(v1::CENTER_DOWN);
  CHECK(cluster.plan().empty());
}

TEST_CASE("no copy is placed while a shard is recovered, or unknown after a restore") {
  Cluster cluster("abc");
  cluster.add("ab").group.recovers_from = 1;
  cluster.add("b").forgotten = true;

  CHECK(cluster.plan().empty());
}

TEST_CASE("a sick manager degrades its shards, and a broken link only those that use it") {
  Cluster cluster("abcd");
  const PlacedShard& with_d = cluster.add("abd");
  const PlacedShard& without_d = cluster.add("abc");
  v1::Health& health = cluster.holders[store('b')].health;

  health.add_cannot_reach("d");
  CHECK(cluster.state(with_d).state == v1::SHARD_DEGRADED);
  CHECK(cluster.state(without_d).state == v1::SHARD_OK);

  const bool full = GENERATE(false, true);
  health.set_disk_full(full);
  health.set_disk_slow(!full);
  CHECK(cluster.state(without_d).state == v1::SHARD_DEGRADED);
}

TEST_CASE("a copy that only its leader does not hear is listed as behind, and is not counted on") {
  Cluster cluster("abc");
  const PlacedShard& shard = cluster.add("abc");
  const auto listed = [&] {
    v1::ShardInfo info;
    encode_view(cluster.state(shard), cluster.holders, &info);
    return info.copy(2).state();
  };
  cluster.beat(shard, store('a')).mutable_progress(2)->set_state(v1::CENTER_DOWN);

  CHECK(listed() == v1::CENTER_BEHIND);
  CHECK_FALSE(cluster.state(shard).has_majority(store('b')));
  cluster.stop('c');
  CHECK(listed() == v1::CENTER_DOWN);
}

TEST_CASE("trust in a tail is advised only where it brings back a majority") {
  Cluster cluster("abc");
  const PlacedShard& shard = cluster.add("abc");
  cluster.beat(shard, store('a')).clear_progress();
  cluster.beat(shard, store('b')).set_doubtful(true);
  CHECK(cluster.state(shard).tails_to_trust().empty());

  cluster.stop('a');
  CHECK(cluster.state(shard).tails_to_trust() == std::vector{store('b')});
  cluster.stop('c');
  CHECK(cluster.state(shard).tails_to_trust().empty());
}

TEST_CASE("a sick manager gets a copy only if no other can take it") {
  const bool has_choice = GENERATE(false, true);
  Cluster cluster(has_choice ? "abcd" : "abc");
  cluster.holders[store('b')].health.set_disk_slow(true);
  cluster.add("a");
  cluster.add("c");

  CHECK(cluster.settle() == (has_choice ? "2022" : "222"));
}

}  // namespace shards_test
