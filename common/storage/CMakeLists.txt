# Durable storage: LevelDB behind one interface, the batch log and its segments, the data directory.
add_library(baton_storage STATIC
  batch_envelope.cc
  batch_log.cc
  batch_log_cut.cc
  batch_log_meta.cc
  batch_reader.cc
  block_file.cc
  commit_pacer.cc
  data_dir.cc
  disk_room.cc
  durable_env.cc
  examine_segments.cc
  examine_store.cc
  examined_dir.cc
  identity.cc
  kv_store.cc
  log_segments.cc
  log_segments_read.cc
  log_segments_recover.cc
  overlay_env.cc
  segment_appender.cc
  segment_format.cc
  segment_keeper.cc
  segment_preparer.cc
  segment_records.cc
  small_record.cc
  spare_files.cc
  store_env.cc
  stored_files.cc
  table_file.cc
  table_format.cc
  wal_check.cc
  wal_reader.cc)
add_library(baton::storage ALIAS baton_storage)
target_include_directories(baton_storage PUBLIC "${PROJECT_SOURCE_DIR}")
target_link_libraries(baton_storage PUBLIC baton::base leveldb::leveldb PRIVATE baton::warnings)
baton_compile_alone(table_file.cc)
