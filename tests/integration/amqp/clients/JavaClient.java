// JavaClient URL NAME fill|work: see ../clients_test.py. It sets nothing for TLS, and so offers only version 1.2.
import com.rabbitmq.client.*;
import java.util.*;
import java.util.concurrent.*;

public class JavaClient {
  public static void main(String[] words) throws Exception {
    String name = words[1];
    ConnectionFactory factory = new ConnectionFactory();
    factory.setUri(words[0]);
    try (Connection connection = factory.newConnection()) {
      Channel channel = connection.createChannel();
      channel.queueDeclare(name, true, false, false, Map.of("x-queue-type", "quorum"));
      channel.txSelect();
      if (words[2].equals("fill")) {
        for (int number = 0; number < 4; number++) {
          Map<String, Object> headers = Map.of("n", number, "trace", "t".repeat(100_000));
          channel.basicPublish("", name, new AMQP.BasicProperties.Builder().headers(headers).build(), ("m" + number).getBytes());
          System.out.println(number == 1 ? channel.txRollback() : channel.txCommit());
        }
        return;
      }
      BlockingQueue<Delivery> inbox = new LinkedBlockingQueue<>();
      channel.basicQos(1);
      channel.basicConsume(name, false, (tag, delivery) -> inbox.add(delivery), tag -> {});
      for (int turn = 0; turn < 4; turn++) {
        Delivery delivery = inbox.take();
        Map<String, Object> headers = delivery.getProperties().getHeaders();
        System.out.println(Arrays.asList(new String(delivery.getBody()), headers.get("n"), headers.get("trace").toString().length(),
                                         headers.get("x-delivery-count"), delivery.getEnvelope().isRedeliver()));
        if (turn == 2) {
          channel.basicReject(delivery.getEnvelope().getDeliveryTag(), true);
        } else {
          channel.basicAck(delivery.getEnvelope().getDeliveryTag(), false);
        }
        channel.txCommit();
      }
    }
  }
}
