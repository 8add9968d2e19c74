// Tests the states of shards, and the plan of where their copies go.
#include <list>
#include <string_view>

#include "center/service/shards/copy_plan.h"
#include "tests/support/catch.h"

namespace shards_test {

using namespace baton;
using namespace baton::center;
using namespace std::chrono_literals;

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
  [[nodiscard]] std::vector<ShardState> states() const {
    std::vector<ShardState> all;
    all.reserve(shards.size());
    for (const PlacedShard& shard : shards) all.push_back(state(shard, rules.replicas));
    return all;
  }
  [[nodiscard]] std::vector<PlaceCopy> plan() const {
    return plan_copies(states(), holders, rules).commands;
  }
  // Returns a text such as "drain a>d", or an empty one.
  [[nodiscard]] std::string next_move() const {
    const CopyPlan next = plan_copies(states(), holders, rules);
    if (next.commands.empty()) return "";
    return std::string(next.reason) + " " + holder_of(holders, next.commands[0].from).name + ">" +
           holder_of(holders, next.commands[0].to).name;
  }
  // The target is a learner that has not caught up.
  void begin_move(PlacedShard& shard, char from, char to) {
    carry_out({shard.view.shard, store(to)});
    shard.group.copies.back().voter = false;
    beat(shard, shard.owner).mutable_progress()->rbegin()->set_state(v1::CENTER_DOUBTFUL);
    std::ranges::find(shard.group.copies, store(from), &Copy::store)->wanted = false;
  }
  // Every shard that it holds has `shard_bytes`.
  void tell_disk(char name, std::uint64_t room, std::uint64_t shard_bytes) {
    v1::Storage& disk = disks[name] = {};
    disk.set_room_bytes(room);
    for (const PlacedShard& shard : shards) {
      if (shard.group.in(store(name)) == nullptr) continue;
      v1::ShardSize& size = *disk.add_size();
      size.set_shard(shard.view.shard.value());
      size.set_bytes(shard_bytes);
    }
    holders[store(name)].storage = &disk;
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
  PlanRules rules;
  std::map<char, v1::Storage> disks;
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

TEST_CASE("a move that only misses a source which it does not need still holds up the next") {
  Cluster cluster("abcde");
  cluster.rules.has_moves = true;
  cluster.begin_move(cluster.add("abc"), 'c', 'd');
  cluster.add("ace");
  cluster.holders[store('c')].draining = true;
  v1::Health& of_target = cluster.holders[store('d')].health;

  of_target.add_cannot_reach("c");
  CHECK(cluster.next_move().empty());
  of_target.add_cannot_reach("a");
  CHECK(cluster.next_move().starts_with("drain c>"));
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

TEST_CASE(
    "a copy is repaired when it is due, has a place with room, and the others are a majority") {
  Cluster cluster("abcd");
  const PlacedShard& shard = cluster.add("abc");
  cluster.stop('c');
  cluster.beat(shard, store('a')).mutable_progress(2)->set_state(v1::CENTER_DOWN);
  cluster.holders[store('c')].down_for = 30min;
  CHECK(cluster.next_move().empty());
  cluster.rules.repair_after = 31min;
  CHECK(cluster.next_move().empty());
  cluster.rules.repair_after = 30min;
  CHECK(cluster.next_move() == "repair c>d");

  SECTION("no majority") {
    cluster.beat(shard, store('a')).mutable_progress(1)->set_state(v1::CENTER_DOWN);
  }
  SECTION("no room") {
    for (const char name : {'a', 'b', 'd'}) cluster.tell_disk(name, 900, 1000);
  }
  CHECK(cluster.next_move().empty());
}

TEST_CASE("a drain moves a single copy too, but waits for a backup") {
  Cluster cluster("ab");
  cluster.rules.replicas = 1;
  cluster.add("a");
  cluster.holders[store('a')].draining = true;
  CHECK(cluster.next_move() == "drain a>b");

  cluster.tell_disk('b', 1000, 0);
  cluster.disks['b'].set_holds_for_backup(true);
  CHECK(cluster.next_move().empty());
}

TEST_CASE("a topic's single copy is drained first, even during a backup") {
  Cluster cluster("ab");
  cluster.rules.replicas = 1;
  cluster.add("a");
  cluster.add("a").view.shard = ShardId(kShardIdMax);
  cluster.holders[store('a')].draining = true;
  cluster.tell_disk('b', 1000, 0);
  cluster.disks['b'].set_holds_for_backup(GENERATE(false, true));

  CHECK(cluster.plan().at(0).shard == ShardId(kShardIdMax));
}

TEST_CASE("a move holds up the next one for as long as its target is being filled") {
  Cluster cluster("abcde");
  PlacedShard& moving = cluster.add("abc");
  cluster.add("abc");
  cluster.holders[store('c')].draining = true;
  cluster.begin_move(moving, 'c', 'd');

  SECTION("also during an election") {
    cluster.beat(moving, store('a')).clear_progress();
    CHECK(cluster.next_move().empty());
  }
  SECTION("also while another voter is down") {
    cluster.stop('b');
    cluster.holders[store('b')].down_for = 1min;
    CHECK(cluster.next_move().empty());
  }
  SECTION("but not if the target stays down") {
    cluster.stop('d');
    CHECK(cluster.next_move().empty());
    cluster.holders[store('d')].down_for = 10s;
    CHECK(cluster.next_move() == "drain c>e");
    cluster.holders[store('d')].down_for = 1min;
    CHECK(cluster.next_move() == "the first target is unfit d>e");
  }
}

TEST_CASE("copies go to different zones, and balance does not bring them together again") {
  Cluster cluster("abcd");
  for (const char name : {'a', 'b', 'c', 'd'})
    cluster.holders[store(name)].zone = {std::max(name, 'b')};
  for (int shard = 0; shard < 3; ++shard) cluster.add("abc");

  CHECK(cluster.next_move() == "zones b>d");
  CHECK(cluster.settle() == "3033");
}

TEST_CASE("large shards are spread by the room that the managers have") {
  Cluster cluster("abcde");
  for (int shard = 0; shard < 6; ++shard) cluster.add("abc");
  for (const char name : {'a', 'b', 'c'}) cluster.tell_disk(name, 2000, 1000);
  cluster.tell_disk('d', 20'000, 0);
  cluster.tell_disk('e', 1100, 0);

  CHECK(cluster.settle() == "63360");
}

TEST_CASE("an open shard is closed at an eighth of the median disk, and only once") {
  Cluster cluster("abcd");
  cluster.tell_disk('d', 0, 0);
  PlacedShard& shard = cluster.add("abc");
  shard.view.online = true;
  const auto is_closed_at = [&](std::uint64_t bytes) {
    for (const char name : {'a', 'b', 'c'}) cluster.tell_disk(name, 8000 - bytes, bytes);
    return find_oversized(cluster.states(), cluster.holders) != nullptr;
  };

  CHECK_FALSE(is_closed_at(999));
  CHECK(is_closed_at(1000));
  shard.group.closing = true;
  CHECK_FALSE(is_closed_at(1000));
}

}  // namespace shards_test
