# Values and small tools. Standard library only.
add_library(baton_base STATIC
  agent_rules.cc
  text/base64.cc
  hashes/crc32c.cc
  text/duration_text.cc
  error_cause.cc
  error_groups.cc
  field_match.cc
  ids.cc
  labels.cc
  limits.cc
  log_chunk.cc
  machine_memory.cc
  messages.cc
  options/task_option_checks.cc
  options/value_type.cc
  options/setting_checks.cc
  options/setting_rows.cc
  options/setting_text.cc
  queue_settings.cc
  containers/run_set.cc
  schedule_values.cc
  status.cc
  strategies.cc
  text/call_text.cc
  text/json_reader.cc
  text/json_string.cc
  text/reason_pattern.cc
  text/subject_pattern.cc
  text/suggest.cc
  task_options.cc
  task_signal.cc
  workflow_values.cc
  task_state.cc
  task_uid.cc
  text/text_decoder.cc
  text/time_text.cc
  topic_rules.cc
  text/utf8.cc
  text/visible.cc)
add_library(baton::base ALIAS baton_base)
target_include_directories(baton_base PUBLIC "${PROJECT_SOURCE_DIR}")
target_link_libraries(baton_base PRIVATE baton::warnings)
