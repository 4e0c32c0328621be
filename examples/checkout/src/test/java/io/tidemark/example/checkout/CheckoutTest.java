package io.tidemark.example.checkout;

import static io.tidemark.example.checkout.CheckoutExample.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import akka.stream.javadsl.Sink;
import io.tidemark.common.IsolationLevel;
import io.tidemark.serialization.Deserializer;
import io.tidemark.testkit.TidemarkTestKit;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;

class CheckoutTest {
  @Test
  void each_order_is_paid_or_cancelled_and_published_once_although_a_node_is_killed() {
    try (TidemarkTestKit nodes = TidemarkTestKit.threeNodes().start()) {
      FakePaymentGateway gateway = new FakePaymentGateway();

      Checkout shop = CheckoutExample.run(nodes, gateway);

      Awaitility.await()
          .atMost(Duration.ofSeconds(90))
          .untilAsserted(() -> assertBooksAgree(nodes, shop, gateway));
    }
  }

  private static void assertBooksAgree(
      TidemarkTestKit nodes, Checkout shop, FakePaymentGateway gateway) {
    Set<String> charged = gateway.chargedOrders();
    List<String> expected =
        gateway.resultsByOrder.keySet().stream()
            .map(orderId -> orderId + (charged.contains(orderId) ? " PAID" : " CANCELLED"))
            .sorted()
            .toList();
    int paid = charged.size();
    var published =
        nodes.read(Checkout.ENDED_TOPIC, Deserializer.string(), IsolationLevel.READ_COMMITTED);

    assertEquals(CheckoutExample.ORDERS, published.size());
    assertEquals(expected, published.stream().sorted().toList());
    assertEquals(100 - paid, await(shop.stock().refFor("tea").ask(new Stock.GetAvailable())));
    assertEquals(
        1_000 - 5L * paid, await(shop.wallets().refFor("ada").ask(new Wallet.GetBalance())));
    assertEquals(5L * paid, await(shop.wallets().refFor("shop").ask(new Wallet.GetBalance())));
    assertEquals(List.of(), await(shop.orders().list("open").runWith(Sink.seq(), nodes.system())));
  }
}
