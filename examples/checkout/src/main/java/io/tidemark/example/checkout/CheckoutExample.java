package io.tidemark.example.checkout;

import akka.stream.javadsl.Sink;
import io.tidemark.example.checkout.Order.Status;
import io.tidemark.testkit.TidemarkTestKit;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * Runs the checkout example. It starts three nodes, places orders, kills a node, and prints whether
 * each order ends up paid or cancelled.
 */
public final class CheckoutExample {
  static final int ORDERS = 12;

  private CheckoutExample() {}

  public static void main(String[] args) {
    try (TidemarkTestKit nodes = TidemarkTestKit.threeNodes().start()) {
      run(nodes, new FakePaymentGateway());
    }
  }

  static Checkout run(TidemarkTestKit nodes, PaymentGateway gateway) {
    nodes.createTopic(Checkout.ENDED_TOPIC, 1, Map.of("retention-time", "7d"));
    Map<Integer, Checkout> shops = new HashMap<>();
    for (int nodeId = 1; nodeId <= 3; nodeId++) {
      shops.put(nodeId, Checkout.start(nodes.node(nodeId), gateway));
    }
    Stream.of(Order.TYPE, Stock.TYPE, Wallet.TYPE).forEach(type -> nodes.awaitInSync(type.topic()));

    int walletLeader = nodes.leader(Wallet.TYPE, "ada");
    int survivor = walletLeader % 3 + 1;
    Checkout shop = shops.get(survivor);
    await(shop.stock().refFor("tea").ask(new Stock.Restock(100)));
    await(shop.wallets().refFor("ada").ask(new Wallet.Credit(1_000)));
    List<String> orderIds = placeOrders(shop);

    nodes.kill(walletLeader);
    List<String> open = await(shop.orders().list("open").runWith(Sink.seq(), nodes.system()));
    System.out.println("Killed node " + walletLeader + ". Open orders: " + open);

    for (String orderId : orderIds) {
      CompletionStage<Status> outcome =
          shop.orders()
              .refFor(orderId)
              .watch(new Order.GetStatus())
              .filter(status -> status == Status.PAID || status == Status.CANCELLED)
              .runWith(Sink.head(), nodes.system());
      System.out.println(orderId + " is " + await(outcome));
    }
    return shop;
  }

  /**
   * Places the orders and returns their IDs. It uses the fake gateway's cards in turn, and names
   * each order after its card.
   */
  private static List<String> placeOrders(Checkout shop) {
    List<String> orderIds = new ArrayList<>();
    for (int i = 0; i < ORDERS; i++) {
      String card = FakePaymentGateway.CARDS.get(i % FakePaymentGateway.CARDS.size());
      String orderId = card + "-" + i;
      Order.Cart cart = new Order.Cart("tea", 1, "ada", "shop", 5, card);
      await(shop.orders().refFor(orderId).ask(new Order.Place(cart, Duration.ofSeconds(10))));
      orderIds.add(orderId);
    }
    return orderIds;
  }

  static <T> T await(CompletionStage<T> stage) {
    return stage.toCompletableFuture().orTimeout(60, TimeUnit.SECONDS).join();
  }
}
