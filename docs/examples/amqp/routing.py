"""A direct exchange gives a message to the queues that are bound with its key."""
import sys

import pika

connection = pika.BlockingConnection(pika.URLParameters(sys.argv[1]))
channel = connection.channel()
channel.confirm_delivery()  # A publish returns once its message is durable.

channel.exchange_declare("logs", "direct")
for name, levels in {"pager": ["error"], "file": ["info", "error"]}.items():
    channel.queue_declare(name, exclusive=True)
    for level in levels:
        channel.queue_bind(name, "logs", level)

for level in ("debug", "info", "error"):
    channel.basic_publish("logs", level, b"something happened")

seen = []
for name in ("pager", "file"):
    while method := channel.basic_get(name, auto_ack=True)[0]:
        seen.append(f"{name}: {method.routing_key}")
print(", ".join(seen))
connection.close()
