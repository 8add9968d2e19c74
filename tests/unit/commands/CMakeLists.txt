# ThreadSanitizer holds a signal back while flock() waits, and that signal is what ends this case's wait.
if(BATON_SANITIZE MATCHES "thread")
  set(left_out "~nobody passes while a fence is held*")
endif()
baton_add_test(NAME commands_test KIND unit CODE FLAGS LIBRARIES baton::commands ARGUMENTS ${left_out}
  SOURCES
    async_output_test.cc
    bench_history_test.cc
    bench_workload_test.cc
    confirm_test.cc
    consume_test.cc
    fake_cluster.cc
    fence_file_test.cc
    input_reader_test.cc
    input_rest_test.cc
    latency_histogram_test.cc
    operator_commands_test.cc
    output_test.cc
    payload_json_test.cc
    produce_input_test.cc
    produce_test.cc
    program_test.cc
    queue_test.cc
    search_test.cc
    setting_flags_test.cc
    setting_table_test.cc
    shard_test.cc
    task_actions_test.cc
    task_flags_test.cc
    task_queries_test.cc
    task_source_test.cc
    typed_values_test.cc
    usage_test.cc
    wrong_flags_test.cc)
target_compile_definitions(commands_test PRIVATE BATON_TYPED_VALUES="${PROJECT_SOURCE_DIR}/tests/support/typed_values.json")
target_compile_definitions(commands_test PRIVATE "BATON_SOURCE_DIR=\"${PROJECT_SOURCE_DIR}\"")
