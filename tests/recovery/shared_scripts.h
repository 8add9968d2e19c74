// Recovery scripts and settings that apply to both the ledger's store and the payload store.
#pragma once

#include <cstddef>

#include "common/storage/log/commit_pacer.h"
#include "tests/recovery/store_machine.h"

namespace baton::recovery {

inline constexpr SyncMode kWorker = SyncMode::kWorker;
inline constexpr std::size_t kSmallBuffer = 64 << 10;  // LevelDB's smallest write buffer

// `begin` opens the store and prepares it for writes. `append` starts writing `count` records.
template <class Machine, void (*begin)(Machine&), void (*append)(Machine&, int count)>
struct SharedScripts {
  static void restarted_while_empty(Machine& m) {
    m.open();
    m.restart();
    m.restart_after(Death::kKill);
    m.restart_after(Death::kPowerCut);
  }

  template <int kCount>
  static void one_by_one(Machine& m) {
    begin(m);
    for (int i = 0; i < kCount; ++i) {
      append(m, 1);
      m.settle();
    }
  }

  // Records that arrive during a sync share the next one.
  static void while_a_sync_is_in_flight(Machine& m) {
    begin(m);
    for (int i = 0; i < 5; ++i) {
      append(m, 2);
      m.run_some(2);
      append(m, 1);
      m.run_some(1);
    }
  }

  // After a kill the tail may exist only in the page cache. Recovery must make it durable before
  // exposing it.
  template <Death kDeath>
  static void dies_with_a_tail(Machine& m) {
    begin(m);
    append(m, 2);
    m.settle();
    die_while_appending(m, 3, kDeath);
    append(m, 1);
  }

  static void killed_twice(Machine& m) {
    begin(m);
    die_while_appending(m, 2, Death::kKill);
    die_while_appending(m, 2, Death::kKill);
    append(m, 1);
  }

 private:
  static void die_while_appending(Machine& m, int count, Death death) {
    append(m, count);
    m.run_some(1);
    m.restart_after(death);
  }
};

}  // namespace baton::recovery
