# The toolchain file of the presets. It makes clang use the C++ library of the g++ on the PATH. By itself, clang would
# take that of the system, which may be too old.
find_program(BATON_GCC NAMES g++-16 g++ REQUIRED)
list(APPEND CMAKE_TRY_COMPILE_PLATFORM_VARIABLES BATON_GCC)
execute_process(COMMAND "${BATON_GCC}" -print-libgcc-file-name
  OUTPUT_VARIABLE baton_libgcc OUTPUT_STRIP_TRAILING_WHITESPACE COMMAND_ERROR_IS_FATAL ANY)
file(REAL_PATH "${baton_libgcc}" baton_libgcc)
cmake_path(GET baton_libgcc PARENT_PATH baton_gcc_folder)
set(CMAKE_CXX_FLAGS_INIT "--gcc-install-dir=${baton_gcc_folder}")
