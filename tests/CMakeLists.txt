find_package(Catch2 REQUIRED)  # 2.13 or 3; see support/catch.h
add_compile_definitions(CATCH_CONFIG_FAST_COMPILE)  # an exception ends its case, instead of only its assertion
set(CMAKE_UNITY_BUILD_BATCH_SIZE 36)  # in every preset

# Catch's own main takes seconds to compile: once for all test programs.
add_library(baton_test_main STATIC support/catch_main.cc)
# It is not under test, and sanitizing it would take a minute.
set_source_files_properties(support/catch_main.cc PROPERTIES COMPILE_OPTIONS "-O0;-fno-sanitize=all")
target_include_directories(baton_test_main PRIVATE "${PROJECT_SOURCE_DIR}")
target_link_libraries(baton_test_main PUBLIC Catch2::Catch2)

# UBSan covers only the code under test.
if(BATON_SANITIZE MATCHES "undefined")
  add_compile_options(-fno-sanitize=undefined)
endif()
set(headers ${BATON_PROTOCOL_HEADERS} <tests/support/catch.h>)
baton_share_headers(baton_test_headers HEADERS ${headers} LIBRARIES baton::proto OPTIONS -O0)
baton_share_headers(baton_test_flag_headers HEADERS ${headers} <CLI/CLI.hpp> <nlohmann/json.hpp>
  LIBRARIES baton::proto CLI11::CLI11 OPTIONS -O0)

# baton_test_code(TARGET [HOT|BRIEF] [FLAGS]): says how test code is compiled.
# By default it is optimised only in a release build, where sweeps and benchmarks run. HOT code is always optimised, and
# BRIEF code never. FLAGS precompiles CLI11 too, which every user of that header pays for.
function(baton_test_code target)
  cmake_parse_arguments(CODE "HOT;BRIEF;FLAGS" "" "" ${ARGN})
  target_include_directories(${target} PUBLIC "${PROJECT_SOURCE_DIR}")
  target_link_libraries(${target} PRIVATE baton::proto baton::warnings)
  if(CODE_HOT OR NOT (CODE_BRIEF OR CMAKE_BUILD_TYPE STREQUAL Debug))
    baton_use_headers(baton_protocol_headers ${target})
    return()
  endif()
  baton_never_optimise(${target})
  if(CODE_FLAGS)
    baton_use_headers(baton_test_flag_headers ${target})
  else()
    baton_use_headers(baton_test_headers ${target})
  endif()
endfunction()

# These start first, in this order, so that none of them is left to run alone at the end.
set(BATON_LONGEST_TESTS
  sim/cluster_sim_test recovery/store_recovery_test recovery/trio_recovery_test damage/damage_test
  model/ledger_model_test sim/door_sim_test sim/small_sim_test model/payload_log_model_test
  unit/commands_test unit/ledger_test unit/daemon_test unit/net_test sim/baton_sim)

# The programs of the tests with the label `smoke`, which scripts/test.sh runs, and the judge of its cases with real daemons.
add_custom_target(baton_smoke_tests)
add_dependencies(baton_smoke_tests baton_judge)

# baton_register_test(KIND/NAME [SMOKE] TIMEOUT seconds COMMAND ...): the test has the label KIND.
# The scripts expect that it runs the target NAME, or fuzz_NAME.
function(baton_register_test name)
  cmake_parse_arguments(PARSE_ARGV 1 ARG "SMOKE" "TIMEOUT" "COMMAND")
  add_test(NAME ${name} COMMAND ${ARG_COMMAND})
  cmake_path(GET name PARENT_PATH labels)
  if(ARG_SMOKE)
    list(APPEND labels smoke)
    cmake_path(GET name FILENAME target)
    add_dependencies(baton_smoke_tests ${target})
  endif()
  set_tests_properties(${name} PROPERTIES LABELS "${labels}" TIMEOUT ${ARG_TIMEOUT})
  list(FIND BATON_LONGEST_TESTS ${name} place)
  if(place GREATER_EQUAL 0)
    math(EXPR cost "10000 - ${place}")
    set_tests_properties(${name} PROPERTIES COST ${cost})
  endif()
endfunction()

# baton_add_test(NAME name KIND unit SOURCES a_test.cc ... LIBRARIES baton::x ... [CODE HOT|FLAGS]
#                [ARGUMENTS for Catch ...])
# One Catch program, which is the test KIND/NAME. Its sources share compile units, so a file whose private names could
# clash has a namespace of its own.
function(baton_add_test)
  cmake_parse_arguments(ARG "" "NAME;KIND;CODE" "SOURCES;LIBRARIES;ARGUMENTS" ${ARGN})
  add_executable(${ARG_NAME} ${ARG_SOURCES})
  set_target_properties(${ARG_NAME} PROPERTIES UNITY_BUILD_BATCH_SIZE 16)
  target_link_libraries(${ARG_NAME} PRIVATE ${ARG_LIBRARIES} baton_test_main)
  if(ARG_KIND MATCHES "^(unit|scenario|format)$")
    set(smoke SMOKE)
    list(APPEND ARG_CODE BRIEF)
  endif()
  baton_test_code(${ARG_NAME} ${ARG_CODE})
  # Only unit tests meet real time. A failure in the others repeats, so ASan need not remember a deep stack for each
  # allocation: run the program by hand for that.
  if(NOT ARG_KIND STREQUAL unit)
    set(short_stacks env ASAN_OPTIONS=malloc_context_size=4)
  endif()
  baton_register_test(${ARG_KIND}/${ARG_NAME} ${smoke} TIMEOUT 1800
    COMMAND ${short_stacks} $<TARGET_FILE:${ARG_NAME}> --durations yes ${ARG_ARGUMENTS})
endfunction()

# Each folder lists its own tests.
foreach(folder support unit scenarios model formats judge sim recovery damage fuzz)
  add_subdirectory(${folder})
endforeach()
add_subdirectory(../bench "${PROJECT_BINARY_DIR}/bench")  # from here, because it is compiled as test code is
