baton_add_test(NAME payload_log_model_test KIND model CODE HOT
  SOURCES payload_log_model_test.cc payload_model.cc payload_oracle.cc payload_damage_test.cc
  LIBRARIES baton::manager_storage baton::sim_env)
