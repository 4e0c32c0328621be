package shop;

import io.tidemark.client.ConsumerSettings;
import io.tidemark.client.NewTopic;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.ProducerSettings;
import io.tidemark.client.TidemarkClient;
import io.tidemark.serialization.Deserializer;
import io.tidemark.serialization.Serializer;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The shop's two topics, with the consumer settings and the producers that all actors of a node
 * share. An order has the customer as its key, and the amount in cents as its value.
 */
record Topics(
    ConsumerSettings<String, Long> orders,
    ConsumerSettings<String, Totals.State> totals,
    Producer<String, Long> orderProducer,
    Producer<String, Totals.State> totalsProducer) {
  static final String ORDERS = "orders";
  static final String TOTALS = "totals";
  static final int PARTITIONS = 6;

  private static final Logger LOG = LoggerFactory.getLogger(Topics.class);

  /** Creates the topics unless they exist, and blocks until they do. */
  static Topics create(TidemarkClient client) {
    NewTopic orders = NewTopic.of(ORDERS, PARTITIONS).withConfigs(Map.of("retention-time", "30 d"));
    NewTopic totals =
        NewTopic.of(TOTALS, PARTITIONS).withConfigs(Map.of("cleanup-policy", "compact"));
    client.ensureTopic(orders).toCompletableFuture().join();
    client.ensureTopic(totals).toCompletableFuture().join();
    return new Topics(
        consumerSettings(client, Long.class),
        consumerSettings(client, Totals.State.class),
        producer(client, Long.class),
        producer(client, Totals.State.class));
  }

  private static <V> ConsumerSettings<String, V> consumerSettings(
      TidemarkClient client, Class<V> type) {
    return ConsumerSettings.create(client, Deserializer.string(), Deserializer.json(type));
  }

  private static <V> Producer<String, V> producer(TidemarkClient client, Class<V> type) {
    return Producer.create(
        ProducerSettings.create(client, Serializer.string(), Serializer.json(type)));
  }

  /**
   * Serializes the state at once, and writes it in the background. If that fails, a successor
   * starts from an earlier state, and reads more orders again.
   */
  void save(ProducerRecord<String, Totals.State> state) {
    totalsProducer
        .send(state)
        .whenComplete(
            (written, failure) -> {
              if (failure != null) {
                LOG.warn("The totals of partition {} were not saved", state.partition(), failure);
              }
            });
  }
}
