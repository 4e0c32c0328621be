package io.tidemark.example.cart;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class CartExampleTest {
  @Test
  void no_cart_loses_an_item_in_a_kill_and_each_order_is_published_once() throws Exception {
    CartExample.Outcome outcome = CartExample.run();

    assertEquals(CartExample.CARTS, outcome.intactCarts());
    assertEquals(15, outcome.openCarts());
    assertEquals(
        IntStream.range(0, 15)
            .mapToObj(index -> "Cart|cart-" + index + " {cocoa=1, tea=2}")
            .sorted()
            .toList(),
        outcome.orders().stream().sorted().toList());
  }
}
