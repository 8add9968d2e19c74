find_package(Catch2 2.13 REQUIRED)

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

# baton_add_test(NAME name KIND unit SOURCES a_test.cc ... LIBRARIES baton::x ... [TIMEOUT seconds])
# One Catch program, which is the test KIND/NAME. Its sources share compile units, so a file whose private names could
# clash has a namespace of its own.
function(baton_add_test)
  cmake_parse_arguments(ARG "" "NAME;KIND;TIMEOUT" "SOURCES;LIBRARIES" ${ARGN})
  if(NOT ARG_TIMEOUT)
    set(ARG_TIMEOUT 600)
  endif()
  add_executable(${ARG_NAME} ${ARG_SOURCES})
  set_target_properties(${ARG_NAME} PROPERTIES UNITY_BUILD_BATCH_SIZE 16)
  target_include_directories(${ARG_NAME} PRIVATE "${PROJECT_SOURCE_DIR}")
  target_link_libraries(${ARG_NAME} PRIVATE ${ARG_LIBRARIES} baton_test_main baton::warnings)
  target_precompile_headers(${ARG_NAME} REUSE_FROM ${BATON_TEST_HEADERS})
  add_test(NAME ${ARG_KIND}/${ARG_NAME} COMMAND ${ARG_NAME} --durations yes)
  set_tests_properties(${ARG_KIND}/${ARG_NAME} PROPERTIES LABELS ${ARG_KIND} TIMEOUT ${ARG_TIMEOUT})
endfunction()

# For folders whose test code runs quickly: optimising it would take half of the build. The code
# under test is still optimised.
macro(baton_cheap_test_code)
  add_compile_options(${BATON_CHEAP_TEST_FLAGS})
  set(BATON_TEST_HEADERS baton_cheap_test_headers)
endmacro()

# Each folder lists its own tests.
foreach(folder support unit scenarios model formats judge sim recovery damage fuzz integration rig bench)
  add_subdirectory(${folder})
endforeach()
