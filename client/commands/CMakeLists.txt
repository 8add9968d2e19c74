# The `baton` program. All but `baton dev`, `fsck` and `audit` is a library that knows no daemon, so that tests can use the parts.
add_library(baton_commands STATIC
  async_output.cc
  bench.cc
  bench_history.cc
  bench_run.cc
  bench_workload.cc
  bulk.cc
  center.cc
  child_files.cc
  child_process.cc
  claim_words.cc
  command_runner.cc
  completion.cc
  confirm.cc
  consume.cc
  consume_command.cc
  dead.cc
  dead_show.cc
  events.cc
  fence.cc
  fence_keeper.cc
  guardian.cc
  guardian_process.cc
  info_json.cc
  input_reader.cc
  input_rest.cc
  kept_output.cc
  known_key.cc
  list_flags.cc
  listed_actions.cc
  manager.cc
  nack_wish.cc
  output.cc
  output_limits.cc
  own_trio.cc
  payload_json.cc
  process_table.cc
  produce.cc
  produce_run.cc
  program.cc
  progress.cc
  queue.cc
  result_waiter.cc
  runtime.cc
  setting_flags.cc
  step_aside.cc
  task.cc
  task_actions.cc
  task_flags.cc
  task_history.cc
  task_ids.cc
  task_retry.cc
  task_source.cc
  temporary_folder.cc)
add_library(baton::commands ALIAS baton_commands)
target_link_libraries(baton_commands
  PUBLIC baton::client baton::daemon baton::history CLI11::CLI11 nlohmann_json::nlohmann_json
  PRIVATE baton::warnings)
baton_leave_unoptimised(baton_commands)

if(TARGET baton::center_service AND TARGET baton::manager_service)
  add_executable(baton audit.cc dev.cc dev_cluster.cc fsck.cc main.cc)
  target_link_libraries(baton PRIVATE
    baton::commands baton::center_service baton::center_storage baton::manager_service baton::manager_storage
    baton::node baton::warnings)
  baton_leave_unoptimised(baton)
  install(TARGETS baton RUNTIME)
  baton_shell_files(baton)
endif()
baton_compile_alone(dead.cc fence_keeper.cc fsck.cc queue.cc task_flags.cc)
