package io.tidemark.example.checkout;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import akka.Done;
import io.tidemark.example.checkout.Order.Status;
import io.tidemark.machine.ExternalCalls;
import io.tidemark.machine.MachineType;
import io.tidemark.testkit.MachineTestKit;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** The machines without a node, in virtual time. */
class OrderTest {
  private static Order.Place place(int cents, String card) {
    var cart = new Order.Cart("tea", 1, "ada", "shop", cents, card);
    return new Order.Place(cart, Duration.ofMinutes(15));
  }

  @Test
  void the_deadline_refunds_an_order_whose_charge_has_no_answer() {
    var kit = MachineTestKit.of(Order.TYPE, Stock.TYPE, Wallet.TYPE);
    kit.withExternalCalls(new Payments().calls());
    kit.ask(Stock.TYPE, "tea", new Stock.Supply(5));
    kit.ask(Wallet.TYPE, "ada", new Wallet.Credit(100));

    kit.ask(Order.TYPE, "order-1", place(30, "mute"));
    kit.settle();
    assertEquals(70, kit.state(Wallet.TYPE, "ada"));
    assertEquals(List.of("order-1"), kit.list(Order.TYPE, "open"));

    kit.advance(Duration.ofMinutes(15));
    assertEquals(100, kit.state(Wallet.TYPE, "ada"));
    assertEquals(Status.CANCELLED, kit.ask(Order.TYPE, "order-1", new Order.Get()));
    assertEquals(List.of(), kit.list(Order.TYPE, "open"));
  }

  @Test
  void money_stock_and_cards_agree_with_the_paid_orders() {
    simulate(Order.TYPE, Payments::calls);
  }

  @Test
  void a_forgotten_refund_is_found() {
    var forgetful =
        Order.STEPS.onCommand(
            Order.Expire.class,
            (order, it, e) ->
                order
                    .release(e)
                    .replaceCall("card", new Payments.Annul(e.machineId()))
                    .thenReply(after -> Done.done()));

    var found = assertThrows(AssertionError.class, () -> simulate(forgetful, Payments::calls));

    assertTrue(found.getMessage().contains("'no money is lost' is false"), found::getMessage);
  }

  @Test
  void an_annulment_that_allows_a_late_charge_is_found() {
    Function<Payments, ExternalCalls> careless =
        payments ->
            ExternalCalls.on(Payments.Charge.class, payments::charge)
                .on(
                    Payments.Annul.class,
                    it -> {
                      payments.charged.remove(it.order());
                      return CompletableFuture.completedFuture(Done.done());
                    });

    var found = assertThrows(AssertionError.class, () -> simulate(Order.TYPE, careless));

    assertTrue(found.getMessage().contains("are charged' is false"), found::getMessage);
  }

  private static void simulate(
      MachineType<?, Order> orders, Function<Payments, ExternalCalls> stubs) {
    MachineTestKit.of(orders, Stock.TYPE, Wallet.TYPE)
        .withRule("no money is lost", kit -> sum(kit.states(Wallet.TYPE).values()) == 100)
        .withRule("each order ends", kit -> kit.list(orders, "open").isEmpty())
        .simulate(
            (kit, random) -> {
              Payments payments = new Payments();
              kit.withExternalCalls(stubs.apply(payments));
              kit.ask(Stock.TYPE, "tea", new Stock.Supply(5));
              kit.ask(Wallet.TYPE, "ada", new Wallet.Credit(100));
              for (int i = 0; i < 8; i++) {
                String card = List.of("good", "bad", "mute").get(random.nextInt(3));
                kit.tell(orders, "order-" + i, place(random.nextInt(50), card));
              }
              addRulesForPaidOrders(kit, orders, payments);
            });
  }

  private static void addRulesForPaidOrders(
      MachineTestKit kit, MachineType<?, Order> orders, Payments payments) {
    Supplier<Set<String>> paid = () -> keys(kit.states(orders), it -> it.status() == Status.PAID);
    kit.withRule("no tea is lost", it -> it.state(Stock.TYPE, "tea") + paid.get().size() == 5);
    kit.withRule(
        "just the paid orders are charged",
        it -> paid.get().equals(keys(payments.charged, isCharged -> isCharged)));
  }

  private static <V> Set<String> keys(Map<String, V> all, Predicate<V> counts) {
    return all.keySet().stream().filter(it -> counts.test(all.get(it))).collect(Collectors.toSet());
  }

  private static long sum(Collection<Long> cents) {
    return cents.stream().mapToLong(it -> it).sum();
  }
}
