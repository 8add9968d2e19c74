# A program as it was written against 0.4.0, which it asks for.
cmake_minimum_required(VERSION 3.25)
project(baton_user_of_0_4_0 LANGUAGES CXX)
find_package(baton 0.4 CONFIG REQUIRED)
add_executable(user_of_0_4_0 members.cc usage.cc)
target_link_libraries(user_of_0_4_0 PRIVATE baton::client)
