# Precompiles the headers that most files include, whose parsing takes a third of a build.

# baton_share_headers(NAME HEADERS <a> <b> ... [LIBRARIES that have them ...] [OPTIONS flags ...] [FOR targets ...])
function(baton_share_headers name)
  cmake_parse_arguments(ARG "" "" "HEADERS;LIBRARIES;OPTIONS;FOR" ${ARGN})
  if(NOT BATON_SHARED_HEADERS)
    return()
  endif()
  set(source "${PROJECT_BINARY_DIR}/generated/${name}.cc")
  file(CONFIGURE OUTPUT "${source}" CONTENT "// A target has a source.\n")
  add_library(${name} OBJECT "${source}")
  target_link_libraries(${name} PRIVATE ${ARG_LIBRARIES})
  target_include_directories(${name} PRIVATE "${PROJECT_SOURCE_DIR}")
  target_compile_options(${name} PRIVATE ${ARG_OPTIONS})
  target_precompile_headers(${name} PRIVATE ${ARG_HEADERS})
  set_target_properties(${name} PROPERTIES CXX_COMPILER_LAUNCHER "${baton_preload_malloc}")  # without ccache
  file(GENERATE OUTPUT "CMakeFiles/${name}.dir/cmake_pch.hxx.pch.sum" CONTENT  # what ccache hashes in its place
    "${name} $<TARGET_PROPERTY:${name},COMPILE_DEFINITIONS> ${ARG_OPTIONS}\n")
  set_target_properties(${name} PROPERTIES BATON_OPTIONS "-fPIC;${ARG_OPTIONS}")
  baton_use_headers(${name} ${ARG_FOR})
endfunction()

# baton_use_headers(NAME TARGET...): the targets also get the OPTIONS of the headers, since the two must match.
function(baton_use_headers name)
  if(NOT BATON_SHARED_HEADERS)
    return()
  endif()
  get_target_property(options ${name} BATON_OPTIONS)
  foreach(target ${ARGN})
    target_precompile_headers(${target} REUSE_FROM ${name})
    target_compile_options(${target} PRIVATE ${options})
  endforeach()
endfunction()

set(BATON_STANDARD_HEADERS <algorithm> <array> <charconv> <chrono> <cmath> <cstdint> <cstdio> <deque> <filesystem> <fstream>
  <functional> <future> <list> <map> <memory> <optional> <set> <span> <sstream> <string> <string_view> <thread>
  <unordered_map> <utility> <variant> <vector>
  <common/base/agent_values.h> <common/base/catalog_values.h> <common/base/ledger_values.h> <common/base/list_values.h>
  <common/base/logger.h> <common/base/loop.h> <common/base/queue_settings.h> <common/base/task_options.h>)
set(BATON_PROTOCOL_HEADERS ${BATON_STANDARD_HEADERS} <proto/broker.pb.h> <proto/center.pb.h> <proto/peer.pb.h>
  <proto/events.pb.h> <proto/exchanges.pb.h> <proto/replica.pb.h> <proto/topics.pb.h>)
set(server_targets baton_access baton_raft baton_log baton_center_storage baton_center_service baton_manager_service
  baton_http baton_amqp)
set(standard_targets baton_storage baton_center_core baton_manager_core baton_manager_storage baton_amqp_wire baton_fence)
# Those of baton_optimise_lightly().
set(light_server_targets baton_node baton_backup baton_exec baton_agent)
set(light_standard_targets baton_history baton_schedule)
set(client_targets baton_net baton_client)

if(NOT CMAKE_BUILD_TYPE STREQUAL Debug)
  # In a tree for development, an edit of one of these would rebuild too much.
  list(APPEND BATON_PROTOCOL_HEADERS <client/admin.h> <client/consumer.h> <client/producer.h> <common/base/job_gate.h>
    <common/net/channel.h> <common/net/server.h>)
  set(storage_headers <common/storage/log/batch_log.h> <common/storage/segments/store.h>)
  # A Debug build does not optimise these, so there they cannot share the headers of optimised targets.
  list(APPEND light_server_targets baton_restore baton_archive baton_outbox baton_push)
  list(APPEND client_targets baton_commands_hot)
  # An exception in the daemons ends the process, so code that would clean up after one never runs. This flag leaves out
  # that code, and also every catch block; scripts/lint/check_purity.py makes sure that these targets have none.
  if(CMAKE_CXX_COMPILER_ID STREQUAL Clang)
    set(no_cleanup -fignore-exceptions)
  endif()
endif()

# Clang refuses headers that were precompiled at another level of optimisation.
if(CMAKE_BUILD_TYPE STREQUAL RelWithDebInfo)
  baton_share_headers(baton_light_headers OPTIONS -O1 ${no_cleanup}
    HEADERS ${BATON_PROTOCOL_HEADERS} ${storage_headers}
    LIBRARIES baton::proto
    FOR ${light_server_targets} ${light_standard_targets})
else()
  list(APPEND server_targets ${light_server_targets})
  list(APPEND standard_targets ${light_standard_targets})
endif()
baton_share_headers(baton_flag_headers OPTIONS -O0
  HEADERS ${BATON_STANDARD_HEADERS} <CLI/CLI.hpp> <nlohmann/json.hpp> <proto/broker.pb.h> <proto/center.pb.h>
  LIBRARIES baton::proto CLI11::CLI11 nlohmann_json::nlohmann_json
  FOR baton_agent_host baton_cert baton_daemon baton_commands baton baton_center baton_manager)
baton_share_headers(baton_standard_headers OPTIONS ${no_cleanup}
  HEADERS ${BATON_STANDARD_HEADERS}
  FOR ${standard_targets})
baton_share_headers(baton_protobuf_headers OPTIONS ${no_cleanup}
  HEADERS <google/protobuf/descriptor.h> <google/protobuf/extension_set.h> <google/protobuf/map_field_inl.h>
          <google/protobuf/message.h> <google/protobuf/wire_format.h>
  LIBRARIES protobuf::libprotobuf
  FOR baton_proto)
baton_share_headers(baton_server_headers OPTIONS ${no_cleanup}
  HEADERS ${BATON_PROTOCOL_HEADERS} ${storage_headers}
  LIBRARIES baton::proto
  FOR ${server_targets})
# The exceptions of a user's program, a test or a flag parser may pass through the code that uses these.
baton_share_headers(baton_protocol_headers
  HEADERS ${BATON_PROTOCOL_HEADERS}
  LIBRARIES baton::proto
  FOR ${client_targets})
