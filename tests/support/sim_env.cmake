# A simulated disk under leveldb::Env, and a Loop and Worker that move only when the test says so.
add_library(baton_sim_env STATIC
  manual_loop.cc
  sim_block_file.cc
  sim_disk.cc
  sim_env.cc
  sim_file.cc)
add_library(baton::sim_env ALIAS baton_sim_env)
target_link_libraries(baton_sim_env PUBLIC baton::base baton::storage)
baton_test_code(baton_sim_env HOT)
