if(NOT TARGET baton::log OR NOT TARGET baton::sim_env)
  return()
endif()
baton_add_test(NAME log_test KIND unit
  SOURCES group_log_test.cc group_log_snapshot_test.cc group_log_crash_test.cc
  LIBRARIES baton::log baton::sim_env)
