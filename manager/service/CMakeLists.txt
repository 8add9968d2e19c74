# The manager's service: protocol, channel to the center, peers.
if(TARGET baton::manager_storage)
  add_library(baton_manager_service STATIC
    act_service.cc
    center_link.cc
    courier.cc
    created_sender.cc
    damage_reports.cc
    disk_watch.cc
    event_relay.cc
    garbage_collector.cc
    live_audit.cc
    manager_daemon.cc
    manager_node.cc
    own_address.cc
    peer_links.cc
    peer_service.cc
    produce_service.cc
    query_service.cc
    queue_rules.cc
    record_source.cc
    registrar.cc
    report_run.cc
    sealed_shards.cc
    session_service.cc
    shard_logs.cc
    task_copies.cc
    wire.cc)
  add_library(baton::manager_service ALIAS baton_manager_service)
  target_link_libraries(baton_manager_service
    PUBLIC baton::manager_core baton::manager_storage baton::net baton::storage baton::proto baton::base
    PRIVATE baton::warnings)
endif()
baton_compile_alone(live_audit.cc query_service.cc queue_rules.cc session_service.cc)
