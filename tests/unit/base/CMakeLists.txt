baton_add_test(NAME base_test KIND unit
  SOURCES call_text_test.cc catch_main_test.cc duration_text_test.cc error_groups_test.cc field_match_test.cc
    ids_test.cc key_hash_test.cc limits_test.cc machine_memory_test.cc status_test.cc subject_pattern_test.cc suggest_test.cc
    task_option_table_test.cc task_uid_test.cc text_decoder_test.cc time_text_test.cc utf8_test.cc wire_fields_test.cc
  LIBRARIES baton::base baton::proto)
