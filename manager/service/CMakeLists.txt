# The manager's service: protocol, channel to the center, peers.
if(TARGET baton::manager_storage)
  add_library(baton_manager_service STATIC
    act_service.cc
    center_duties.cc
    center_link.cc
    courier.cc
    created_sender.cc
    damage_reports.cc
    disk_watch.cc
    dispatcher.cc
    event_relay.cc
    fetched_frame.cc
    garbage_collector.cc
    ledger_waits.cc
    live_audit.cc
    log_fetch.cc
    manager_node.cc
    manager_parts.cc
    node_identity.cc
    operation_intake.cc
    own_address.cc
    peer_links.cc
    peer_service.cc
    pending_copies.cc
    produce_answers.cc
    produce_request.cc
    produce_service.cc
    query_service.cc
    queue_rules.cc
    record_source.cc
    registrar.cc
    relay_channel.cc
    report_run.cc
    sealed_shards.cc
    session_checks.cc
    session_service.cc
    shard_logs.cc
    task_copies.cc
    tasks_frame.cc
    wire.cc)
  add_library(baton::manager_service ALIAS baton_manager_service)
  target_link_libraries(baton_manager_service
    PUBLIC baton::manager_core baton::manager_storage baton::net baton::storage baton::proto baton::base
    PRIVATE baton::warnings)
endif()
baton_compile_alone(live_audit.cc query_service.cc queue_rules.cc)
