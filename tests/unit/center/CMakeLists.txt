baton_add_test(NAME ledger_test KIND unit
  SOURCES
    act_test.cc
    agents_test.cc
    auditor_test.cc
    bearers_test.cc
    catalog_test.cc
    checkpoint_absence_test.cc
    chosen_test.cc
    containers_test.cc
    death_notices_test.cc
    failures_test.cc
    family_test.cc
    grants_test.cc
    inbox_test.cc
    kept_payloads_test.cc
    keys_test.cc
    large_jobs_test.cc
    explain_test.cc
    latest_test.cc
    logs_test.cc
    titles_test.cc
    list_costs_test.cc lists_test.cc
    members_test.cc
    memory_test.cc migrations_test.cc
    moves_test.cc
    newest_test.cc
    order_test.cc
    pieces_test.cc
    produce_test.cc
    key_table_test.cc
    queue_removal_test.cc
    queues_test.cc
    rates_test.cc
    restore_backup_test.cc
    restore_test.cc
    retention_test.cc
    routing_test.cc
    runs_test.cc
    real_time_test.cc
    sessions_test.cc
    signals_test.cc
    snapshot_test.cc
    sparse_pages_test.cc
    suspend_test.cc
    task_pages_test.cc
    time_limits_test.cc time_test.cc
    topics_test.cc
    unsent_grants_test.cc
    users_test.cc
    waiting_test.cc
    copies_test.cc
  LIBRARIES baton::center_core)
