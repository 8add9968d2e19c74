# The test uses the Python client and its protoc output.
baton_add_script_test(NAME file_limits SCRIPT file_limits_test.py
  ARGUMENTS "${CMAKE_BINARY_DIR}/tests/integration/python_client/generated")
