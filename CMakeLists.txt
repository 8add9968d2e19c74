cmake_minimum_required(VERSION 4.4)
# The next release's version, so that a build between releases is newer than the last one.
project(baton VERSION 0.5.0 DESCRIPTION "A distributed task broker" LANGUAGES CXX)

list(APPEND CMAKE_MODULE_PATH "${PROJECT_SOURCE_DIR}/cmake")
include(BatonOptions)
include(BatonStandardLibrary)
include(BatonDependencies)
include(BatonShellFiles)
include(BatonSystemUpgrades)
include(BatonVersion)

add_subdirectory(proto)
add_subdirectory(common)
add_subdirectory(center)
add_subdirectory(manager)
add_subdirectory(backup)
add_subdirectory(backup/restore)
add_subdirectory(client)
add_subdirectory(agent)
add_subdirectory(web)
add_subdirectory(gateway)
add_subdirectory(programs)
include(BatonHeaders)

# Builds everything that `cmake --install` copies.
add_custom_target(baton_product DEPENDS baton baton_center baton_manager baton_client_installed)

# As a subproject, Baton provides only the programs and baton::client.
if(PROJECT_IS_TOP_LEVEL)
  add_subdirectory(deploy)
  include(BatonPackage)
  option(BUILD_TESTING "Build the tests too" OFF)
  if(BUILD_TESTING)
    enable_testing()
    add_subdirectory(tests)
  endif()
endif()
