baton_add_test(NAME manager_core_test KIND unit
  SOURCES
    core/collection_plan_test.cc
    core/created_reporter_test.cc
    core/dedup_table_test.cc
    core/delivery_table_test.cc
    core/disk_use_test.cc
    core/entity_sizes_test.cc
    core/forwarder_state_test.cc
    core/log_text_test.cc
    core/order_gate_test.cc
    core/publisher_table_test.cc
    core/queue_credit_test.cc
    core/registration_test.cc
    core/result_watch_test.cc
    core/session_relay_channel_test.cc
    core/session_relay_test.cc
    core/shard_role_test.cc
    core/surplus_pacer_test.cc
    core/task_copy_test.cc
  LIBRARIES baton::manager_core)

if(TARGET baton::manager_service AND TARGET baton::center_service AND TARGET baton::sim_world AND TARGET baton::sim_env)
  baton_add_test(NAME manager_service_test KIND unit
    SOURCES
      service/fake_center.cc
      service/node_act_test.cc
      service/node_agents_test.cc
      service/node_centers_test.cc
      service/node_consume_test.cc
      service/node_garbage_test.cc
      service/node_limits_test.cc
      service/node_operations_test.cc
      service/node_options_test.cc
      service/node_produce_test.cc
      service/node_registration_test.cc
      service/node_world.cc
      service/own_address_test.cc
      service/produce_parts_test.cc
      service/runs_test.cc
      service/services_test.cc
      service/session_service_test.cc
      service/topic_catalog_test.cc
    LIBRARIES baton::center_service baton::manager_service baton::scripted_connection baton::sim_world baton::sim_env)
  baton_add_test(NAME manager_replication_test KIND unit
    SOURCES
      service/catch_up_test.cc
      service/center_memory_test.cc
      service/cluster_world.cc
      service/configuration_step_test.cc
      service/copies_test.cc
      service/copy_links_test.cc
      service/feeder_test.cc
      service/record_source_test.cc
      service/topic_writer_test.cc
    LIBRARIES baton::center_service baton::manager_service baton::sim_world baton::sim_env)
  baton_add_test(NAME manager_status_test KIND unit
    SOURCES service/status_rules_test.cc service/status_service_test.cc
    LIBRARIES baton::manager_service baton::sim_world)
  baton_add_test(NAME manager_search_test KIND unit
    SOURCES service/cluster_world.cc service/search_test.cc service/task_matcher_test.cc
    LIBRARIES baton::amqp_wire baton::center_service baton::manager_service baton::sim_world baton::sim_env)
  baton_add_test(NAME disk_bound_test KIND sim
    SOURCES service/cluster_world.cc service/disk_bound_test.cc
    LIBRARIES baton::center_service baton::client baton::manager_service baton::sim_world baton::sim_env)
endif()
