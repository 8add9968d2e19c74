# Requires the C++ library of GCC 16, and brings it along where it is not the system's own.
#
# It is not linked statically. The system's libraries would then load a second one, and Baton passes streams to them.
include(CheckSourceCompiles)
include(GNUInstallDirs)
check_source_compiles(CXX [[
  #include <version>
  static_assert(_GLIBCXX_RELEASE >= 16);
  int main() {}]] BATON_HAS_STANDARD_LIBRARY)
if(NOT BATON_HAS_STANDARD_LIBRARY)
  unset(BATON_HAS_STANDARD_LIBRARY CACHE)
  message(FATAL_ERROR "Baton needs GCC 16 or later, or clang with the C++ library of such a GCC. ${CMAKE_CXX_COMPILER} uses "
    "another library. See \"The tools\" in docs/guides/install.md, and delete ${CMAKE_BINARY_DIR} before you try again.")
endif()

separate_arguments(baton_flags UNIX_COMMAND "${CMAKE_CXX_FLAGS}")
execute_process(COMMAND "${CMAKE_CXX_COMPILER}" ${baton_flags} -print-file-name=libstdc++.so.6
  OUTPUT_VARIABLE baton_libstdcxx OUTPUT_STRIP_TRAILING_WHITESPACE COMMAND_ERROR_IS_FATAL ANY)
if(IS_ABSOLUTE "${baton_libstdcxx}" AND NOT CMAKE_CROSSCOMPILING)
  file(REAL_PATH "${baton_libstdcxx}" baton_libstdcxx)
  if(NOT baton_libstdcxx MATCHES "^(/usr)?/lib(64)?/(${CMAKE_LIBRARY_ARCHITECTURE}/)?[^/]+$")
    set(baton_own_libstdcxx "${PROJECT_BINARY_DIR}/lib/baton/libstdc++.so.6")
  endif()
endif()

if(baton_own_libstdcxx)
  if(NOT EXISTS "${baton_own_libstdcxx}" OR "${baton_libstdcxx}" IS_NEWER_THAN "${baton_own_libstdcxx}")
    # Running programs keep the old file.
    file(MAKE_DIRECTORY "${PROJECT_BINARY_DIR}/lib/baton")
    execute_process(COMMAND "${CMAKE_STRIP}" --strip-debug -o "${baton_own_libstdcxx}.new" "${baton_libstdcxx}"
      COMMAND_ERROR_IS_FATAL ANY)
    # Its own search path is relative, so the copy would load libraries from a folder that may be somebody else's.
    file(RPATH_REMOVE FILE "${baton_own_libstdcxx}.new")
    file(RENAME "${baton_own_libstdcxx}.new" "${baton_own_libstdcxx}")
  endif()
  cmake_path(SET baton_beside_programs NORMALIZE "${CMAKE_INSTALL_BINDIR}/../lib/baton")
  install(FILES "${baton_own_libstdcxx}" DESTINATION "${baton_beside_programs}")
  install(FILES "${baton_own_libstdcxx}" DESTINATION lib/baton COMPONENT client EXCLUDE_FROM_ALL)
  set(baton_program_rpath ${CMAKE_BUILD_RPATH} "$ORIGIN/../lib/baton")
  list(APPEND CMAKE_BUILD_RPATH "${PROJECT_BINARY_DIR}/lib/baton")
endif()

# Installs a program. It is built with the relative search path of an installation, because CMake would otherwise pad
# the path with empty entries, which mean the current directory.
function(baton_install_program target)
  install(TARGETS ${target} RUNTIME)
  if(baton_own_libstdcxx)
    set_target_properties(${target} PROPERTIES
      INSTALL_RPATH "${baton_program_rpath}" INSTALL_RPATH_USE_LINK_PATH ON BUILD_WITH_INSTALL_RPATH ON)
    # As usual, the installed program keeps no folder of the build. The GCC of conda-forge adds one that may lie in a user's home.
    install(CODE "set(program [[${CMAKE_INSTALL_BINDIR}/$<TARGET_FILE_NAME:${target}>]])
      cmake_path(ABSOLUTE_PATH program BASE_DIRECTORY \"\${CMAKE_INSTALL_PREFIX}/\")
      file(RPATH_SET FILE \"\$ENV{DESTDIR}\${program}\" NEW_RPATH [[$ORIGIN/../lib/baton]])")
  endif()
endfunction()
