baton_add_script_test(NAME shell SCRIPT shell_test.py ARGUMENTS "${CMAKE_BINARY_DIR}")
