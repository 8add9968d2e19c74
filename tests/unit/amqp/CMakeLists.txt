# librabbitmq is a second opinion on the codec. It has no limit on the depth of tables, so the product must not use it.
find_library(BATON_RABBITMQ_LIBRARY rabbitmq REQUIRED)
baton_add_test(NAME amqp_test KIND unit
  SOURCES routing_test.cc wire_test.cc
  LIBRARIES baton::amqp "${BATON_RABBITMQ_LIBRARY}")
