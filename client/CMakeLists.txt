# The client library. Public headers: baton.h and what it includes; embedded.h is for this tree only.
add_library(baton_client STATIC
  admin.cc
  admin_answers.cc
  admin_facade.cc
  bearer_claims.cc
  bearer_link.cc
  bearer_operations.cc
  bearer_session.cc
  claim.cc
  claim_logs.cc
  client.cc
  consumer_claims.cc
  consumer_engine.cc
  consumer_options.cc
  environment.cc
  event_engine.cc
  events.cc
  foresight.cc
  heartbeats.cc
  lease_table.cc
  log_buffer.cc
  log_reader.cc
  migration.cc
  new_task.cc
  operation_queue.cc
  operation_sender.cc
  operations.cc
  output_events.cc
  producer_engine.cc
  producer_outcomes.cc
  producer_sending.cc
  query_engine.cc
  queue_producers.cc
  session.cc
  session_attach.cc
  session_claims.cc
  session_demand.cc
  session_lines.cc
  session_wire.cc
  threads.cc)
add_library(baton::client ALIAS baton_client)
target_link_libraries(baton_client PUBLIC baton::base baton::net baton::proto PRIVATE baton::warnings)
if(NOT PROJECT_IS_TOP_LEVEL)
  # Make <baton.h> work when Baton is a subproject, as it does when Baton is installed.
  file(CONFIGURE OUTPUT "${PROJECT_BINARY_DIR}/include/baton.h" CONTENT "#include \"client/baton.h\"\n")
  target_include_directories(baton_client INTERFACE "${PROJECT_BINARY_DIR}/include")
  target_compile_features(baton_client INTERFACE cxx_std_20)
endif()

include(install.cmake)
baton_compile_alone(session.cc query_engine.cc)
