baton_add_test(NAME agent_test KIND unit LIBRARIES baton::agent_host baton::sim_world
  SOURCES agent_test.cc executors_test.cc host_test.cc ../client/fake_manager.cc)
