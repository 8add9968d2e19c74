"""In the bindings of a topic exchange, * stands for one word and # for any number."""
import sys

import pika

connection = pika.BlockingConnection(pika.URLParameters(sys.argv[1]))
channel = connection.channel()
channel.confirm_delivery()  # A publish returns once its message is durable.

channel.exchange_declare("shop", "topic")
queue = channel.queue_declare("", exclusive=True).method.queue
for pattern in ("order.*.paid", "refund.#"):
    channel.queue_bind(queue, "shop", pattern)

for key in ("order.eu.placed", "order.eu.paid", "refund.us.asked"):
    channel.basic_publish("shop", key, b"{}")

seen = []
while method := channel.basic_get(queue, auto_ack=True)[0]:
    seen.append(method.routing_key)
print(", ".join(seen))
connection.close()
