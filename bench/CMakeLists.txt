add_subdirectory(load)

# baton_add_benchmark(TARGET SOURCE LIBRARY...): every tree has the target, so that clang-tidy can check its source.
# Its figures mean something only in an optimised build without sanitizers, so the other trees build it only on request.
function(baton_add_benchmark target source)
  add_executable(${target} programs/${source})
  target_link_libraries(${target} PRIVATE ${ARGN} baton::warnings)
  if(NOT CMAKE_BUILD_TYPE STREQUAL "RelWithDebInfo" OR BATON_SANITIZE)
    set_target_properties(${target} PROPERTIES EXCLUDE_FROM_ALL ON)
  endif()
endfunction()

baton_add_benchmark(baton_library_bench library_bench.cc baton::client)
baton_add_benchmark(center_bench center_bench.cc baton::center_service baton::sim_env)
baton_add_benchmark(herd herd.cc baton::client nlohmann_json::nlohmann_json)
baton_add_benchmark(ledger_bench ledger_bench.cc baton::center_core)
baton_add_benchmark(life_bench life_bench.cc baton::center_core)
baton_add_benchmark(memory_bench memory_bench.cc baton::center_core)
baton_add_benchmark(list_bench list_bench.cc baton::center_core)
baton_add_benchmark(surge surge.cc baton::client baton::daemon baton::net nlohmann_json::nlohmann_json)
