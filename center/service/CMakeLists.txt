# The center's service: from frames of managers to entries of the ledger and back.
if(NOT TARGET baton::center_storage OR NOT TARGET baton::net)
  return()
endif()
add_library(baton_center_service STATIC
  queries/answers.cc
  backup_service.cc
  center_directory.cc
  center_node.cc
  change_order.cc
  channel_server.cc
  channel_service.cc
  time/calendar.cc
  time/clock_watch.cc
  time/idle_heartbeats.cc
  ready_times.cc
  restore_service.cc
  cluster_room.cc
  figures/freed_log.cc
  memory/holdings.cc
  memory/memory_gauge.cc
  memory/memory_watch.cc
  figures/past_keeper.cc
  figures/queue_failures.cc
  figures/queue_progress.cc
  command_queue.cc
  command_service.cc
  entry_proposer.cc
  entry_recorder.cc
  event_feed.cc
  event_page.cc
  finalizer.cc
  queries/forgotten_ends.cc
  queries/fresh_view.cc
  hello_check.cc
  idle_polls.cc
  ledger_host.cc
  queries/list_queries.cc
  queries/log_queries.cc
  manager_connections.cc
  time/manager_liveness.cc
  queries/manager_queries.cc
  peers.cc
  pushes.cc
  unsent_grants.cc
  replicas/catch_up_receiver.cc
  replicas/catch_up_sender.cc
  replicas/fellows.cc
  replicas/history_check.cc
  replicas/outage_clock.cc
  replicas/replica.cc
  replicas/configuration_keeper.cc
  replicas/configuration_plan.cc
  schedules/kept_runs.cc
  schedules/schedule_item.cc
  schedules/schedule_service.cc
  schedules/scheduler.cc
  shards/copy_plan.cc
  shards/manager_loads.cc
  shards/removal_loss.cc
  shards/shard_service.cc
  shards/shard_states.cc
  queries/catalog_writes.cc
  queries/death_notices.cc
  queries/declared_queues.cc
  queries/query_reply.cc
  queries/query_service.cc
  queries/task_queries.cc
  queries/task_waits.cc
  time/tick_proposer.cc
  time/timekeeper.cc
  withheld.cc)
add_library(baton::center_service ALIAS baton_center_service)
target_include_directories(baton_center_service PUBLIC "${PROJECT_SOURCE_DIR}")
target_link_libraries(baton_center_service
  PUBLIC baton::access baton::center_core baton::center_storage baton::base baton::log baton::net baton::proto baton::schedule
  PRIVATE baton::storage baton::warnings)
baton_inline_less(baton_center_service)
