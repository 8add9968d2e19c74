baton_add_test(NAME gateway_test KIND unit
  SOURCES conversation_test.cc guard_test.cc input_test.cc json_reader_test.cc local_transport_test.cc task_fields_test.cc
    typed_values_test.cc
  LIBRARIES baton::http baton::sim_env baton::sim_world nlohmann_json::nlohmann_json)
target_compile_definitions(gateway_test PRIVATE BATON_TYPED_VALUES="${PROJECT_SOURCE_DIR}/tests/support/typed_values.json")
target_compile_definitions(gateway_test PRIVATE BATON_OPENAPI="${PROJECT_SOURCE_DIR}/gateway/http/openapi.json")
