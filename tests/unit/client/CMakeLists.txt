baton_add_test(NAME client_test KIND unit
  SOURCES fake_manager.cc producer_test.cc consumer_test.cc consumer_cut_off_test.cc consumer_end_test.cc consumer_queues_test.cc session_parts_test.cc admin_test.cc client_thread_test.cc
          features_test.cc many_callers_test.cc
  LIBRARIES baton::client baton::sim_world)
