# The `baton` program. Everything except `backup`, `dev`, `fsck`, `outbox` and `audit` is a library that tests can link without the daemons.
add_subdirectory(archive)
add_subdirectory(cert)
add_subdirectory(fence)
add_subdirectory(push)
# The part of the verbs that runs once for each task or event, and is therefore optimised. It does not include CLI11,
# which takes long to optimise.
add_library(baton_commands_hot STATIC
  agent/agent_command.cc
  bench/bench_history.cc
  bench/bench_run.cc
  bench/bench_workload.cc
  consume/consume_command.cc
  events/event_calls.cc
  events/event_printer.cc
  kit/async_output.cc
  kit/info_json.cc
  kit/input_reader.cc
  kit/log_format.cc
  kit/output.cc
  kit/payload_json.cc
  kit/short_text.cc
  produce/produce_run.cc
  produce/result_waiter.cc
  produce/task_source.cc
  task/journal.cc
  topic/publish_run.cc
  topic/topic_printer.cc
  produce/task_option_text.cc)
target_link_libraries(baton_commands_hot PRIVATE baton_commands baton::amqp_wire baton::push baton::warnings)
baton_inline_less(baton_commands_hot)
target_compile_options(baton_commands_hot PRIVATE $<$<CONFIG:Debug>:-O0>)  # The tests run it only briefly.

add_library(baton_commands STATIC
  agent/agent.cc
  application/running_calls.cc
  application/status.cc
  application/type.cc
  application/type_rows.cc
  application/worker.cc
  archive/archive.cc
  archive/postgres_flag.cc
  agent/agent_operator.cc
  bench/bench.cc
  task/bulk.cc
  center.cc
  cert/cert.cc
  completion.cc
  kit/announcer.cc
  kit/calls.cc
  kit/confirm.cc
  kit/give_up.cc
  consume/consume.cc
  task/dead.cc
  task/dead_groups.cc
  task/dead_show.cc
  events/events.cc
  fence/fence.cc
  fence/fence_keeper.cc
  produce/input_rest.cc
  produce/known_key.cc
  kit/list_flags.cc
  task/listed_actions.cc
  manager/drain_wait.cc
  manager/manager.cc
  manager/removal.cc
  kit/move_text.cc
  user.cc
  bench/own_trio.cc
  produce/produce.cc
  produce/task_flags.cc
  kit/program.cc
  kit/progress.cc
  queue.cc
  queue_loss.cc
  queue_purge.cc
  kit/runtime.cc
  setting_flags.cc
  shard.cc
  task/task.cc
  task/task_actions.cc
  task/task_history.cc
  kit/task_ids.cc
  kit/task_pager.cc
  task/task_lists.cc
  task/task_logs.cc
  task/task_migrate.cc
  task/task_retry.cc
  task/task_signal.cc
  task/workflow_show.cc
  topic/topic.cc
  topic/topic_loss.cc
  topic/topic_publish.cc
  topic/topic_read.cc
  topic/topic_seek.cc
  topic/topic_set.cc
  exchange/exchange.cc
  exchange/exchange_import.cc
  exchange/rabbitmq_definitions.cc
  schedule/schedule.cc
  schedule/schedule_output.cc
  check.cc)
add_library(baton::commands ALIAS baton_commands)
target_link_libraries(baton_commands
  PUBLIC baton::agent_host baton::client baton::daemon baton::exec baton::fence baton::history
         CLI11::CLI11 nlohmann_json::nlohmann_json
  PRIVATE baton_commands_hot baton::access baton::amqp_wire baton::archive baton::cert baton::schedule baton::warnings)
baton_never_optimise(baton_commands)

if(TARGET baton::center_service AND TARGET baton::manager_service)
  add_subdirectory(outbox)
  add_executable(baton audit.cc chaos/chaos.cc chaos/chaos_plan.cc chaos/chaos_transport.cc dev.cc dev_agents.cc
    backup/after_restore.cc backup/backup.cc backup/consequences.cc backup/restore.cc backup/rotation.cc
    dev_cluster.cc fsck.cc main.cc outbox/outbox.cc)
  target_link_libraries(baton PRIVATE
    baton::commands baton::center_service baton::center_storage baton::manager_service baton::manager_storage
    baton::backup baton::node baton::outbox baton::restore baton::schedule baton::warnings)
  baton_never_optimise(baton)
  baton_link_first(baton ${common_libraries} ${center_libraries} ${manager_libraries}
    agent archive backup commands_hot exec history push restore)
  baton_install_program(baton)
  baton_shell_files(baton)
endif()
baton_compile_alone(fsck.cc)
