# Doors: other protocols, each a client of its own node.
add_library(baton_http STATIC
  asio_port.cc
  http/conversation.cc
  http/door.cc
  http/guard.cc
  http/gzip.cc
  http/json_writer.cc
  http/log_in.cc
  http/message.cc
  http/page.cc
  http/problem.cc
  http/request_reader.cc
  http/site.cc
  http/api/input.cc
  http/api/acts.cc
  http/api/application.cc
  http/api/inbox.cc
  http/api/claim_operations.cc
  http/api/claiming.cc
  http/api/claims.cc
  http/api/cluster.cc
  http/api/clusters.cc
  http/api/dead.cc
  http/api/events.cc
  http/api/fields.cc
  http/api/logs.cc
  http/api/members.cc
  http/api/new_tasks.cc
  http/api/numbering.cc
  http/api/operations.cc
  http/api/previews.cc
  http/api/queues.cc
  http/api/routes.cc
  http/api/task_fields.cc
  http/api/task_headers.cc
  http/api/task_json.cc
  http/api/task_waits.cc
  http/api/tasks.cc
  http/api/topic_reads.cc
  http/api/topic_values.cc
  http/api/topic_writes.cc
  http/api/topics.cc
  http/api/workers.cc
  http/api/exchanges.cc
  http/api/schedules.cc)
add_library(baton::http ALIAS baton_http)
target_link_libraries(baton_http
  PUBLIC baton::access baton::client
  PRIVATE baton::amqp_wire baton_page ZLIB::ZLIB baton::warnings)
baton_inline_less(baton_http)

set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS http/openapi.json)
file(READ http/openapi.json openapi)
file(CONFIGURE OUTPUT "${PROJECT_BINARY_DIR}/generated/openapi.h" @ONLY
  CONTENT "#pragma once\ninline constexpr char kOpenApi[] = R\"json(@openapi@)json\";\n")
target_include_directories(baton_http SYSTEM PRIVATE "${PROJECT_BINARY_DIR}/generated")

set(methods "${PROJECT_BINARY_DIR}/generated/amqp_methods.h")
add_custom_command(OUTPUT "${methods}"
  COMMAND Python3::Interpreter "${CMAKE_CURRENT_SOURCE_DIR}/amqp/wire/generate_methods.py" "${BATON_AMQP_SPECIFICATION}" "${methods}"
  DEPENDS amqp/wire/generate_methods.py "${BATON_AMQP_SPECIFICATION}"
  VERBATIM)
# The HTTP door and `baton` also read tables and messages.
add_library(baton_amqp_wire STATIC "${methods}" amqp/wire/fields.cc amqp/wire/json.cc amqp/wire/message.cc)
add_library(baton::amqp_wire ALIAS baton_amqp_wire)
target_include_directories(baton_amqp_wire SYSTEM PUBLIC "${PROJECT_BINARY_DIR}/generated")
target_link_libraries(baton_amqp_wire PUBLIC baton::base PRIVATE baton::warnings)

add_library(baton_amqp STATIC
  amqp/channel/channel.cc
  amqp/channel/consuming.cc
  amqp/channel/declaring.cc
  amqp/channel/deliveries.cc
  amqp/channel/publishing.cc
  amqp/channel/transactions.cc
  amqp/channel/channel_state.cc
  amqp/broker/importing.cc
  amqp/broker/maintenance.cc
  amqp/broker/dead_lettering.cc
  amqp/cluster/dead_holders.cc
  amqp/cluster/logins.cc
  amqp/cluster/outbox.cc
  amqp/cluster/length_limits.cc
  amqp/cluster/consumers.cc
  amqp/connection.cc
  amqp/door.cc
  amqp/handshake.cc
  amqp/routing/arguments.cc
  amqp/routing/binding_index.cc
  amqp/routing/dead_letter.cc
  amqp/routing/exchange_types.cc
  amqp/routing/names.cc
  amqp/routing/plans.cc
  amqp/routing/registry.cc
  amqp/routing/router.cc
  amqp/routing/topology.cc
  amqp/wire/frames.cc
  amqp/wire/refusal.cc)
add_library(baton::amqp ALIAS baton_amqp)
target_link_libraries(baton_amqp PUBLIC baton::access baton::amqp_wire baton::client PRIVATE baton::warnings)
baton_inline_less(baton_amqp)
