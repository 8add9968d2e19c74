// Scripts for the life of log segments.
#include "tests/recovery/log_machine.h"

namespace baton::recovery {
namespace log_scripts {
namespace {

void commits(LogMachine& m, int count, int batches) {
  for (int i = 0; i < count; ++i) {
    m.append(batches);
    m.settle();
  }
}

void rolls(LogMachine& m) {
  m.open();
  commits(m, 4, 3);
  m.advance(std::chrono::seconds(1));
}

// One commit needs more files than are ready.
void outruns_preparing(LogMachine& m) {
  m.open();
  m.append(14);
  for (int i = 0; i < 5; ++i) {
    m.run_some(3);
    m.append(3);
  }
}

void recycles(LogMachine& m) {
  m.open();
  commits(m, 4, 3);
  m.keep_last(1);
  commits(m, 6, 3);
  m.expect_recycled();
  m.restart_after(Death::kKill);
  commits(m, 1, 3);
}

void gives_back_spares(LogMachine& m) {
  m.open();
  commits(m, 4, 4);
  m.keep_last(0);
  m.settle();
  m.advance(std::chrono::seconds(11));
  m.restart();
  m.append(2);
}

void cuts_its_tail(LogMachine& m) {
  m.open();
  commits(m, 5, 3);
  m.drop_last(1);
  m.drop_last(6);
  commits(m, 2, 1);
  m.drop_last(4);
  m.restart_after(Death::kPowerCut);
  commits(m, 2, 3);
}

void cuts_both_ends(LogMachine& m) {
  m.open();
  commits(m, 3, 3);
  m.keep_last(3);
  m.drop_last(3);
  commits(m, 2, 3);
  m.keep_last(1);
}

void takes_over(LogMachine& m) {
  m.open();
  commits(m, 2, 3);
  m.append(1);
  m.run_some(1);
  m.take_over();
  commits(m, 1, 3);
  m.drop_last(2);
  commits(m, 1, 3);
  m.keep_last(6);
  m.restart();
  m.keep_last(1);
}

void runs_short_of_room(LogMachine& m) {
  m.open();
  commits(m, 1, 3);
  m.env().set_capacity(m.env().disk().used_bytes() + 100'000);
  commits(m, 3, 3);
  m.keep_last(1);
  commits(m, 2, 3);
}

}  // namespace
}  // namespace log_scripts

std::span<const LogMachine::Scenario> log_scenarios() {
  using namespace log_scripts;
  static const LogMachine::Scenario kScenarios[] = {
      {.name = "it rolls", .script = rolls},
      {.name = "it outruns the preparing",
       .script = outruns_preparing,
       .sync_mode = SyncMode::kWorker},
      {.name = "it recycles", .script = recycles},
      {.name = "it gives back spares", .script = gives_back_spares},
      {.name = "it cuts its tail", .script = cuts_its_tail},
      {.name = "it cuts both ends", .script = cuts_both_ends, .sync_mode = SyncMode::kWorker},
      {.name = "it takes over",
       .script = takes_over,
       .sync_mode = SyncMode::kWorker,
       .appends = Appends::kToLevelDb},
      {.name = "it runs short of room", .script = runs_short_of_room},
  };
  return kScenarios;
}

}  // namespace baton::recovery
