baton_add_test(NAME gateway_test KIND unit
  SOURCES conversation_test.cc guard_test.cc input_test.cc json_reader_test.cc local_transport_test.cc
  LIBRARIES baton::http baton::sim_env baton::sim_world nlohmann_json::nlohmann_json)
