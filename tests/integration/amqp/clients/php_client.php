<?php
// php_client.php URL NAME fill|work: see ../clients_test.py. Like Symfony, it uses the extension amqp, delays by a queue, and only gets.
[, $url, $name, $step] = $argv;
$at = parse_url($url);
$connection = new AMQPConnection(["host" => $at["host"], "port" => $at["port"]] +
                                 ($at["scheme"] == "amqps" ? ["cacert" => getenv("SSL_CERT_FILE")] : []));
$connection->connect();
$channel = new AMQPChannel($connection);

function declared(AMQPChannel $channel, string $name, array $arguments): AMQPQueue
{
    $queue = new AMQPQueue($channel);
    $queue->setName($name);
    $queue->setFlags(AMQP_DURABLE);
    $queue->setArguments($arguments);
    echo "ready ", $queue->declareQueue(), "\n";
    return $queue;
}

$queue = declared($channel, $name, []);
if ($step == "fill") {
    declared($channel, "$name.delay", ["x-message-ttl" => 20, "x-expires" => 10020, "x-dead-letter-exchange" => "",
                                       "x-dead-letter-routing-key" => $name]);
    foreach (range(0, 2) as $number) {
        (new AMQPExchange($channel))->publish("m$number", "$name.delay", AMQP_NOPARAM, ["headers" => ["n" => $number]]);
    }
}
while ($step == "work" && $message = $queue->get()) {
    echo json_encode([$message->getBody(), $message->getHeader("n"), $message->getHeader("x-last-death-queue")]), "\n";
    $queue->ack($message->getDeliveryTag());
}
$connection->disconnect();
