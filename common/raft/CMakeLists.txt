# Replicates a BatchLog with C-Raft.
add_library(baton_raft STATIC
  configuration.cc
  group_records.cc
  lead_choice.cc
  leadership.cc
  raft_core.cc
  raft_group.cc
  raft_group_elect.cc
  raft_group_follow.cc
  raft_mesh.cc
  raft_store.cc)
add_library(baton::raft ALIAS baton_raft)
target_include_directories(baton_raft PUBLIC "${PROJECT_SOURCE_DIR}")
target_link_libraries(baton_raft PUBLIC baton::base baton::net baton::proto baton::storage PRIVATE baton::c_raft baton::warnings)
