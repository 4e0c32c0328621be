package io.tidemark.example.cart;

import io.tidemark.client.ConsumerSettings;
import io.tidemark.client.Table;
import io.tidemark.common.IsolationLevel;
import io.tidemark.serialization.Deserializer;
import io.tidemark.testkit.TidemarkTestKit;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Fills carts on three nodes, kills one node, and checks half of the carts out. */
public final class CartExample {
  static final int CARTS = 30;

  /**
   * @param wholeCarts those that had all their items after the kill
   */
  record Outcome(long wholeCarts, List<String> orders, int openCarts) {}

  private CartExample() {}

  public static void main(String[] args) throws Exception {
    Outcome outcome = run();
    System.out.printf("%s of %s carts have kept their items%n", outcome.wholeCarts(), CARTS);
    System.out.printf("%s are still open, and the others became orders:%n", outcome.openCarts());
    outcome.orders().forEach(it -> System.out.println("  " + it));
  }

  static Outcome run() throws Exception {
    String settings = "include required(classpath(\"shop.conf\"))";
    try (TidemarkTestKit nodes = TidemarkTestKit.threeNodes().withSettings(settings).start()) {
      nodes.createTopic(Shop.ORDERS, 1);
      nodes.createTopic(Shop.OPEN_CARTS, 1, Map.of("cleanup-policy", "compact"));
      Shop shop = Stream.of(1, 2, 3).map(id -> new Shop(nodes.node(id))).toList().get(0);
      each(CARTS, cart -> shop.setQuantity(cart, "tea", 2));

      nodes.kill(2);
      System.out.println("node 2 is killed");

      long whole =
          each(CARTS, cart -> shop.setQuantity(cart, "cocoa", 1)).stream()
              .filter(it -> it.items().equals(Map.of("tea", 2, "cocoa", 1)))
              .count();
      each(CARTS / 2, shop::checkOut);
      each(CARTS, shop::awaitProjection);
      return new Outcome(whole, orders(nodes), openCarts(nodes));
    }
  }

  static List<String> orders(TidemarkTestKit nodes) throws InterruptedException {
    long until = System.nanoTime() + TimeUnit.SECONDS.toNanos(90);
    while (true) {
      List<String> orders =
          nodes.read(Shop.ORDERS, Deserializer.string(), IsolationLevel.READ_COMMITTED);
      if (orders.size() >= CARTS / 2 || System.nanoTime() - until > 0) {
        return orders;
      }
      TimeUnit.MILLISECONDS.sleep(100);
    }
  }

  static int openCarts(TidemarkTestKit nodes) {
    Table<String, String> open =
        Table.of(
            ConsumerSettings.create(nodes.client(), Deserializer.string(), Deserializer.string()),
            Shop.OPEN_CARTS);
    return open.caughtUp().thenApply(done -> open.snapshot().size()).toCompletableFuture().join();
  }

  /** Calls the first carts at once, and waits for all. */
  static <T> List<T> each(int carts, Function<String, CompletionStage<T>> call) {
    return IntStream.range(0, carts)
        .mapToObj(it -> call.apply("cart-" + it).toCompletableFuture())
        .toList()
        .stream()
        .map(CompletableFuture::join)
        .toList();
  }
}
