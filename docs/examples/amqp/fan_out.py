"""Each subscriber binds a queue of its own, which ends with its connection."""
import sys

import pika

connection = pika.BlockingConnection(pika.URLParameters(sys.argv[1]))
channel = connection.channel()
channel.confirm_delivery()  # A publish returns once its message is durable.

channel.exchange_declare("news", "fanout")
queues = {name: channel.queue_declare("", exclusive=True).method.queue for name in ("mail", "search")}
for queue in queues.values():
    channel.queue_bind(queue, "news")

channel.basic_publish("news", "", b"sale")
print(", ".join(f"{name}: {channel.basic_get(queue, auto_ack=True)[2].decode()}" for name, queue in queues.items()))
connection.close()
