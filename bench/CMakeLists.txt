# Any build makes these on request, to put the library's threads and the daemons under load.
if(TARGET baton::client)
  add_executable(baton_library_bench EXCLUDE_FROM_ALL programs/library_bench.cc)
  target_link_libraries(baton_library_bench PRIVATE baton::client baton::warnings)
  add_executable(surge EXCLUDE_FROM_ALL programs/surge.cc)
  target_link_libraries(surge PRIVATE baton::client baton::daemon baton::net nlohmann_json::nlohmann_json baton::warnings)
endif()

add_subdirectory(load)

# Programs that print figures. Only where the figures mean something: optimised, without sanitizers.
add_executable(center_bench programs/center_bench.cc)
target_link_libraries(center_bench PRIVATE baton::center_service baton::sim_env baton::warnings)
if(NOT CMAKE_BUILD_TYPE STREQUAL "RelWithDebInfo" OR BATON_SANITIZE)
  set_target_properties(center_bench PROPERTIES EXCLUDE_FROM_ALL ON)
  return()
endif()
foreach(name ledger_bench life_bench)
  add_executable(${name} programs/${name}.cc)
  target_link_libraries(${name} PRIVATE baton::center_core baton::warnings)
endforeach()

if(TARGET baton::client)
  set_target_properties(baton_library_bench surge PROPERTIES EXCLUDE_FROM_ALL OFF)
  add_executable(herd programs/herd.cc)
  target_link_libraries(herd PRIVATE baton::client nlohmann_json::nlohmann_json baton::warnings)
endif()
