# Bearer claims and the doors, in front of a real center and real managers in a simulated world.
baton_add_test(NAME door_sim_test KIND sim
  SOURCES bearer_claims_test.cc change_order_test.cc door_cluster.cc door_sim_test.cc http_callers.cc users_sim_test.cc
    amqp_sim_test.cc
  LIBRARIES baton_sim_cluster baton::amqp baton::http nlohmann_json::nlohmann_json)
