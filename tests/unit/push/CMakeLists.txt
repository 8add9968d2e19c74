baton_add_test(NAME push_test KIND unit LIBRARIES baton::push SOURCES retry_brake_test.cc secrets_test.cc throttle_test.cc)
