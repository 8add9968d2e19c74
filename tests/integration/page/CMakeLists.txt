# The page: its sources, its build, and what it does in a real browser against real daemons.
set(tools --tools "${CMAKE_CURRENT_BINARY_DIR}/tools")
baton_add_script_test(NAME page_sources SCRIPT run.py ARGUMENTS ${tools} check)
baton_add_script_test(NAME page_filter SCRIPT run.py ARGUMENTS ${tools} filter.test)
baton_add_script_test(NAME page_log SCRIPT run.py ARGUMENTS ${tools} log.test)
baton_add_script_test(NAME page_stalls SCRIPT run.py ARGUMENTS ${tools} stalls.test)
baton_add_script_test(NAME page_build SCRIPT build_test.py ARGUMENTS "${CMAKE_COMMAND}" "${CMAKE_CXX_COMPILER}")
foreach(name live operator acting views agents student rights schedules topics workflows help site)
  baton_add_script_test(NAME page_${name} SCRIPT run.py ARGUMENTS ${tools} ${name}.test)
  set_tests_properties(integration/page_${name} PROPERTIES RESOURCE_LOCK browser)
endforeach()
baton_add_script_test(NAME page_presets SCRIPT run.py ARGUMENTS ${tools} presets.test)  # mostly waits, so without the lock
