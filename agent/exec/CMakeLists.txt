# Runs and guards child processes for claims. Independent of the command line; start at command_runner.h.
add_library(baton_exec STATIC
  child_files.cc
  child_process.cc
  claim_words.cc
  command_runner.cc
  guardian.cc
  guardian_process.cc
  kept_output.cc
  last_line.cc
  nack_wish.cc
  output_limits.cc
  process_table.cc
  run_result.cc
  step_aside.cc
  suspend_wish.cc
  temporary_folder.cc
  time_limit.cc)
add_library(baton::exec ALIAS baton_exec)
target_link_libraries(baton_exec PUBLIC baton::client PRIVATE baton::warnings)
baton_optimise_lightly(baton_exec)
