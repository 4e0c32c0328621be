package shop;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.client.ConsumerSettings;
import io.tidemark.client.Table;
import io.tidemark.client.TopicPartition;
import io.tidemark.serialization.Deserializer;
import io.tidemark.testkit.TidemarkProcesses;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class ShopServiceTest {
  /** Enough customers that each partition has some. */
  private static final List<String> CUSTOMERS =
      IntStream.range(0, 24).mapToObj(number -> "customer" + number).toList();

  private static final Duration PATIENCE = Duration.ofMinutes(2);

  @RegisterExtension
  static final TidemarkProcesses NODES =
      TidemarkProcesses.threeNodes(ShopService.class)
          .withPort("shop.port")
          .withJvmOptions("-Dconfig.resource=fast-failover.conf");

  private final HttpClient http = HttpClient.newHttpClient();
  private final Map<String, Long> placedCents = new ConcurrentHashMap<>();

  @Test
  void the_totals_are_exact_although_each_node_is_killed_while_orders_arrive() throws Exception {
    for (int victim : NODES.ids()) {
      int survivor = victim % 3 + 1;
      NODES.awaitInSync(Topics.ORDERS);
      NODES.awaitInSync(Topics.TOTALS);
      AtomicBoolean isOrdering = new AtomicBoolean(true);
      FutureTask<Void> load = new FutureTask<>(() -> placeOrders(survivor, isOrdering));
      new Thread(load).start();
      try {
        deleteSavedOrders();
        NODES.kill(victim);
        for (String customer : CUSTOMERS) {
          call(survivor, "GET", "/" + customer); // Waits for the customer's actor.
        }
      } finally {
        isOrdering.set(false);
        load.get();
      }

      await().atMost(PATIENCE).untilAsserted(() -> assertTotalsAreExact(survivor));
      if (victim < 3) {
        NODES.restart(victim);
        NODES.awaitReady(victim);
      }
    }
  }

  private Void placeOrders(int node, AtomicBoolean isOrdering) throws Exception {
    for (long cents = 1; isOrdering.get(); cents++) {
      for (String customer : CUSTOMERS) {
        assertEquals("placed", call(node, "POST", "/" + customer + "/" + cents));
        placedCents.merge(customer, cents, Long::sum);
      }
    }
    return null;
  }

  /**
   * Waits until each actor has saved new totals, and deletes the orders that those include. A
   * successor can then reach the right totals only by resuming at the saved position.
   */
  private void deleteSavedOrders() {
    Map<String, Long> earlier = Map.copyOf(placedCents);
    var settings =
        ConsumerSettings.create(
            NODES.client(), Deserializer.string(), Deserializer.json(Totals.State.class));
    try (Table<String, Totals.State> saved = Table.of(settings, Topics.TOTALS)) {
      saved.caughtUp().toCompletableFuture().join();
      for (String customer : CUSTOMERS) {
        await()
            .atMost(PATIENCE)
            .until(() -> savedCents(saved, customer) > earlier.getOrDefault(customer, 0L));
      }
      for (int partition = 0; partition < Topics.PARTITIONS; partition++) {
        String key = new TopicPartition(Topics.ORDERS, partition).toString();
        long offset = saved.get(key).orElseThrow().position().offset();
        var deleted = NODES.client().admin().deleteRecords(Topics.ORDERS, partition, offset);
        deleted.toCompletableFuture().join();
      }
    }
  }

  private static long savedCents(Table<String, Totals.State> saved, String customer) {
    return saved.snapshot().values().stream()
        .mapToLong(state -> state.centsByCustomer().getOrDefault(customer, 0L))
        .sum();
  }

  private void assertTotalsAreExact(int node) throws Exception {
    for (String customer : CUSTOMERS) {
      assertEquals(placedCents.get(customer).toString(), call(node, "GET", "/" + customer));
    }
  }

  private String call(int node, String method, String path)
      throws IOException, InterruptedException {
    URI uri = URI.create("http://127.0.0.1:" + NODES.port(node, "shop.port") + path);
    HttpRequest request =
        HttpRequest.newBuilder(uri).method(method, BodyPublishers.noBody()).build();
    return http.send(request, BodyHandlers.ofString()).body().strip();
  }
}
