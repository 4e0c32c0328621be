package io.tidemark.example.cart;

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

/**
 * Runs the shopping cart example. It fills event-sourced carts on three nodes, kills one node to
 * show that no cart loses its items and that the read model stays exact, and then checks out half
 * of the carts.
 */
public final class CartExample {
  static final int CARTS = 30;

  /**
   * The state of the shop at the end of a run.
   *
   * @param intactCarts how many carts still had all their items after the node was killed
   * @param tea the quantity of tea in all carts, according to the read model
   */
  record Outcome(long intactCarts, long tea, long cocoa, List<String> orders) {}

  private CartExample() {}

  public static void main(String[] args) throws Exception {
    Outcome outcome = run();
    System.out.printf("%s of %s carts have kept their items%n", outcome.intactCarts(), CARTS);
    System.out.printf(
        "The read model counts %s tea and %s cocoa%n", outcome.tea(), outcome.cocoa());
    System.out.println("Half of the carts became orders:");
    outcome.orders().forEach(order -> System.out.println("  " + order));
  }

  static Outcome run() throws Exception {
    String settings = "include required(classpath(\"shop.conf\"))";
    try (TidemarkTestKit nodes = TidemarkTestKit.threeNodes().withSettings(settings).start()) {
      nodes.createTopic(Shop.ORDERS, 1);
      Shop shop = Stream.of(1, 2, 3).map(id -> new Shop(nodes.node(id))).toList().get(0);
      askCarts(CARTS, cart -> shop.setQuantity(cart, "tea", 2));

      // The kill comes when the reader has counted the tea, but may not have saved its offset yet.
      awaitQuantity(shop, "tea", 2 * CARTS);
      nodes.kill(2);
      System.out.println("Killed node 2.");

      long intact =
          askCarts(CARTS, cart -> shop.setQuantity(cart, "cocoa", 1)).stream()
              .filter(cart -> cart.items().equals(Map.of("tea", 2, "cocoa", 1)))
              .count();
      askCarts(CARTS / 2, shop::checkOut);
      awaitQuantity(shop, "cocoa", CARTS);
      return new Outcome(intact, quantityOf(shop, "tea"), quantityOf(shop, "cocoa"), orders(nodes));
    }
  }

  /** Waits for the orders of half of the carts, and returns them without repetitions. */
  static List<String> orders(TidemarkTestKit nodes) throws InterruptedException {
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(90);
    while (true) {
      List<String> orders =
          nodes.read(Shop.ORDERS, Deserializer.string(), IsolationLevel.READ_COMMITTED).stream()
              .distinct()
              .toList();
      if (orders.size() >= CARTS / 2 || System.nanoTime() - deadline > 0) {
        return orders;
      }
      TimeUnit.MILLISECONDS.sleep(100);
    }
  }

  /** Waits until the read model, which lags behind the carts, has reached the quantity. */
  static void awaitQuantity(Shop shop, String item, long quantity) throws InterruptedException {
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(90);
    while (quantityOf(shop, item) < quantity && System.nanoTime() - deadline < 0) {
      TimeUnit.MILLISECONDS.sleep(20);
    }
  }

  static long quantityOf(Shop shop, String item) {
    return shop.quantityOf(item).toCompletableFuture().join();
  }

  /** Sends a request to the given number of carts concurrently, and waits for all replies. */
  static <T> List<T> askCarts(int carts, Function<String, CompletionStage<T>> request) {
    return IntStream.range(0, carts)
        .mapToObj(index -> request.apply("cart-" + index).toCompletableFuture())
        .toList()
        .stream()
        .map(CompletableFuture::join)
        .toList();
  }
}
