package io.tidemark.internal.kafka;

import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Kafka's Java clients at a port of this machine, with settings as name and value in turn. */
public final class Clients {
  private Clients() {}

  public static KafkaProducer<String, String> producer(int port, String... settings) {
    return new KafkaProducer<>(
        config(port, settings), new StringSerializer(), new StringSerializer());
  }

  public static KafkaConsumer<String, String> consumer(int port, String... settings) {
    return new KafkaConsumer<>(
        config(port, settings), new StringDeserializer(), new StringDeserializer());
  }

  static Admin admin(int port, String... settings) {
    return Admin.create(config(port, settings));
  }

  private static Map<String, Object> config(int port, String... settings) {
    Map<String, Object> all = new HashMap<>(Map.of("bootstrap.servers", "127.0.0.1:" + port));
    for (int i = 0; i < settings.length; i += 2) {
      all.put(settings[i], settings[i + 1]);
    }
    return all;
  }
}
