# The client library. Public headers: baton.h and what it includes; embedded.h is for this tree only.
add_library(baton_client STATIC
  admin.cc
  admin/admin_answers.cc
  admin/admin_facade.cc
  admin/admin_users.cc
  bearer/bearer_claims.cc
  bearer/bearer_link.cc
  bearer/bearer_operations.cc
  bearer/bearer_session.cc
  consumer/claim.cc
  consumer/claim_logs.cc
  facades.cc
  consumer/consumer_claims.cc
  consumer/consumer_engine.cc
  consumer/consumer_options.cc
  door/numbered_producer.cc
  door/receiver.cc
  door/session_pool.cc
  environment.cc
  manager_search.cc
  events/event_engine.cc
  events.cc
  admin/foresight.cc
  consumer/heartbeats.cc
  consumer/lease_table.cc
  consumer/log_buffer.cc
  admin/log_reader.cc
  admin/majorities.cc
  admin/migration.cc
  producer/new_task.cc
  consumer/operation_queue.cc
  consumer/operation_sender.cc
  consumer/operations.cc
  events/output_events.cc
  producer/produced_answer.cc
  producer/producer_engine.cc
  producer/producer_outcomes.cc
  producer/producer_sending.cc
  admin/query_engine.cc
  producer/queue_producers.cc
  admin/reason_groups.cc
  consumer/session.cc
  consumer/session_attach.cc
  consumer/session_claims.cc
  consumer/session_demand.cc
  consumer/session_lines.cc
  consumer/session_wire.cc
  admin/state_choice.cc
  admin/task_calls.cc
  admin/task_search.cc
  threads.cc
  topics/publisher.cc
  topics/replay.cc
  topics/topic_engine.cc
  topics/topic_pages.cc
  topics/topic_wire.cc
  admin/admin_exchanges.cc
  admin/admin_schedules.cc
  topics/topics_facade.cc)
add_library(baton::client ALIAS baton_client)
target_link_libraries(baton_client PUBLIC baton::base baton::net baton::proto PRIVATE baton::warnings)
if(NOT PROJECT_IS_TOP_LEVEL)
  # Make <baton.h> work when Baton is a subproject, as it does when Baton is installed.
  file(CONFIGURE OUTPUT "${PROJECT_BINARY_DIR}/include/baton.h" CONTENT "#include \"client/baton.h\"\n")
  target_include_directories(baton_client INTERFACE "${PROJECT_BINARY_DIR}/include")
  target_compile_features(baton_client INTERFACE cxx_std_20)
endif()

include(install.cmake)
