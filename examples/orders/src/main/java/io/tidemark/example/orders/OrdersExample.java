package io.tidemark.example.orders;

import akka.actor.typed.ActorSystem;
import akka.stream.javadsl.Sink;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerRecord;
import io.tidemark.client.ConsumerSettings;
import io.tidemark.client.Subscriptions;
import io.tidemark.client.TidemarkClient;
import io.tidemark.client.TopicPartition;
import io.tidemark.serialization.Deserializer;
import io.tidemark.testkit.TidemarkTestKit;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/**
 * Runs the sample order service on three nodes and kills one node, to show that the remaining
 * members of the consumer group take over and that every order still gets a receipt.
 */
public final class OrdersExample {
  static final int PARTITIONS = 6;

  /** Shortens the session timeout, so that the group notices the killed node quickly. */
  static final String SETTINGS =
      "tidemark.consumer { session-timeout = 2 s, heartbeat-interval = 200 ms }";

  private OrdersExample() {}

  public static void main(String[] args) throws Exception {
    try (TidemarkTestKit nodes = TidemarkTestKit.threeNodes().withSettings(SETTINGS).start()) {
      nodes.createTopic(OrderService.ORDERS, PARTITIONS);
      nodes.createTopic(OrderService.RECEIPTS, PARTITIONS);
      Map<Integer, OrderService> services = new HashMap<>();
      for (int id = 1; id <= 3; id++) {
        services.put(id, OrderService.start(nodes.node(id)));
      }

      place(services, List.of(1, 2, 3), 0, 150);
      System.out.println("Three nodes have accepted 150 orders.");
      printTotals(await(receipts(nodes.client(), nodes.system(), 150)));

      nodes.kill(3);
      System.out.println("Killed node 3.");
      place(services, List.of(1, 2), 150, 300);
      System.out.println("The other two nodes have accepted 150 more.");
      printTotals(await(receipts(nodes.client(), nodes.system(), 300)));
    }
  }

  /** Places orders of 100 cents through the nodes in turn, and waits for the acknowledgements. */
  static void place(Map<Integer, OrderService> services, List<Integer> nodes, int from, int to)
      throws Exception {
    List<? extends CompletionStage<?>> placed =
        IntStream.range(from, to)
            .mapToObj(
                i ->
                    services
                        .get(nodes.get(i % nodes.size()))
                        .place(new Order("customer-" + i % 10, 100)))
            .toList();
    for (CompletionStage<?> acknowledgement : placed) {
      await(acknowledgement);
    }
  }

  /**
   * Reads the receipts of the given number of orders, keyed by each order's partition and offset.
   * The stage fails if two receipts for the same order differ.
   */
  static CompletionStage<Map<String, Receipt>> receipts(
      TidemarkClient tidemark, ActorSystem<?> system, int orders) {
    TopicPartition[] partitions =
        IntStream.range(0, PARTITIONS)
            .mapToObj(partition -> new TopicPartition(OrderService.RECEIPTS, partition))
            .toArray(TopicPartition[]::new);
    Map<String, Receipt> found = new TreeMap<>();
    return Consumer.plainSource(
            ConsumerSettings.create(
                tidemark, Deserializer.string(), Deserializer.json(Receipt.class)),
            Subscriptions.assignmentFromEarliest(partitions))
        .map(ConsumerRecord::value)
        .filter(receipt -> isNew(found, receipt))
        .take(orders)
        .runWith(Sink.ignore(), system)
        .thenApply(done -> found);
  }

  private static boolean isNew(Map<String, Receipt> found, Receipt receipt) {
    Receipt other = found.put(receipt.partition() + "@" + receipt.offset(), receipt);
    if (other != null && !other.equals(receipt)) {
      throw new IllegalStateException(
          "One order has two different receipts: " + other + ", " + receipt);
    }
    return other == null;
  }

  /** Returns each customer's latest total in cents. */
  static Map<String, Long> totals(Map<String, Receipt> receipts) {
    Map<String, Long> totals = new TreeMap<>();
    receipts
        .values()
        .forEach(receipt -> totals.merge(receipt.customer(), receipt.totalCents(), Math::max));
    return totals;
  }

  private static void printTotals(Map<String, Receipt> receipts) {
    System.out.println(
        receipts.size() + " orders have receipts. Totals in cents: " + totals(receipts));
  }

  static <T> T await(CompletionStage<T> stage) throws Exception {
    return stage.toCompletableFuture().get(60, TimeUnit.SECONDS);
  }
}
