# Values and small tools. Standard library only.
add_library(baton_base STATIC
  agent_rules.cc
  base64.cc
  crc32c.cc
  duration_text.cc
  ids.cc
  labels.cc
  limits.cc
  log_chunk.cc
  queue_settings.cc
  run_set.cc
  setting_text.cc
  status.cc
  strategies.cc
  suggest.cc
  task_options.cc
  task_state.cc
  text_decoder.cc
  time_text.cc
  utf8.cc)
add_library(baton::base ALIAS baton_base)
target_include_directories(baton_base PUBLIC "${PROJECT_SOURCE_DIR}")
target_link_libraries(baton_base PRIVATE baton::warnings)
baton_compile_alone(setting_text.cc)
