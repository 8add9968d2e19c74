# Histories of runs and their checkers. Independent of the product except for common/base.
add_library(baton_history STATIC
  checkers_claims.cc
  checkers_completion.cc
  checkers_delivery.cc
  checkers_identity.cc
  checkers_linearizability.cc
  checkers_liveness.cc
  checkers_payloads.cc
  checkers_resources.cc
  checkers_totals.cc
  event.cc
  event_store.cc
  history.cc
  history_file.cc
  judge.cc
  task_machine.cc
  task_search.cc
  task_steps.cc)
add_library(baton::history ALIAS baton_history)
target_include_directories(baton_history PUBLIC "${PROJECT_SOURCE_DIR}")
target_link_libraries(baton_history PUBLIC baton::base PRIVATE nlohmann_json::nlohmann_json baton::warnings)
baton_optimise_lightly(baton_history)
