find_package(Catch2 2.13 REQUIRED)
include(Catch)

# Catch's own main takes seconds to compile: once for all test programs.
add_library(baton_test_main STATIC support/catch_main.cc)
# It is not under test, and sanitizing it would take a minute.
set_source_files_properties(support/catch_main.cc PROPERTIES COMPILE_OPTIONS "$<$<CONFIG:Debug>:-O0>;-fno-sanitize=all")
target_link_libraries(baton_test_main PUBLIC Catch2::Catch2)

# Catch's header takes two seconds of every file that includes it: parsed once for each set of flags.
function(baton_add_test_headers name)
  add_executable(${name} support/test_headers.cc)  # as tests are: position independent in the same way
  target_compile_options(${name} PRIVATE ${ARGN})
  target_link_libraries(${name} PRIVATE Catch2::Catch2)
  baton_precompile(${name}
    <catch2/catch.hpp> <chrono> <functional> <map> <memory> <set> <string> <utility> <vector>)
endfunction()
baton_add_test_headers(baton_test_headers)
# UndefinedBehaviorSanitizer covers the code under test, but need not cover these tests themselves.
set(BATON_CHEAP_TEST_FLAGS $<$<CONFIG:Debug>:-O0>)
if(BATON_SANITIZE MATCHES "undefined")
  list(APPEND BATON_CHEAP_TEST_FLAGS -fno-sanitize=undefined)
endif()
baton_add_test_headers(baton_cheap_test_headers ${BATON_CHEAP_TEST_FLAGS})
set(BATON_TEST_HEADERS baton_test_headers)

# baton_add_test(NAME name KIND unit SOURCES a_test.cc ... LIBRARIES baton::x ... [TIMEOUT seconds] [ALONE])
# One Catch program; each TEST_CASE is one ctest test, labelled with its kind. ALONE: its sources have the same private
# names, and are compiled one by one in preset `ci` too.
function(baton_add_test)
  cmake_parse_arguments(ARG "ALONE" "NAME;KIND;TIMEOUT" "SOURCES;LIBRARIES" ${ARGN})
  if(NOT ARG_TIMEOUT)
    set(ARG_TIMEOUT 120)
  endif()
  add_executable(${ARG_NAME} ${ARG_SOURCES})
  if(ARG_ALONE)
    set_target_properties(${ARG_NAME} PROPERTIES UNITY_BUILD OFF)
  endif()
  target_include_directories(${ARG_NAME} PRIVATE "${PROJECT_SOURCE_DIR}")
  target_link_libraries(${ARG_NAME} PRIVATE ${ARG_LIBRARIES} baton_test_main baton::warnings)
  target_precompile_headers(${ARG_NAME} REUSE_FROM ${BATON_TEST_HEADERS})
  catch_discover_tests(${ARG_NAME} TEST_PREFIX "${ARG_KIND}/" PROPERTIES LABELS "${ARG_KIND}" TIMEOUT ${ARG_TIMEOUT})
endfunction()

# For folders whose test code runs quickly: optimising it would take half of the build. The code
# under test is still optimised.
macro(baton_cheap_test_code)
  add_compile_options(${BATON_CHEAP_TEST_FLAGS})
  set(BATON_TEST_HEADERS baton_cheap_test_headers)
endmacro()

# Each folder lists its own tests.
set(BATON_UNITY_BUILD ${CMAKE_UNITY_BUILD})
foreach(folder support unit scenarios model formats judge sim recovery damage fuzz integration rig bench)
  # Files in these folders use the same private names, so each is compiled alone.
  set(CMAKE_UNITY_BUILD ${BATON_UNITY_BUILD})
  if(folder MATCHES "^(recovery|damage|fuzz|rig)$")
    set(CMAKE_UNITY_BUILD OFF)
  endif()
  if(EXISTS "${CMAKE_CURRENT_SOURCE_DIR}/${folder}/CMakeLists.txt")
    add_subdirectory(${folder})
  endif()
endforeach()
