# Checks of the tree's conventions, and tests that those checks detect violations.
foreach(check layers purity tree bad_input)
  baton_add_script_test(NAME ${check} SCRIPT ../../../scripts/check_${check}.py KIND checks ARGUMENTS "${PROJECT_SOURCE_DIR}")
endforeach()
baton_add_script_test(NAME planted SCRIPT checks_test.py KIND checks)
baton_add_script_test(NAME manual SCRIPT manual_test.py KIND checks)
baton_add_script_test(NAME scripts SCRIPT scripts_test.py KIND checks)
baton_add_script_test(NAME build_progress SCRIPT build_test.py KIND checks)
baton_add_script_test(NAME dependencies SCRIPT dependencies_test.py KIND checks
  ARGUMENTS "${BATON_RAFT_INCLUDE}/raft.h" "${BATON_RAFT_LIBRARY}")
baton_add_script_test(NAME build_packages SCRIPT build_packages_test.py KIND checks NEEDS baton_for_scripts
  ARGUMENTS "${PROJECT_BINARY_DIR}")
baton_add_script_test(NAME planted_bugs SCRIPT planted_bugs_test.py KIND checks)
baton_add_script_test(NAME simulation SCRIPT simulation_test.py KIND checks NEEDS baton_sim)
baton_add_script_test(NAME lint SCRIPT ../../../scripts/lint.py KIND checks)
baton_add_script_test(NAME lint_finds SCRIPT lint_test.py KIND checks)
# It uses every core, for minutes if nothing is cached.
baton_register_test(checks/tidy TIMEOUT 3600 NEEDS baton_proto
  COMMAND nice "${PROJECT_SOURCE_DIR}/scripts/tidy.py" "${PROJECT_BINARY_DIR}")
baton_add_script_test(NAME tidy_finds SCRIPT tidy_test.py KIND checks)
baton_add_script_test(NAME protocol_tables SCRIPT ../../../scripts/protocol_tables.py KIND checks ARGUMENTS --check)
baton_add_script_test(NAME protocol_tables_finds SCRIPT protocol_tables_test.py KIND checks)
baton_add_script_test(NAME reference SCRIPT ../../../scripts/reference.py KIND checks NEEDS baton_for_scripts ARGUMENTS --check)
baton_add_script_test(NAME reference_finds SCRIPT reference_test.py KIND checks)
baton_add_script_test(NAME campaign SCRIPT campaign_test.py KIND checks)
baton_add_script_test(NAME ccache SCRIPT ccache_test.py KIND checks)
baton_add_script_test(NAME system_upgrade SCRIPT system_upgrade_test.py KIND checks)
baton_add_script_test(NAME run_tests SCRIPT run_tests_test.py KIND checks)
baton_add_script_test(NAME catch_main SCRIPT catch_main_test.py KIND checks NEEDS base_test ARGUMENTS $<TARGET_FILE:base_test>)
