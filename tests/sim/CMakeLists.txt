# The simulation: its own parts are tested first, then whole clusters run under faults.
baton_add_test(NAME checkers_test KIND sim
  SOURCES checkers_test.cc history_file_test.cc history_test.cc linearizability_test.cc random_histories_test.cc
          resources_test.cc
  LIBRARIES baton::history)
add_subdirectory(life)
if(TARGET baton::sim_world)
  baton_add_test(NAME sim_world_test KIND sim
    SOURCES sim_scheduler_test.cc sim_loop_test.cc sim_network_test.cc
    LIBRARIES baton::sim_world)
endif()
if(TARGET baton::center_core AND TARGET baton::manager_storage AND TARGET baton::sim_env)
  add_subdirectory(small)
endif()
if(TARGET baton::center_service AND TARGET baton::manager_service AND TARGET baton::sim_env)
  add_subdirectory(cluster)
  add_subdirectory(door)
endif()
