package io.tidemark.example.cart;

import static io.tidemark.example.cart.CartExample.CARTS;
import static io.tidemark.example.cart.CartExample.askCarts;
import static io.tidemark.example.cart.CartExample.quantityOf;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import akka.actor.typed.ActorSystem;
import io.tidemark.machines.Machines;
import io.tidemark.testkit.TidemarkTestKit;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** Rebuilds the read model with a reader that has a new name, and so starts at the first event. */
class RebuiltPopularityTest {
  private static final String SETTINGS = "include required(classpath(\"shop.conf\"))";

  @Test
  void replaying_all_events_refills_an_emptied_item_and_changes_no_other_item() throws Exception {
    try (TidemarkTestKit nodes = TidemarkTestKit.singleNode().withSettings(SETTINGS).start()) {
      nodes.createTopic(Shop.ORDERS, 1);
      ActorSystem<Void> system = nodes.node(1);
      Shop shop = new Shop(system);
      askCarts(CARTS, cart -> shop.setQuantity(cart, "tea", 2));
      askCarts(CARTS, cart -> shop.setQuantity(cart, "cocoa", 1));
      CartExample.awaitQuantity(shop, "tea", 2 * CARTS);
      CartExample.awaitQuantity(shop, "cocoa", CARTS);

      Machines.get(system)
          .init(Popularity.TYPE)
          .refFor("tea")
          .ask(new Popularity.Clear())
          .toCompletableFuture()
          .join();
      assertEquals(0, quantityOf(shop, "tea"));
      PopularityModel model = new PopularityModel(system);
      CountDownLatch replayed = new CountDownLatch(2 * CARTS);
      new EventReader<Cart.Event>(
              system,
              "popularity-2",
              "Cart",
              envelope ->
                  model.update(envelope).whenComplete((done, failure) -> replayed.countDown()))
          .start();

      assertTrue(replayed.await(2, TimeUnit.MINUTES));
      assertEquals(2 * CARTS, quantityOf(shop, "tea"));
      assertEquals(CARTS, quantityOf(shop, "cocoa"));
    }
  }
}
