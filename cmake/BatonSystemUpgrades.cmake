# After an upgrade of the system's headers, rebuilds whatever included them. Each configure looks for such headers, and on
# Debian and its relatives any change of the installed packages causes a configure.
if(NOT PROJECT_IS_TOP_LEVEL OR NOT CMAKE_GENERATOR STREQUAL Ninja)
  return()
endif()
set(BATON_PACKAGE_DATABASE /var/lib/dpkg/status CACHE STRING "A file that changes when a package is installed")
if(EXISTS "${BATON_PACKAGE_DATABASE}")
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS "${BATON_PACKAGE_DATABASE}")
endif()
execute_process(COMMAND "${Python3_EXECUTABLE}" "${CMAKE_CURRENT_LIST_DIR}/remove_stale_outputs.py"
  "${CMAKE_MAKE_PROGRAM}" "${PROJECT_BINARY_DIR}" "${PROJECT_SOURCE_DIR}" COMMAND_ERROR_IS_FATAL ANY)
