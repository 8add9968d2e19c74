baton_add_test(NAME storage_test KIND unit
  SOURCES batch_log_test.cc bytes_test.cc compaction_test.cc data_dir_test.cc disk_room_test.cc dropped_writes_test.cc
    block_file_test.cc kv_store_test.cc log_segments_test.cc log_segments_crash_test.cc
    survivor_damage_test.cc table_file_test.cc wal_check_test.cc
  LIBRARIES baton::storage baton::sim_env)

baton_add_test(NAME payload_log_test KIND unit
  SOURCES payload_copy_test.cc payload_cost_test.cc payload_log_test.cc read_error_test.cc reclaimer_test.cc
          topic_log_test.cc
  LIBRARIES baton::manager_storage baton::sim_env)

baton_add_test(NAME real_disk_test KIND unit
  SOURCES real_disk_test.cc
  LIBRARIES baton::manager_storage baton::net baton::sim_env)
