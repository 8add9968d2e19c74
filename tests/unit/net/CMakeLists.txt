baton_add_test(NAME net_test KIND unit
  SOURCES
    address_test.cc asio_dial_test.cc asio_loop_test.cc asio_transport_test.cc channel_log_in_test.cc channel_test.cc
    fake_transport.cc frame_test.cc own_hosts_test.cc protocol_document_test.cc reconnect_policy_test.cc server_test.cc
    request_channel_test.cc system_calls_test.cc test_world.cc
  LIBRARIES baton::net baton::sim_env)
target_compile_definitions(net_test PRIVATE "BATON_SOURCE_DIR=\"${PROJECT_SOURCE_DIR}\"")
target_link_options(net_test PRIVATE LINKER:--wrap=epoll_ctl,--wrap=send)
# The sanitizer needs a file descriptor when it first sees a type. One test exhausts the
# descriptors, so it uses those types beforehand and must itself be sanitized.
if(BATON_SANITIZE MATCHES "undefined")
  set_target_properties(net_test PROPERTIES DISABLE_PRECOMPILE_HEADERS ON)
  target_compile_options(net_test PRIVATE -fsanitize=undefined -fno-sanitize-recover=all)
endif()
