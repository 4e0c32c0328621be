package io.tidemark.example.checkout;

import static io.tidemark.example.checkout.CheckoutExample.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import akka.stream.javadsl.Sink;
import io.tidemark.common.IsolationLevel;
import io.tidemark.serialization.Deserializer;
import io.tidemark.testkit.TidemarkTestKit;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.TreeMap;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;

class CheckoutTest {
  @Test
  void each_order_ends_and_is_published_once_although_a_node_is_killed() {
    try (TidemarkTestKit nodes = TidemarkTestKit.threeNodes().start()) {
      Payments payments = new Payments();

      Checkout shop = CheckoutExample.run(nodes, payments);

      Awaitility.await()
          .atMost(Duration.ofSeconds(90))
          .untilAsserted(() -> assertBooksAgree(nodes, shop, payments));
    }
  }

  private static void assertBooksAgree(TidemarkTestKit nodes, Checkout shop, Payments payments) {
    List<String> expected = new ArrayList<>();
    new TreeMap<>(payments.charged)
        .forEach((id, isCharged) -> expected.add(id + (isCharged ? " PAID" : " CANCELLED")));
    int paid = Collections.frequency(payments.charged.values(), true);
    var published =
        nodes.read(Checkout.ENDED, Deserializer.string(), IsolationLevel.READ_COMMITTED);

    assertEquals(12, published.size());
    assertEquals(expected, published.stream().sorted().toList());
    assertEquals(100 - paid, await(shop.stock().refFor("tea").ask(new Stock.Free())));
    assertEquals(1_000 - 5L * paid, await(shop.wallets().refFor("ada").ask(new Wallet.Balance())));
    assertEquals(5L * paid, await(shop.wallets().refFor("shop").ask(new Wallet.Balance())));
    assertEquals(List.of(), await(shop.orders().list("open").runWith(Sink.seq(), nodes.system())));
  }
}
