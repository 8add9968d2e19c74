# The records and checkers for task options, operator actions and agents.
add_library(baton_sim_life STATIC
  agent_checkers.cc
  check_acts.cc
  check_after.cc
  check_attempts.cc
  check_checkpoints.cc
  check_delays.cc
  check_early_ends.cc
  check_fairness.cc
  check_families.cc
  check_holds.cc
  check_idempotency.cc
  check_limits.cc
  check_losses.cc
  check_order_keys.cc
  check_pauses.cc
  check_priorities.cc
  check_purges.cc
  check_rates.cc
  check_retention.cc
  check_told_ends.cc
  check_told_tasks.cc
  life_tasks.cc)
add_library(baton::sim_life ALIAS baton_sim_life)
target_link_libraries(baton_sim_life PUBLIC baton::base baton::history)
baton_test_code(baton_sim_life HOT)

baton_add_test(NAME life_checkers_test KIND sim SOURCES agent_checkers_test.cc life_checkers_test.cc life_turns_test.cc
  LIBRARIES baton_sim_life)
