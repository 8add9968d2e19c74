if(NOT TARGET baton::center_service OR NOT TARGET baton::sim_world)
  return()
endif()
baton_add_test(NAME center_storage_test KIND unit
  SOURCES archive_test.cc command_codec_test.cc history_test.cc random_commands.cc
  LIBRARIES baton::center_storage baton::sim_env)
baton_add_test(NAME center_service_test KIND unit
  SOURCES audit_archive_test.cc center_crash_test.cc center_fixture.cc center_node_test.cc center_runs_test.cc command_queue_test.cc
    death_notices_test.cc fresh_view_test.cc
    entry_recorder_test.cc event_feed_test.cc event_past_test.cc event_reader_test.cc lists_test.cc manager_liveness_test.cc
    agent_queries_test.cc change_order_test.cc channel_service_test.cc feature_level_test.cc tick_proposer_test.cc
    calendar_test.cc catalog_writes_test.cc cluster_room_test.cc figures_test.cc freed_log_test.cc outage_clock_test.cc ready_times_test.cc restore_sim_test.cc
    memory_watch_test.cc signals_test.cc types_test.cc
  LIBRARIES baton::center_service baton::client baton::manager_service baton::sim_env baton::sim_world)
baton_add_test(NAME center_replicas_test KIND unit
  SOURCES history_check_test.cc memory_gauge_test.cc peers_test.cc configuration_plan_test.cc shards_test.cc
  LIBRARIES baton::center_service)
