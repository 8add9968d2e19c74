# The manager's rules as values: nothing here knows a socket, a file or a clock.
add_library(baton_manager_core STATIC
  collection_plan.cc
  created_reporter.cc
  dedup_table.cc
  delivery_table.cc
  disk_use.cc
  entity_sizes.cc
  grant_sequence.cc
  log_text.cc
  publisher_table.cc
  queue_credit.cc
  registration.cc
  result_watch.cc
  session_relay.cc
  shard_role.cc
  surplus_pacer.cc
  unanswered_commands.cc)
add_library(baton::manager_core ALIAS baton_manager_core)
target_link_libraries(baton_manager_core PUBLIC baton::base PRIVATE baton::warnings)
