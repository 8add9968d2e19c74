# Backups: their format, and taking one from a running cluster.
add_library(baton_backup STATIC
  checksum.cc
  cluster_link.cc
  download.cc
  fetcher.cc
  format.cc
  holds.cc
  reader.cc
  shard_fetch.cc
  writer.cc)
add_library(baton::backup ALIAS baton_backup)
target_include_directories(baton_backup PUBLIC "${PROJECT_SOURCE_DIR}")
target_link_libraries(baton_backup
  PUBLIC baton::base baton::manager_storage baton::net baton::proto baton::storage
  PRIVATE baton::center_storage OpenSSL::Crypto baton::warnings)
baton_optimise_lightly(baton_backup)
