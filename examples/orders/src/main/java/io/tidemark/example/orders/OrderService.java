package io.tidemark.example.orders;

import akka.Done;
import akka.actor.typed.ActorSystem;
import io.tidemark.client.CommittableMessage;
import io.tidemark.client.CommittableOffset;
import io.tidemark.client.Committer;
import io.tidemark.client.CommitterSettings;
import io.tidemark.client.Consumer;
import io.tidemark.client.Consumer.DrainingControl;
import io.tidemark.client.ConsumerRecord;
import io.tidemark.client.ConsumerSettings;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerMessage;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.ProducerSettings;
import io.tidemark.client.RecordMetadata;
import io.tidemark.client.Subscriptions;
import io.tidemark.client.TidemarkClient;
import io.tidemark.client.TopicPartition;
import io.tidemark.cluster.Tidemark;
import io.tidemark.serialization.Deserializer;
import io.tidemark.serialization.Serializer;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Accepts orders and writes a receipt for each order. The nodes form one consumer group, so each
 * node writes the receipts for the partitions that are assigned to it.
 *
 * <p>Processing is at least once: if a node crashes after writing a receipt but before committing
 * the order's offset, the receipt is written again. Both receipts are equal, because the customer's
 * running total that a receipt shows depends only on the orders in the log.
 */
public final class OrderService {
  public static final String ORDERS = "orders";
  public static final String RECEIPTS = "receipts";

  private static final String GROUP = "receipts";
  private static final Duration RESTART_DELAY = Duration.ofSeconds(1);

  private static final Logger LOG = LoggerFactory.getLogger(OrderService.class);

  private final ActorSystem<?> system;
  private final Producer<String, Order> orders;
  private final ConsumerSettings<String, Order> consumerSettings;
  private final ProducerSettings<String, Receipt> receiptSettings;
  private final CommitterSettings committerSettings;

  private volatile DrainingControl<Done> receipts;

  private OrderService(ActorSystem<?> system, TidemarkClient tidemark) {
    this.system = system;
    this.orders =
        Producer.create(
            ProducerSettings.create(tidemark, Serializer.string(), Serializer.json(Order.class)));
    this.consumerSettings =
        ConsumerSettings.create(tidemark, Deserializer.string(), Deserializer.json(Order.class));
    this.receiptSettings =
        ProducerSettings.create(tidemark, Serializer.string(), Serializer.json(Receipt.class));
    this.committerSettings = CommitterSettings.create(tidemark);
    writeReceipts();
  }

  /** Starts the service. Call this once on every node, after both topics have been created. */
  public static OrderService start(ActorSystem<?> system) {
    return new OrderService(system, Tidemark.get(system).client());
  }

  /**
   * Writes an order to the topic, and returns a stage that completes when the write is
   * acknowledged. A customer's orders all go to one partition.
   */
  public CompletionStage<RecordMetadata> place(Order order) {
    return orders.send(new ProducerRecord<>(ORDERS, order.customer(), order));
  }

  /**
   * Starts the stream that consumes orders and writes their receipts. It commits each order's
   * offset after the receipt is acknowledged, and restarts from the last committed offset after a
   * failure.
   */
  private void writeReceipts() {
    // Totals by partition. They need no locking, because mapAsync(1) handles one order at a time.
    Map<Integer, Totals> totals = new ConcurrentHashMap<>();
    receipts =
        Consumer.committableSource(
                consumerSettings.withGroupId(GROUP), Subscriptions.topics(ORDERS))
            .mapAsync(1, message -> receipt(totals, message))
            .via(Producer.flow(receiptSettings))
            .map(ProducerMessage.Result::passThrough)
            .toMat(Committer.sink(committerSettings), Consumer::createDrainingControl)
            .run(system);
    receipts.streamCompletion().exceptionally(this::scheduleRestart);
  }

  private Done scheduleRestart(Throwable failure) {
    LOG.warn("Writing receipts failed, and restarts in {}.", RESTART_DELAY, failure);
    system.scheduler().scheduleOnce(RESTART_DELAY, this::writeReceipts, system.executionContext());
    return Done.getInstance();
  }

  private CompletionStage<ProducerMessage<String, Receipt, CommittableOffset>> receipt(
      Map<Integer, Totals> totals, CommittableMessage<String, Order> message) {
    ConsumerRecord<String, Order> order = message.record();
    return totalsBefore(totals, order)
        .thenApply(
            before ->
                new ProducerMessage<>(
                    new ProducerRecord<>(RECEIPTS, order.key(), before.add(order)),
                    message.committableOffset()));
  }

  /**
   * Returns each customer's total of the orders that precede this order in its partition. If
   * another node has processed the preceding orders, the totals are rebuilt from the log.
   */
  private CompletionStage<Totals> totalsBefore(
      Map<Integer, Totals> totals, ConsumerRecord<String, Order> order) {
    Totals known = totals.get(order.partition());
    if (known != null && known.areBefore(order.offset())) {
      return CompletableFuture.completedFuture(known);
    }
    return Consumer.plainSource(
            consumerSettings,
            Subscriptions.assignmentFromEarliest(new TopicPartition(ORDERS, order.partition())))
        .takeWhile(earlier -> earlier.offset() < order.offset())
        .runFold(
            new Totals(),
            (rebuilt, earlier) -> {
              rebuilt.add(earlier);
              return rebuilt;
            },
            system)
        .thenApply(
            rebuilt -> {
              totals.put(order.partition(), rebuilt);
              return rebuilt;
            });
  }

  /** Finishes the orders that were already read, commits their offsets, and leaves the group. */
  public CompletionStage<Done> stop() {
    return receipts.drainAndShutdown().thenCompose(done -> orders.close());
  }
}
