package io.tidemark.example.checkout;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import akka.Done;
import io.tidemark.example.checkout.Order.Status;
import io.tidemark.testkit.MachineTestKit;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** Tests the saga in virtual time, without starting a node. */
class OrderTest {
  private static final Duration TIME_LIMIT = Duration.ofMinutes(1);
  private static final int INITIAL_STOCK = 5;
  private static final long INITIAL_CENTS = 100;

  private final FakePaymentGateway gateway = new FakePaymentGateway();

  @Test
  void a_valid_card_pays_the_seller_and_the_order_does_not_expire() {
    MachineTestKit kit = shopWithOrder(FakePaymentGateway.VALID_CARD);

    kit.advance(TIME_LIMIT);

    assertEquals(Set.of("order-1"), paidOrders(kit));
    assertEquals(new Wallet(30), kit.state(Wallet.TYPE, "shop"));
  }

  @Test
  void the_deadline_cancels_an_order_whose_charge_gets_no_response() {
    MachineTestKit kit = shopWithOrder(FakePaymentGateway.HANGING_CARD);
    assertEquals(new Wallet(70), kit.state(Wallet.TYPE, "ada"));
    assertEquals(List.of("order-1"), kit.list(Order.TYPE, "open"));

    kit.advance(TIME_LIMIT);

    assertCompensated(kit);
  }

  @Test
  void a_charge_that_keeps_failing_cancels_the_order_before_its_deadline() {
    MachineTestKit kit = shopWithOrder(FakePaymentGateway.FAILING_CARD);
    assertEquals(Set.of("order-1"), gateway.chargedOrders());

    kit.advance(TIME_LIMIT.dividedBy(2));

    assertCompensated(kit);
  }

  @Test
  void balances_stock_and_card_charges_match_the_paid_orders_under_simulated_faults() {
    simulate(FakePaymentGateway::new);
  }

  @Test
  void the_simulation_detects_a_gateway_that_accepts_a_charge_after_its_cancellation() {
    AssertionError error =
        assertThrows(AssertionError.class, () -> simulate(ForgetfulGateway::new));

    assertTrue(error.getMessage().contains("are charged' is false"), error::getMessage);
  }

  /** Breaks the gateway's contract: it refunds a charge, but does not remember the cancellation. */
  private static final class ForgetfulGateway extends FakePaymentGateway {
    @Override
    public CompletionStage<Done> cancelCharge(CancelCharge request) {
      resultsByOrder.remove(request.orderId());
      return CompletableFuture.completedFuture(Done.done());
    }
  }

  private MachineTestKit shopWithOrder(String card) {
    MachineTestKit kit = MachineTestKit.of(Order.TYPE, Stock.TYPE, Wallet.TYPE);
    openShop(kit, gateway);
    kit.ask(Order.TYPE, "order-1", place(30, card));
    kit.settle();
    return kit;
  }

  private void assertCompensated(MachineTestKit kit) {
    assertEquals(Status.CANCELLED, kit.ask(Order.TYPE, "order-1", new Order.GetStatus()));
    assertEquals(new Wallet(INITIAL_CENTS), kit.state(Wallet.TYPE, "ada"));
    assertEquals(new Stock(INITIAL_STOCK), kit.state(Stock.TYPE, "tea"));
    assertEquals(Set.of(), gateway.chargedOrders());
    assertEquals(List.of(), kit.list(Order.TYPE, "open"));
  }

  private static void simulate(Supplier<FakePaymentGateway> gateways) {
    MachineTestKit.of(Order.TYPE, Stock.TYPE, Wallet.TYPE)
        .withRule("no money is lost", kit -> totalCents(kit) == INITIAL_CENTS)
        .withRule(
            "no tea is lost",
            kit ->
                kit.state(Stock.TYPE, "tea").available() + paidOrders(kit).size() == INITIAL_STOCK)
        .withRule("each order ends", kit -> kit.list(Order.TYPE, "open").isEmpty())
        .simulate(
            (kit, random) -> {
              FakePaymentGateway gateway = gateways.get();
              openShop(kit, gateway);
              List<String> cards = FakePaymentGateway.CARDS;
              for (int i = 0; i < 8; i++) {
                String card = cards.get(random.nextInt(cards.size()));
                kit.tell(Order.TYPE, "order-" + i, place(random.nextInt(50), card));
              }
              kit.withRule(
                  "exactly the paid orders are charged",
                  settled -> paidOrders(settled).equals(gateway.chargedOrders()));
            });
  }

  private static void openShop(MachineTestKit kit, PaymentGateway gateway) {
    kit.withExternalCalls(Order.calls(gateway));
    kit.ask(Stock.TYPE, "tea", new Stock.Restock(INITIAL_STOCK));
    kit.ask(Wallet.TYPE, "ada", new Wallet.Credit(INITIAL_CENTS));
  }

  private static Order.Place place(int priceCents, String card) {
    return new Order.Place(new Order.Cart("tea", 1, "ada", "shop", priceCents, card), TIME_LIMIT);
  }

  private static Set<String> paidOrders(MachineTestKit kit) {
    return kit.states(Order.TYPE).entrySet().stream()
        .filter(entry -> entry.getValue().status() == Status.PAID)
        .map(Map.Entry::getKey)
        .collect(Collectors.toSet());
  }

  private static long totalCents(MachineTestKit kit) {
    return kit.states(Wallet.TYPE).values().stream().mapToLong(Wallet::balanceCents).sum();
  }
}
