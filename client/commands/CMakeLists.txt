# The `baton` program. Everything except `dev`, `fsck` and `audit` is a library that tests can link without the daemons.
add_library(baton_commands STATIC
  agent.cc
  agent_command.cc
  archive.cc
  agent_operator.cc
  async_output.cc
  bench.cc
  bench_history.cc
  bench_run.cc
  bench_workload.cc
  bulk.cc
  center.cc
  completion.cc
  confirm.cc
  consume.cc
  consume_command.cc
  dead.cc
  dead_show.cc
  events.cc
  fence.cc
  fence_keeper.cc
  info_json.cc
  input_reader.cc
  input_rest.cc
  known_key.cc
  list_flags.cc
  listed_actions.cc
  log_format.cc
  manager.cc
  output.cc
  own_trio.cc
  payload_json.cc
  produce.cc
  produce_run.cc
  program.cc
  progress.cc
  queue.cc
  result_waiter.cc
  runtime.cc
  setting_flags.cc
  task.cc
  task_actions.cc
  task_flags.cc
  task_history.cc
  task_ids.cc
  task_logs.cc
  task_migrate.cc
  task_retry.cc
  task_source.cc)
add_library(baton::commands ALIAS baton_commands)
target_link_libraries(baton_commands
  PUBLIC baton::agent_host baton::client baton::daemon baton::exec baton::history CLI11::CLI11 nlohmann_json::nlohmann_json
  PRIVATE baton::archive baton::warnings)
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
