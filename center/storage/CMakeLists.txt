# The center's files, and the wire form of its commands, which the log also stores.
if(NOT TARGET baton::center_core OR NOT TARGET baton::log)
  return()
endif()
add_library(baton_center_storage STATIC
  archive/archive.cc
  archive/archive_segment.cc
  audit_archive.cc
  archive/chain_hash.cc
  command_decode.cc
  command_encode.cc
  entry_codec.cc
  entry_level.cc
  archive/event_details.cc
  archive/event_facts.cc
  examine_ledger.cc
  archive/feed_entry.cc
  archive/feed_lookups.cc
  archive/history_lookups.cc
  archive/index_keeper.cc
  incoming.cc
  outcome_codec.cc
  archive/record_writer.cc
  archive/segment_index.cc
  snapshot_pages.cc
  archive/task_history.cc)
add_library(baton::center_storage ALIAS baton_center_storage)
target_include_directories(baton_center_storage PUBLIC "${PROJECT_SOURCE_DIR}")
target_link_libraries(baton_center_storage
  PUBLIC baton::center_core baton::base baton::storage baton::log baton::proto
  PRIVATE OpenSSL::Crypto baton::warnings)
