"""aio_client.py URL NAME fill|work: see ../clients_test.py."""
import asyncio
import sys

import aio_pika


async def main(url: str, name: str, step: str) -> None:
    async with await aio_pika.connect(url) as connection:
        channel = await connection.channel(on_return_raises=True)
        exchange = await channel.declare_exchange(name, "topic", durable=True)
        grave = await channel.declare_queue(f"{name}.dead", durable=True)
        queue = await channel.declare_queue(name, durable=True, arguments={
            "x-dead-letter-exchange": "", "x-dead-letter-routing-key": grave.name})
        if step == "fill":
            await queue.bind(exchange, "eu.#")
            for number, key in enumerate(("eu", "us.east", "eu.west", "eu.north.1")):
                message = aio_pika.Message(key.encode(), headers={"n": number}, delivery_mode=2, correlation_id=f"c{number}")
                try:
                    await exchange.publish(message, key)
                except aio_pika.exceptions.DeliveryError:
                    print("returned", key)
            return
        print("ready", queue.declaration_result.message_count)
        first = await queue.get(timeout=60)
        await first.nack()
        await channel.set_qos(prefetch_count=1)
        async with queue.iterator() as messages:
            async for got in messages:
                print(got.body, got.routing_key, got.headers["n"], got.correlation_id, got.redelivered)
                if got.body == b"eu.north.1":
                    await got.reject()
                    break
                await got.ack()
        async with grave.iterator(no_ack=True) as letters:
            death, = (await anext(letters)).headers["x-death"]
        print(death["reason"], death["count"], death["routing-keys"])
        try:
            await channel.declare_queue(f"{name}.missing", passive=True)
        except aio_pika.exceptions.ChannelNotFoundEntity:
            print("not found")


asyncio.run(main(*sys.argv[1:]))
