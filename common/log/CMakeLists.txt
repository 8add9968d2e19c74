# The ledger's log: the contract, and its implementation on a Raft group.
add_library(baton_log STATIC
  group_log.cc
  snapshot_file.cc
  snapshot_keeper.cc
  snapshot_place.cc)
add_library(baton::log ALIAS baton_log)
target_include_directories(baton_log PUBLIC "${PROJECT_SOURCE_DIR}")
target_link_libraries(baton_log PUBLIC baton::base baton::raft baton::storage PRIVATE baton::warnings)
baton_compile_alone(snapshot_place.cc)
