# The language level, sanitizers and warnings for all targets.
set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)  # Baton has none, and the scanner is a further package.
set(CMAKE_POSITION_INDEPENDENT_CODE ON)
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY "${PROJECT_BINARY_DIR}/bin")

set(BATON_SANITIZE "" CACHE STRING "Sanitizers for every target, for example address,undefined or thread")
option(BATON_WERROR "Treat warnings as errors" OFF)
# This is faster but hides missing #includes, which the build without a preset finds.
option(BATON_SHARED_HEADERS "Parse the common headers once for all targets" OFF)
option(BATON_FUZZ "Link the programs of tests/fuzz with libFuzzer (scripts/dev fuzz)" OFF)

if(PROJECT_IS_TOP_LEVEL AND NOT CMAKE_BUILD_TYPE)
  set(CMAKE_BUILD_TYPE RelWithDebInfo CACHE STRING "How it is compiled" FORCE)
endif()

# Optimised enough that a sanitized test run stays short, debuggable enough to read a trace.
set(CMAKE_CXX_FLAGS_DEBUG "-O1 -g1 -fno-omit-frame-pointer")
# Symbols provide function names. Line information costs a fifth of the build; enable it with
# CXXFLAGS=-g1.
set(CMAKE_CXX_FLAGS_RELWITHDEBINFO "-O2")

# A failed check names common/base/status.h:80, wherever the tree was built.
file(RELATIVE_PATH baton_way_back "${CMAKE_BINARY_DIR}" "${PROJECT_SOURCE_DIR}/x")  # as ccache writes it
string(REGEX REPLACE "x$" "" baton_way_back "${baton_way_back}")
add_compile_options("-fmacro-prefix-map=${PROJECT_SOURCE_DIR}/=" "-fmacro-prefix-map=${baton_way_back}=")

if(BATON_SANITIZE)
  add_compile_options(-fsanitize=${BATON_SANITIZE} -fno-sanitize-recover=all)
  add_link_options(-fsanitize=${BATON_SANITIZE})
endif()
find_program(BATON_LLD ld.lld-22)
if(CMAKE_CXX_COMPILER_ID MATCHES "Clang" AND BATON_LLD)
  add_link_options(-fuse-ld=lld-22)
endif()
add_compile_definitions(BOOST_ASIO_NO_DEPRECATED BOOST_ASIO_SEPARATE_COMPILATION)

# Worktrees share one ccache, so what it hashes must not depend on the tree's place. A precompiled header does. It is
# therefore never cached, and only its flags are hashed; the headers in it are among the dependencies of its users.
find_program(BATON_CCACHE ccache)
if(NOT BATON_CCACHE)
  # Do not search again. A ccache that is installed later would change every command, and so rebuild the whole tree.
  set(BATON_CCACHE OFF CACHE FILEPATH "The path of ccache, or OFF" FORCE)
endif()
if(BATON_CCACHE AND CMAKE_GENERATOR STREQUAL Ninja AND NOT CMAKE_CXX_COMPILER_LAUNCHER)
  set(CMAKE_CXX_COMPILER_LAUNCHER env "CCACHE_BASEDIR=${PROJECT_SOURCE_DIR}" CCACHE_NOHASHDIR=1 CCACHE_PCH_EXTSUM=1
    CCACHE_DEPEND=1  # saves a run of the preprocessor for each unit
    CCACHE_IGNOREOPTIONS=-Xclang  # names that header by an absolute path; any other -Xclang flag is not hashed either
    CCACHE_SLOPPINESS=pch_defines,time_macros
    bash "${CMAKE_CURRENT_LIST_DIR}/relative_unit.sh" "${PROJECT_SOURCE_DIR}" "${BATON_CCACHE}")
endif()

# Clang allocates so much that it runs faster with mimalloc. Baton itself does not use that library.
if(PROJECT_IS_TOP_LEVEL AND CMAKE_CXX_COMPILER_ID STREQUAL Clang AND NOT CMAKE_CROSSCOMPILING)
  find_library(BATON_COMPILER_MALLOC NAMES libmimalloc.so.3 libmimalloc.so.2)
endif()
if(EXISTS "${BATON_COMPILER_MALLOC}")
  set(baton_preload_malloc env "LD_PRELOAD=${BATON_COMPILER_MALLOC}" MIMALLOC_LARGE_OS_PAGES=1)
  list(PREPEND CMAKE_CXX_COMPILER_LAUNCHER ${baton_preload_malloc})
else()
  # As for ccache, do not search again.
  set(BATON_COMPILER_MALLOC OFF CACHE FILEPATH "The allocator that is preloaded into the compiler, or OFF" FORCE)
endif()

# For code that parses flags, sets a program up or prints a table. Optimising the templates of CLI11 and nlohmann-json
# there takes minutes and gains nothing.
function(baton_never_optimise target)
  target_compile_options(${target} PRIVATE -O0)
endfunction()

# For large libraries on a task's way whose code mostly handles rare requests and errors. They keep -O2. With its default
# limits of 225 and 325, clang would inline the code that builds a string into every caller, and optimise each copy.
function(baton_inline_less target)
  if(CMAKE_CXX_COMPILER_ID STREQUAL Clang)
    target_compile_options(${target} PRIVATE
      "$<$<CONFIG:RelWithDebInfo>:SHELL:-mllvm -inlinedefault-threshold=170 -mllvm -inlinehint-threshold=170>")
  endif()
endfunction()

# For code that runs for each task or record, but not on a task's way through the daemons.
function(baton_optimise_lightly target)
  target_compile_options(${target} PRIVATE $<$<CONFIG:RelWithDebInfo>:-O1>)
  if(CMAKE_CXX_COMPILER_ID STREQUAL Clang)
    # At -O1, clang still inlines as much as at -O2. With these limits it inlines only small functions.
    target_compile_options(${target} PRIVATE
      "$<$<CONFIG:RelWithDebInfo>:SHELL:-mllvm -inline-threshold=50 -mllvm -inlinehint-threshold=50>")
  endif()
endfunction()

# The same, for code that the tests run only briefly.
function(baton_optimise_only_in_release target)
  baton_optimise_lightly(${target})
  target_compile_options(${target} PRIVATE $<$<CONFIG:Debug>:-O0>)
endfunction()

# Of an inline function or a template, the linker keeps the first copy that it sees. So a program names its optimised
# libraries here, or they would call the slow copies from its unoptimised files.
function(baton_link_first program)
  list(TRANSFORM ARGN REPLACE ".+" "$<TARGET_FILE:baton_\\0>")
  target_link_options(${program} PRIVATE -Wl,--whole-archive ${ARGN} -Wl,--no-whole-archive
    "-Wl,--version-script=${PROJECT_SOURCE_DIR}/cmake/unexported.map")
endfunction()

# The presets use unity builds, which halve the build time: a large unit instantiates and optimises each template once.
# This size makes two units of the largest libraries. Preset release makes one, which is quicker to build but slower to edit.
if(NOT DEFINED CMAKE_UNITY_BUILD_BATCH_SIZE)
  set(CMAKE_UNITY_BUILD_BATCH_SIZE 36)
endif()

# Keeps sources out of the unity build.
function(baton_compile_alone)
  set_source_files_properties(${ARGN} PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
endfunction()

add_library(baton_warnings INTERFACE)
add_library(baton::warnings ALIAS baton_warnings)
target_compile_options(baton_warnings INTERFACE
  -Wall -Wextra -Wpedantic -Wshadow -Wconversion -Wnon-virtual-dtor -Wold-style-cast -Wunused
  $<$<BOOL:${BATON_WERROR}>:-Werror>)
