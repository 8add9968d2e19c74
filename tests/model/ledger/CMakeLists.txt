# The oracle, its comparison with the ledger, and the entry generator. The fuzz targets use them
# too.
add_library(baton_ledger_model STATIC
  checks.cc
  entry_bytes.cc
  generator.cc
  generator_agents.cc
  generator_copies.cc
  generator_inboxes.cc
  generator_wishes.cc
  generator_workflows.cc
  oracle.cc
  oracle_act.cc
  oracle_agents.cc
  oracle_copies.cc
  oracle_family.cc
  oracle_inboxes.cc
  oracle_lanes.cc
  oracle_match.cc
  oracle_members.cc
  oracle_moves.cc
  oracle_operations.cc
  oracle_produce.cc
  oracle_queues.cc
  oracle_rates.cc
  oracle_routing.cc
  oracle_sessions.cc
  oracle_time.cc
  oracle_workflows.cc)
target_link_libraries(baton_ledger_model PUBLIC baton::center_core PRIVATE baton::center_storage)
baton_test_code(baton_ledger_model HOT)

baton_add_test(NAME ledger_model_test KIND model CODE HOT
  SOURCES ledger_model_test.cc routing_model_test.cc runs_model_test.cc
  LIBRARIES baton_ledger_model)
