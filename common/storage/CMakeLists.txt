# Durable storage: LevelDB behind one interface, the batch log and its segments, the data directory.
add_library(baton_storage STATIC
  batch_envelope.cc
  compat/leveldb_sink.cc
  data_dir.cc
  files/block_file.cc
  files/disk_room.cc
  files/dropped_writes.cc
  files/durable_env.cc
  files/flipped_bit.cc
  files/overlay_env.cc
  files/small_record.cc
  files/stored_files.cc
  files/survivor_damage.cc
  files/table_file.cc
  files/table_format.cc
  fsck/examine_segments.cc
  fsck/examine_store.cc
  fsck/examined_dir.cc
  identity.cc
  leveldb/kv_store.cc
  leveldb/log_record.cc
  leveldb/store_env.cc
  leveldb/wal_check.cc
  leveldb/wal_reader.cc
  log/batch_log.cc
  log/batch_log_cut.cc
  log/batch_log_meta.cc
  log/batch_reader.cc
  log/commit_pacer.cc
  segments/log_segments.cc
  segments/log_segments_read.cc
  segments/log_segments_recover.cc
  segments/segment_appender.cc
  segments/segment_format.cc
  segments/segment_keeper.cc
  segments/segment_preparer.cc
  segments/segment_records.cc
  segments/spare_files.cc
  segments/store.cc)
add_library(baton::storage ALIAS baton_storage)
target_include_directories(baton_storage PUBLIC "${PROJECT_SOURCE_DIR}")
target_link_libraries(baton_storage PUBLIC baton::base leveldb::leveldb PRIVATE baton::warnings)
baton_compile_alone(files/table_file.cc files/table_format.cc fsck/examined_dir.cc)
