# Tests the Debian package and a git clone. scripts/strangers.sh does the same with full release builds.
baton_add_script_test(NAME product SCRIPT product_test.py ARGUMENTS "${CMAKE_BINARY_DIR}")
baton_add_script_test(NAME package SCRIPT package_test.py ARGUMENTS "${CMAKE_BINARY_DIR}")
baton_add_script_test(NAME tar SCRIPT tar_test.py ARGUMENTS "${CMAKE_BINARY_DIR}")
baton_add_script_test(NAME clone SCRIPT clone_test.py PROCESSORS 2 ARGUMENTS "${CMAKE_CXX_COMPILER}")
