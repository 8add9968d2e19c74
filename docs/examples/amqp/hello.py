"""One message through one queue."""
import sys

import pika

connection = pika.BlockingConnection(pika.URLParameters(sys.argv[1]))
channel = connection.channel()
channel.confirm_delivery()  # A publish returns once its message is durable.

channel.queue_declare("greetings", durable=True)
channel.basic_publish("", "greetings", b"hello")

method, _, body = next(channel.consume("greetings"))
print(body.decode())
channel.basic_ack(method.delivery_tag)
connection.close()
