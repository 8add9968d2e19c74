# The load generator of the benchmarks. Start at driver.h.
add_executable(baton_load baton.cc beanstalkd.cc driver.cc main.cc nats.cc redis.cc socket_client.cc topic.cc)
target_link_libraries(baton_load PRIVATE baton::net CLI11::CLI11 nlohmann_json::nlohmann_json)
baton_test_code(baton_load FLAGS)

# An adapter is left out if its library is missing.
function(baton_load_adapter name library header)
  string(TOUPPER "BATON_LOAD_${name}" flag)
  find_library(${flag}_LIBRARY ${library})
  find_path(${flag}_INCLUDE ${header} PATH_SUFFIXES postgresql)
  if(${flag}_LIBRARY AND ${flag}_INCLUDE)
    target_sources(baton_load PRIVATE ${name}.cc)
    target_compile_definitions(baton_load PRIVATE ${flag})
    target_include_directories(baton_load SYSTEM PRIVATE "${${flag}_INCLUDE}")
    target_link_libraries(baton_load PRIVATE "${${flag}_LIBRARY}")
  endif()
endfunction()
baton_load_adapter(postgres pq libpq-fe.h)
baton_load_adapter(rabbitmq rabbitmq amqp.h)
