"""Workers take one task at a time. What a worker has not acked when it goes is given to another."""
import sys

import pika

connection = pika.BlockingConnection(pika.URLParameters(sys.argv[1]))
channel = connection.channel()
channel.confirm_delivery()  # A publish returns once its message is durable.

channel.queue_declare("pages", durable=True)
for number in (1, 2, 3):
    channel.basic_publish("", "pages", f"page {number}".encode())

with pika.BlockingConnection(pika.URLParameters(sys.argv[1])) as unlucky:
    unlucky.channel().basic_get("pages")

done = []
channel.basic_qos(prefetch_count=1)
for method, _, body in channel.consume("pages"):
    done.append(body.decode() + (" again" if method.redelivered else ""))
    channel.basic_ack(method.delivery_tag)
    if len(done) == 3:
        break
print(", ".join(done))
connection.close()
