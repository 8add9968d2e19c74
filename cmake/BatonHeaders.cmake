# Precompiles the common third-party headers, whose parsing takes a third of a build.

# baton_share_headers(NAME name HEADERS <a> <b> ... LIBRARIES that have them ... FOR targets ... [UNOPTIMISED])
# UNOPTIMISED: for targets that use baton_leave_unoptimised.
function(baton_share_headers)
  cmake_parse_arguments(ARG "UNOPTIMISED" "NAME" "HEADERS;LIBRARIES;FOR" ${ARGN})
  set(source "${PROJECT_BINARY_DIR}/generated/${ARG_NAME}.cc")
  file(CONFIGURE OUTPUT "${source}" CONTENT "// A target has a source.\n")
  add_library(${ARG_NAME} OBJECT "${source}")
  target_link_libraries(${ARG_NAME} PRIVATE ${ARG_LIBRARIES})
  baton_precompile(${ARG_NAME} ${ARG_HEADERS})
  if(ARG_UNOPTIMISED)
    baton_leave_unoptimised(${ARG_NAME})
  endif()
  foreach(target ${ARG_FOR})
    target_precompile_headers(${target} REUSE_FROM ${ARG_NAME})
    target_compile_options(${target} PRIVATE -fPIC)  # must match the shared headers, even in programs
  endforeach()
endfunction()

if(NOT BATON_SHARED_HEADERS)
  return()
endif()

set(standard <algorithm> <array> <chrono> <cstdint> <cstdio> <deque> <functional> <map> <memory> <optional> <set> <span>
  <string> <string_view> <unordered_map> <utility> <variant> <vector>)
baton_share_headers(NAME baton_flag_headers UNOPTIMISED
  HEADERS ${standard} <CLI/CLI.hpp> <nlohmann/json.hpp>
  LIBRARIES CLI11::CLI11 nlohmann_json::nlohmann_json
  FOR baton_agent_host baton_daemon baton_commands baton baton_center baton_manager)
baton_share_headers(NAME baton_standard_headers
  HEADERS ${standard}
  FOR baton_base baton_history baton_storage baton_log baton_center_core baton_manager_core baton_manager_storage baton_exec
      baton_agent baton_fence)
baton_share_headers(NAME baton_protocol_headers
  HEADERS ${standard} <proto/broker.pb.h> <proto/center.pb.h> <proto/peer.pb.h>
  LIBRARIES baton::proto
  FOR baton_net baton_center_storage baton_center_service baton_manager_service baton_client baton_http baton_node)

# Larger units instantiate and optimise the same templates less often.
set_target_properties(baton_center_core baton_center_service baton_client baton_commands baton_manager_service
  baton_manager_storage PROPERTIES UNITY_BUILD_BATCH_SIZE 24)
