# A standalone project that uses only the installed package.
cmake_minimum_required(VERSION 4.4)
project(baton_example LANGUAGES CXX)
find_package(baton 0.1 CONFIG REQUIRED)
add_executable(count_letters count_letters.cc)
target_link_libraries(count_letters PRIVATE baton::client)
