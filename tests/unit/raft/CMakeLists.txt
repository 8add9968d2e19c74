baton_add_test(NAME raft_test KIND unit
  SOURCES doubt_test.cc durability_test.cc mesh_test.cc raft_world.cc random_faults_test.cc secession_test.cc
    deferred_test.cc fill_budget_test.cc proposal_window_test.cc quiet_test.cc sickness_test.cc traps_test.cc
  LIBRARIES baton::log baton::raft baton::sim_env baton::sim_world)
baton_add_test(NAME lead_choice_test KIND unit CODE HOT SOURCES lead_choice_test.cc LIBRARIES baton::raft)
