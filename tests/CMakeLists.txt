find_package(Catch2 REQUIRED)  # 2.13 or 3; see support/catch.h
add_compile_definitions(CATCH_CONFIG_FAST_COMPILE)  # an exception ends its case, instead of only its assertion

# Catch's own main takes seconds to compile: once for all test programs.
add_library(baton_test_main STATIC support/catch_main.cc)
# It is not under test, and sanitizing it would take a minute.
set_source_files_properties(support/catch_main.cc PROPERTIES COMPILE_OPTIONS "$<$<CONFIG:Debug>:-O0>;-fno-sanitize=all")
target_link_libraries(baton_test_main PUBLIC Catch2::Catch2)

# UBSan covers only the code under test.
if(BATON_SANITIZE MATCHES "undefined")
  add_compile_options(-fno-sanitize=undefined)
endif()
# Most test code runs so briefly that optimising it would cost more than it saves.
set(BATON_CHEAP_FLAGS $<$<CONFIG:Debug>:-O0>)
set(headers ${BATON_STANDARD_HEADERS} <filesystem> <fstream> <future> <sstream> <thread> <tests/support/catch.h>
  <proto/broker.pb.h> <proto/center.pb.h> <proto/peer.pb.h>)
baton_share_headers(baton_test_headers HEADERS ${headers} LIBRARIES baton::proto OPTIONS ${BATON_CHEAP_FLAGS})
baton_share_headers(baton_test_flag_headers HEADERS ${headers} <CLI/CLI.hpp> <nlohmann/json.hpp>
  LIBRARIES baton::proto CLI11::CLI11 OPTIONS ${BATON_CHEAP_FLAGS})

# baton_test_code(TARGET [HOT|FLAGS]): says how test code is compiled.
# HOT runs for long, and is optimised as the product is. FLAGS includes CLI11, which every user of that header pays for.
function(baton_test_code target)
  target_include_directories(${target} PUBLIC "${PROJECT_SOURCE_DIR}")
  target_link_libraries(${target} PRIVATE baton::proto baton::warnings)
  if(ARGN STREQUAL "HOT")
    baton_use_headers(baton_protocol_headers ${target})
    return()
  endif()
  target_compile_options(${target} PRIVATE ${BATON_CHEAP_FLAGS})
  if(ARGN STREQUAL "FLAGS")
    baton_use_headers(baton_test_flag_headers ${target})
  else()
    baton_use_headers(baton_test_headers ${target})
  endif()
endfunction()

# These start first, in this order, so that none of them is left to run alone at the end (scripts/dev times).
set(BATON_LONGEST_TESTS
  sim/cluster_sim_test recovery/store_recovery_test recovery/trio_recovery_test damage/damage_test
  model/ledger_model_test sim/door_sim_test sim/small_sim_test model/payload_log_model_test
  checks/tidy integration/page_live integration/tutorial integration/page_acting integration/page_agents integration/page_views
  integration/exactly_once integration/clone integration/machines integration/restart integration/clocks)

# baton_register_test(KIND/NAME TIMEOUT seconds [NEEDS target...] [LABELS more...] [PROCESSORS n] COMMAND ...)
# NEEDS are the targets that it runs. ctest knows them as fixtures, where scripts/lib/run_tests.py finds them.
function(baton_register_test name)
  cmake_parse_arguments(PARSE_ARGV 1 ARG "" "TIMEOUT;PROCESSORS" "NEEDS;LABELS;COMMAND")
  add_test(NAME ${name} COMMAND ${ARG_COMMAND})
  cmake_path(GET name PARENT_PATH kind)
  list(APPEND ARG_LABELS ${kind})
  set_tests_properties(${name} PROPERTIES
    LABELS "${ARG_LABELS}" TIMEOUT ${ARG_TIMEOUT} FIXTURES_REQUIRED "${ARG_NEEDS}" SKIP_RETURN_CODE 77)
  if(ARG_PROCESSORS)
    set_tests_properties(${name} PROPERTIES PROCESSORS ${ARG_PROCESSORS})
  endif()
  list(FIND BATON_LONGEST_TESTS ${name} place)
  if(place GREATER_EQUAL 0)
    math(EXPR cost "10000 - ${place}")
    set_tests_properties(${name} PROPERTIES COST ${cost})
  endif()
  set_property(GLOBAL APPEND PROPERTY BATON_TEST_NEEDS ${ARG_NEEDS})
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
  baton_test_code(${ARG_NAME} ${ARG_CODE})
  # Only unit tests meet real time. The others give way to the tests that wait for daemons, and a failure in them
  # repeats, so ASan need not remember a deep stack for each allocation: run the program by hand for that.
  if(NOT ARG_KIND STREQUAL unit)
    set(politely nice env ASAN_OPTIONS=malloc_context_size=4)
  endif()
  baton_register_test(${ARG_KIND}/${ARG_NAME} TIMEOUT 1800 NEEDS ${ARG_NAME}
    COMMAND ${politely} $<TARGET_FILE:${ARG_NAME}> --durations yes ${ARG_ARGUMENTS})
endfunction()

# Each folder lists its own tests.
foreach(folder support unit scenarios model formats judge sim recovery damage fuzz integration)
  add_subdirectory(${folder})
endforeach()
add_subdirectory(../bench "${PROJECT_BINARY_DIR}/bench")  # from here, because it is compiled as test code is

add_custom_target(baton_for_scripts DEPENDS baton_product baton_judge baton_load)
add_subdirectory(last)
