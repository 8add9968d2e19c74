# The ledger and the payload log without the services between them.
add_library(baton_small_sim STATIC small_sim.cc tiny_center.cc tiny_manager.cc tiny_session.cc)
target_link_libraries(baton_small_sim
  PUBLIC baton::sim_world baton::sim_env baton::sim_notes baton::center_core baton::manager_storage)
baton_test_code(baton_small_sim HOT)

baton_add_test(NAME small_sim_test KIND sim SOURCES small_sim_test.cc LIBRARIES baton_small_sim)
