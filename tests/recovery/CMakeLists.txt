# Every step: a crash and an I/O error at each operation of scripted scenarios (docs/internals/testing.md).
if(NOT TARGET baton::center_service OR NOT TARGET baton::manager_service OR NOT TARGET baton_sim_cluster)
  return()
endif()

add_library(baton_recovery STATIC
  error_kinds.cc
  figures.cc
  planted_env.cc
  points.cc
  store_machine.cc
  sweep.cc)
target_link_libraries(baton_recovery PUBLIC baton::sim_env)
baton_test_code(baton_recovery)

baton_add_test(NAME store_recovery_test KIND recovery
  SOURCES store_recovery_test.cc
    ledger_machine.cc
    ledger_scenarios.cc
    log_machine.cc
    log_scenarios.cc
    payload_machine.cc
    payload_scenarios.cc
    ../model/payload_log/payload_oracle.cc
  LIBRARIES baton_recovery baton_sim_cluster)
baton_compile_alone(log_scenarios.cc payload_scenarios.cc)

baton_add_test(NAME trio_recovery_test KIND recovery
  SOURCES trio_recovery_test.cc
    trio.cc
    trio_clients.cc
    trio_daemon.cc
    trio_scenarios.cc
  LIBRARIES baton_recovery baton_sim_cluster)
