"""A caller names where the answer is to go, and knows it by its correlation id."""
import sys

import pika

connection = pika.BlockingConnection(pika.URLParameters(sys.argv[1]))
channel = connection.channel()
channel.confirm_delivery()  # A publish returns once its message is durable.


def serve(server: pika.channel.Channel, method: pika.spec.Basic.Deliver, call: pika.BasicProperties, body: bytes) -> None:
    server.basic_publish("", call.reply_to, str(int(body) ** 2).encode(), pika.BasicProperties(correlation_id=call.correlation_id))
    server.basic_ack(method.delivery_tag)


serving = connection.channel()
serving.queue_declare("squares")
serving.basic_consume("squares", serve)

answers: dict[str, bytes] = {}
channel.basic_consume("amq.rabbitmq.reply-to", lambda _, __, reply, body: answers.update({reply.correlation_id: body}), auto_ack=True)
channel.basic_publish("", "squares", b"12", pika.BasicProperties(reply_to="amq.rabbitmq.reply-to", correlation_id="call 1"))
while "call 1" not in answers:
    connection.process_data_events(time_limit=1)
print(f"12 squared is {answers['call 1'].decode()}")
connection.close()
