package io.tidemark.example.checkout;

import akka.stream.javadsl.Sink;
import io.tidemark.example.checkout.Order.Status;
import io.tidemark.testkit.TidemarkTestKit;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Places orders on three nodes, kills one, and prints how the orders end. */
public final class CheckoutExample {
  public static void main(String[] args) {
    try (TidemarkTestKit nodes = TidemarkTestKit.threeNodes().start()) {
      run(nodes, new Payments());
    }
  }

  static Checkout run(TidemarkTestKit nodes, Payments payments) {
    nodes.createTopic(Checkout.ENDED, 1, Map.of("retention-time", "7d"));
    var shops = Stream.of(1, 2, 3).map(id -> Checkout.start(nodes.node(id), payments)).toList();
    Stream.of(Order.TYPE, Stock.TYPE, Wallet.TYPE).forEach(it -> nodes.awaitInSync(it.topic()));
    int victim = nodes.leader(Wallet.TYPE, "ada");
    Checkout shop = shops.get(victim % 3);
    await(shop.stock().refFor("tea").ask(new Stock.Supply(100)));
    await(shop.wallets().refFor("ada").ask(new Wallet.Credit(1_000)));

    var ids =
        IntStream.range(0, 12)
            .mapToObj(i -> List.of("good-", "bad-", "mute-").get(i % 3) + i)
            .toList();
    for (String id : ids) {
      var cart = new Order.Cart("tea", 1, "ada", "shop", 5, id.split("-")[0]);
      await(shop.orders().refFor(id).ask(new Order.Place(cart, Duration.ofSeconds(10))));
    }
    nodes.kill(victim);
    var open = await(shop.orders().list("open").runWith(Sink.seq(), nodes.system()));
    System.out.println("Node " + victim + " is killed. Open orders: " + open);

    for (String id : ids) {
      var end = shop.orders().refFor(id).watch(new Order.Get()).filter(it -> it != Status.OPEN);
      System.out.println(id + " is " + await(end.runWith(Sink.head(), nodes.system())));
    }
    return shop;
  }

  static <T> T await(CompletionStage<T> stage) {
    return stage.toCompletableFuture().orTimeout(60, TimeUnit.SECONDS).join();
  }
}
