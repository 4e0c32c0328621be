package io.tidemark.example.cart;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class CartExampleTest {
  @Test
  void killing_a_node_loses_no_cart_item_keeps_the_read_model_exact_and_publishes_every_order()
      throws Exception {
    CartExample.Outcome outcome = CartExample.run();

    assertEquals(CartExample.CARTS, outcome.intactCarts());
    assertEquals(2 * CartExample.CARTS, outcome.tea());
    assertEquals(CartExample.CARTS, outcome.cocoa());
    assertEquals(
        IntStream.range(0, 15)
            .mapToObj(index -> "Cart|cart-" + index + " {cocoa=1, tea=2}")
            .sorted()
            .toList(),
        outcome.orders().stream().sorted().toList());
  }
}
