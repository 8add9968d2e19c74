baton_add_script_test(NAME installed_client SCRIPT installed_client_test.py
  ARGUMENTS "${CMAKE_BINARY_DIR}" "${PROJECT_SOURCE_DIR}/client/example" "${CMAKE_CXX_COMPILER}" "${BATON_SANITIZE}")
baton_add_script_test(NAME public_headers SCRIPT public_headers_test.py ARGUMENTS "${CMAKE_BINARY_DIR}")
baton_add_script_test(NAME client_versions SCRIPT versions_test.py
  ARGUMENTS "${CMAKE_BINARY_DIR}" "${CMAKE_CXX_COMPILER}")
