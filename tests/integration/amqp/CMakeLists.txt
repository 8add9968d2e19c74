# AMQP clients at real daemons. The campaign also runs the slow cases, and the same cases against RabbitMQ.
foreach(name protocol cluster celery rights examples exchanges losses import)
  baton_add_script_test(NAME amqp_${name} SCRIPT ${name}_test.py)
endforeach()
