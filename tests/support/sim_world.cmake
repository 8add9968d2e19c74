# The simulated world: scheduler, loops, workers, network. No node knows that it runs in it.
add_library(baton_sim_world STATIC
  sim_scheduler.cc
  sim_loop.cc
  sim_wire.cc
  sim_connection.cc
  sim_network.cc)
add_library(baton::sim_world ALIAS baton_sim_world)
target_link_libraries(baton_sim_world PUBLIC baton::base baton::net)
baton_test_code(baton_sim_world HOT)

# Apart from the world, because it needs Catch.
add_library(baton_scripted_connection STATIC scripted_connection.cc)
add_library(baton::scripted_connection ALIAS baton_scripted_connection)
target_link_libraries(baton_scripted_connection PUBLIC baton::sim_world Catch2::Catch2)
baton_test_code(baton_scripted_connection)
