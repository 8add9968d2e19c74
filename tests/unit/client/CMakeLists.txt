baton_add_test(NAME client_test KIND unit
  SOURCES admin_test.cc agent_session_test.cc migration_test.cc
          client_thread_test.cc consumer_attach_test.cc consumer_cut_off_test.cc consumer_demand_test.cc
          consumer_end_test.cc consumer_lease_test.cc consumer_operations_test.cc consumer_queues_test.cc
          consumer_stop_test.cc fake_manager.cc features_test.cc many_callers_test.cc producer_test.cc
          producer_window_test.cc session_parts_test.cc consumer_logs_test.cc log_reader_test.cc
          containers_test.cc reason_groups_test.cc runs_test.cc steps_test.cc manager_search_test.cc
          confirmation_test.cc
  LIBRARIES baton::client baton::sim_world)
