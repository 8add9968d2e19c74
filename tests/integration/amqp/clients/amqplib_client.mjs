// amqplib_client.mjs URL NAME fill|work: see ../clients_test.py.
import { EventEmitter, on } from "node:events";
import amqp from "amqplib";

const [url, name, step] = process.argv.slice(2);
const connection = await amqp.connect(url);
const channel = await connection.createConfirmChannel();
const grave = `${name}.dead`;
await channel.assertExchange(name, "topic");
await channel.assertQueue(grave);
const queue = await channel.assertQueue(name, { deadLetterExchange: "", deadLetterRoutingKey: grave });

if (step === "fill") {
  await channel.bindQueue(name, name, "eu.#");
  channel.on("return", ({ fields, content }) => console.log("returned", fields.replyCode, `${content}`));
  for (const [n, key] of ["eu", "us.east", "eu.west", "eu.north.1"].entries()) {
    const options = { mandatory: true, persistent: true, headers: { n }, correlationId: `c${n}` };
    channel.publish(name, key, Buffer.from(key), options);
  }
  await channel.waitForConfirms();
} else {
  const source = new EventEmitter();
  const inbox = on(source, "message");
  const next = async () => (await inbox.next()).value[0];
  console.log("ready", queue.messageCount);
  channel.nack(await channel.get(name));
  await channel.prefetch(1);
  await channel.consume(name, (message) => source.emit("message", message));
  for (const turn of [0, 1, 2]) {
    const message = await next();
    const { content, fields, properties } = message;
    console.log(`${content}`, fields.routingKey, properties.headers.n, properties.correlationId, fields.redelivered);
    if (turn < 2) channel.ack(message);
    else channel.reject(message, false);
  }
  await channel.consume(grave, (message) => source.emit("message", message), { noAck: true });
  const [death] = (await next()).properties.headers["x-death"];
  console.log(death.reason, death.count, death["routing-keys"]);
  channel.on("error", (error) => console.log("closed", error.code));
  await channel.checkQueue(`${name}.missing`).catch(() => {});
}
await connection.close();
