# In a run of all tests, the build of the others is one of them, and runs beside those that need no more than
# baton_for_scripts. Only such a run has this test, so it must have the last number: --rerun-failed goes by numbers.
get_property(built_beside GLOBAL PROPERTY BATON_TEST_NEEDS)
list(REMOVE_DUPLICATES built_beside)
list(REMOVE_ITEM built_beside baton_for_scripts baton_proto)
file(CONFIGURE OUTPUT build_beside.cmake @ONLY CONTENT [[
if(DEFINED ENV{BATON_BUILD_BESIDE_TESTS})
  add_test(build/tests nice "@PROJECT_SOURCE_DIR@/scripts/lib/build.py" "@PROJECT_BINARY_DIR@" all)
  set_tests_properties(build/tests PROPERTIES FIXTURES_SETUP "@built_beside@" COST 20000 TIMEOUT 5400 LABELS build)
endif()
]])
set_property(DIRECTORY APPEND PROPERTY TEST_INCLUDE_FILES "${CMAKE_CURRENT_BINARY_DIR}/build_beside.cmake")
