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
  set_target_properties(${name} PROPERTIES CXX_COMPILER_LAUNCHER "")
  file(GENERATE OUTPUT "CMakeFiles/${name}.dir/cmake_pch.hxx.pch.sum" CONTENT  # what ccache hashes in its place
    "${name} $<TARGET_PROPERTY:${name},COMPILE_DEFINITIONS> ${ARG_OPTIONS}\n")
  baton_use_headers(${name} ${ARG_FOR})
endfunction()

# baton_use_headers(NAME TARGET...): the targets must be compiled with the same options as the headers.
function(baton_use_headers name)
  if(NOT BATON_SHARED_HEADERS)
    return()
  endif()
  foreach(target ${ARGN})
    target_precompile_headers(${target} REUSE_FROM ${name})
    target_compile_options(${target} PRIVATE -fPIC)  # must match the shared headers, even in programs
  endforeach()
endfunction()

set(BATON_STANDARD_HEADERS <algorithm> <array> <chrono> <cstdint> <cstdio> <deque> <functional> <map> <memory> <optional>
  <set> <span> <string> <string_view> <unordered_map> <utility> <variant> <vector>
  <common/base/agent_values.h> <common/base/catalog_values.h> <common/base/ledger_values.h> <common/base/list_values.h>
  <common/base/logger.h> <common/base/loop.h> <common/base/queue_settings.h> <common/base/task_options.h>)
baton_share_headers(baton_flag_headers OPTIONS -O0
  HEADERS ${BATON_STANDARD_HEADERS} <CLI/CLI.hpp> <nlohmann/json.hpp>
  LIBRARIES CLI11::CLI11 nlohmann_json::nlohmann_json
  FOR baton_agent_host baton_cert baton_daemon baton_commands baton baton_center baton_manager)
baton_share_headers(baton_standard_headers
  HEADERS ${BATON_STANDARD_HEADERS}
  FOR baton_base baton_history baton_storage baton_center_core baton_manager_core baton_manager_storage baton_exec
      baton_agent baton_fence baton_schedule)
baton_share_headers(baton_protobuf_headers
  HEADERS <google/protobuf/descriptor.h> <google/protobuf/extension_set.h> <google/protobuf/map_field_inl.h>
          <google/protobuf/message.h> <google/protobuf/wire_format.h>
  LIBRARIES protobuf::libprotobuf
  FOR baton_proto)
baton_share_headers(baton_protocol_headers
  HEADERS ${BATON_STANDARD_HEADERS} <proto/broker.pb.h> <proto/center.pb.h> <proto/peer.pb.h>
  LIBRARIES baton::proto
  FOR baton_access baton_net baton_raft baton_log baton_center_storage baton_center_service baton_manager_service baton_client
      baton_http baton_amqp baton_node)
