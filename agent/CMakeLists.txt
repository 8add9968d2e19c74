add_subdirectory(exec)

# The agent's decisions, which also run in the simulation. Start at agent.h.
add_library(baton_agent STATIC agent.cc attempt.cc)
add_library(baton::agent ALIAS baton_agent)
target_link_libraries(baton_agent PUBLIC baton::client baton::exec PRIVATE baton::warnings)
baton_optimise_lightly(baton_agent)

# Real processes for it. Start at host/host.h and executors/executor.h.
add_library(baton_agent_host STATIC
  executors/calculation.cc
  executors/compute.cc
  executors/compute_program.cc
  executors/exec.cc
  executors/python.cc
  executors/script.cc
  executors/shell.cc
  executors/table.cc
  host/host.cc
  host/host_program.cc
  host/limiter.cc
  host/load_meter.cc
  host/request_signal.cc
  host/shell_traps.cc
  host/short_path.cc
  host/small_files.cc
  host/task_environment.cc
  host/work_directory.cc
  host/write_watch.cc)
add_library(baton::agent_host ALIAS baton_agent_host)
target_link_libraries(baton_agent_host PUBLIC baton::agent PRIVATE nlohmann_json::nlohmann_json baton::warnings)
baton_never_optimise(baton_agent_host)  # starting a process takes far longer than this code
