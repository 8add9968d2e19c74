# Tests data written by earlier releases, and programs written for them.
set(releases 0.1.0 0.2.0)
foreach(recording ${releases} 0.2.0-from-0.1.0 0.2.0-from-0.1.0-finalized)
  baton_add_script_test(NAME old_directories_${recording} SCRIPT old_directories_test.py ARGUMENTS ${recording})
endforeach()
baton_add_script_test(NAME upgrade SCRIPT upgrade_test.py)
baton_add_script_test(NAME go_back SCRIPT go_back_test.py)
foreach(release ${releases})
  baton_add_script_test(NAME old_library_user_${release} SCRIPT library_test.py
    ARGUMENTS ${release} "${CMAKE_BINARY_DIR}" "${CMAKE_CXX_COMPILER}" "${BATON_SANITIZE}")
  baton_add_script_test(NAME old_protocol_${release} SCRIPT protocol_test.py
    ARGUMENTS ${release} "$<TARGET_FILE:protobuf::protoc>" "${PROJECT_SOURCE_DIR}")
  baton_add_script_test(NAME old_command_lines_${release} SCRIPT command_line_test.py ARGUMENTS ${release})
endforeach()
baton_add_script_test(NAME old_rest_and_metrics SCRIPT rest_and_metrics_test.py)
baton_add_script_test(NAME old_sql_tables SCRIPT sql_test.py)
baton_add_script_test(NAME recorded_files SCRIPT checksums_test.py KIND checks)
