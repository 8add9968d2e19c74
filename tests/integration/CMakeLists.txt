# Tests of the whole system: real daemons on loopback, the installed library and the source tree.

# baton_add_script_test(NAME name SCRIPT file [KIND integration] [PROCESSORS n] [LABELS more...]
#                       [NEEDS target...] [ARGUMENTS ...])
# A program that exits 0 when it passes and 77 when it was skipped, with one line that says why. It finds
# the binaries in the folder BATON_BIN and the helpers of tests/integration on PYTHONPATH. An integration test
# needs baton_for_scripts, and other kinds need nothing unless they say so.
function(baton_add_script_test)
  cmake_parse_arguments(ARG "" "NAME;SCRIPT;KIND;PROCESSORS" "LABELS;NEEDS;ARGUMENTS" ${ARGN})
  if(NOT ARG_KIND)
    set(ARG_KIND integration)
  endif()
  if(ARG_KIND STREQUAL integration)
    list(APPEND ARG_NEEDS baton_for_scripts)
  endif()
  baton_register_test(${ARG_KIND}/${ARG_NAME} TIMEOUT 900 PROCESSORS ${ARG_PROCESSORS} LABELS ${ARG_LABELS}
    NEEDS ${ARG_NEEDS} COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/${ARG_SCRIPT}" ${ARG_ARGUMENTS})
  set_tests_properties("${ARG_KIND}/${ARG_NAME}" PROPERTIES
    ENVIRONMENT "BATON_BIN=${CMAKE_BINARY_DIR}/bin;PYTHONPATH=${PROJECT_SOURCE_DIR};PYTHONDONTWRITEBYTECODE=1")
endfunction()

# Each folder lists its own tests.
file(GLOB folders LIST_DIRECTORIES true CONFIGURE_DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/*/CMakeLists.txt")
foreach(list ${folders})
  get_filename_component(folder "${list}" DIRECTORY)
  add_subdirectory("${folder}")
endforeach()
