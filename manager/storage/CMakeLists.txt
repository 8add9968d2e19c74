# A manager's payload log, which stores payloads durably and finds them by offset.
add_library(baton_manager_storage STATIC
  batch_cache.cc
  batch_walk.cc
  collector.cc
  compaction_room.cc
  damaged_tail.cc
  records/dedup_record.cc
  dedup_records.cc
  deleted_ranges.cc
  examine_shards.cc
  log_slice.cc
  log_store.cc
  open_stretch.cc
  records/payload_keys.cc
  payload_log.cc
  payload_log_append.cc
  payload_log_collect.cc
  payload_log_copy.cc
  payload_log_read.cc
  payload_log_scan.cc
  records/option_codec.cc
  reclaimer.cc
  records/record_codec.cc
  record_finder.cc
  repairer.cc
  stored_task.cc
  stretch.cc
  stretch_table.cc
  stretch_transfer.cc
  records/survivor.cc
  records/task_batch.cc
  records/task_reader.cc
  topics/entity_index.cc
  topics/topic_log.cc
  verifier.cc)
add_library(baton::manager_storage ALIAS baton_manager_storage)
target_include_directories(baton_manager_storage PUBLIC "${PROJECT_SOURCE_DIR}")
target_link_libraries(baton_manager_storage PUBLIC baton::base baton::storage PRIVATE baton::warnings)
baton_compile_alone(records/record_codec.cc)
