# A standalone project that uses only the installed package.
cmake_minimum_required(VERSION 4.4)
project(baton_example LANGUAGES CXX)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)  # There are none, and clang would need a further package for the scan.
find_package(baton 0.1 CONFIG REQUIRED)
add_executable(count_letters count_letters.cc)
target_link_libraries(count_letters PRIVATE baton::client)
