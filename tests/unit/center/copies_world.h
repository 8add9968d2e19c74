// CopiesWorld: a ledger with four managers. With three replicas, the shard of `a` is to have copies at `b` and `c`.
#pragma once

#include <string>
#include <string_view>

#include "tests/unit/center/ledger_driver.h"

namespace baton::center::test {

struct CopiesWorld : LedgerDriver {
  explicit CopiesWorld(Rules rules = kRulesNewest, std::uint32_t replicas = 3)
      : LedgerDriver(rules) {
    if (replicas == 1) return;
    REQUIRE(tell({}, SetReplicas{3}).ok());
    REQUIRE(place(b).ok());
    REQUIRE(place(c).ok());
  }

  Status place(const TestManager& to, StoreId from = {}) {
    return tell({}, PlaceCopy{a.shard, to.store, from});
  }
  PlacedShard placed() { return ledger().placed_shards().at(0); }

  // `seats` has a letter for each of a, b, c and d: V is a voter, S a standby, and - no member.
  Lead roster(std::string_view seats, std::uint64_t term, std::uint64_t end) {
    Lead command{a.shard, Epoch(term), Offset(end), term, {}};
    const ShardGroup group = placed().group;
    for (std::size_t i = 0; i < seats.size(); ++i) {
      const StoreId store = store_of(i + 1);
      if (seats[i] != '-') command.seats.push_back({group.in(store)->id, store, seats[i] == 'V'});
    }
    return command;
  }
  ErrorCode leads(const TestManager& manager, Lead command) {
    return ask<CreatedOutcome>(manager.incarnation, std::move(command)).status.code();
  }
  // Three copies vote, `a` leads in term 2, and the shard has the tasks 1 to 3.
  void grow() {
    REQUIRE(leads(a, roster("VVV", 2, 1)) == ErrorCode::kOk);
    a.epoch = Epoch(2);
    REQUIRE(create(a, 3).status.ok());
  }
  [[nodiscard]] TaskId task(std::uint64_t offset) const { return TaskId(a.shard, Offset(offset)); }

  TestManager a = manager(1);
  TestManager b = manager(2);
  TestManager c = manager(3);
  TestManager d = manager(4);
};

}  // namespace baton::center::test
