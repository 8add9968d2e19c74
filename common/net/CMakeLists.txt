# Frames, connections, TLS, server, channel. The only place that knows Asio, beside common/daemon.
add_library(baton_net STATIC
  address.cc
  asio_accept.cc
  asio_connection.cc
  asio_dial.cc
  asio_handshake.cc
  asio_impl.cc
  asio_lookup.cc
  asio_loop.cc
  asio_socket.cc
  asio_transport.cc
  asio_turn_queue.cc
  channel.cc
  frame.cc
  local_transport.cc
  own_hosts.cc
  reconnect_policy.cc
  reply.cc
  request_channel.cc
  server.cc
  server_connection.cc
  tls/admission.cc
  tls/certificate.cc
  tls/principal.cc
  tls/secret.cc
  tls/tls.cc
  tls/tls_context.cc
  tls/tls_filter.cc)
add_library(baton::net ALIAS baton_net)
target_link_libraries(baton_net PUBLIC baton::base baton::proto Boost::headers OpenSSL::SSL Threads::Threads PRIVATE baton::warnings)

# UBSan's vptr check asks the kernel, through a pipe, whether memory is readable; in the test that runs out of
# file descriptors it gets none and reports an object of Asio's scheduler that is fine.
if(BATON_SANITIZE MATCHES "undefined")
  set_source_files_properties(asio_impl.cc PROPERTIES COMPILE_OPTIONS -fno-sanitize=vptr)
endif()
