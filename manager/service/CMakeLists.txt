# The manager's service: protocol, channel to the center, peers.
if(TARGET baton::manager_storage)
  add_library(baton_manager_service STATIC
    access/callers.cc
    access/catalog_copy.cc
    access/link_checks.cc
    access/user_changes.cc
    access/user_service.cc
    act_service.cc
    center/center_duties.cc
    center/center_dialer.cc
  center/center_link.cc
    copies/catch_up.cc
    copies/copies.cc
    copies/copy_links.cc
    copies/roster_step.cc
    copies/shard_copy.cc
    copies/shard_lead.cc
    consume/courier.cc
    center/created_sender.cc
    shards/damage_reports.cc
    produce/disk_watch.cc
    dispatcher.cc
    event_relay.cc
    peers/fetched_frame.cc
    shards/garbage_collector.cc
    produce/ledger_waits.cc
    shards/live_audit.cc
    peers/log_fetch.cc
    manager_node.cc
    manager_parts.cc
    node_identity.cc
    consume/operation_intake.cc
    own_address.cc
    peers/peer_links.cc
    peers/peer_service.cc
    produce/pending_copies.cc
    produce/produce_answers.cc
    produce/produce_request.cc
    produce/produce_service.cc
    query_service.cc
    produce/queue_rules.cc
    peers/record_source.cc
    center/registrar.cc
    consume/relay_channel.cc
    center/report_run.cc
    shards/sealed_shards.cc
    consume/session_checks.cc
    consume/session_service.cc
    shard_logs.cc
    produce/task_copies.cc
    consume/tasks_frame.cc
    produce/produce_marked.cc
    topics/entities.cc
    topics/feeder.cc
    topics/held_topics.cc
    topics/retention.cc
    topics/topic_catalog.cc
    topics/topic_lead.cc
    topics/topic_reader.cc
    topics/topic_router.cc
    topics/topic_service.cc
    topics/topic_upkeep.cc
    topics/topic_writer.cc
    wire.cc
    exchange_service.cc)
  add_library(baton::manager_service ALIAS baton_manager_service)
  target_link_libraries(baton_manager_service
    PUBLIC baton::access baton::manager_core baton::manager_storage baton::net baton::raft baton::storage baton::proto baton::base
    PRIVATE baton::warnings)
endif()
baton_compile_alone(shards/live_audit.cc query_service.cc produce/queue_rules.cc)
