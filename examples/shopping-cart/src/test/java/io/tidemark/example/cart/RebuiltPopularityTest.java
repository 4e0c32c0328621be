package io.tidemark.example.cart;

import static io.tidemark.example.cart.CartExample.CARTS;
import static io.tidemark.example.cart.CartExample.askCarts;
import static io.tidemark.example.cart.CartExample.quantityOf;
import static org.junit.jupiter.api.Assertions.assertEquals;

import akka.Done;
import akka.actor.typed.ActorSystem;
import akka.projection.ProjectionId;
import akka.projection.javadsl.ProjectionManagement;
import io.tidemark.machines.Machines;
import io.tidemark.testkit.TidemarkTestKit;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Rewinds the projection, and rebuilds its read model as the guide to projections describes. */
class RebuiltPopularityTest {
  private static final String SETTINGS =
      """
      include required(classpath("shop.conf"))
      akka.projection.management { ask-timeout = 60 s, operation-timeout = 60 s }
      """;

  @Test
  void replaying_all_events_refills_an_emptied_item_and_changes_no_other_item() {
    try (TidemarkTestKit nodes = TidemarkTestKit.singleNode().withSettings(SETTINGS).start()) {
      nodes.createTopic(Shop.ORDERS, 1);
      ActorSystem<Void> system = nodes.node(1);
      Shop shop = new Shop(system);
      askCarts(CARTS, cart -> shop.setQuantity(cart, "tea", 2));
      askCarts(CARTS, cart -> shop.setQuantity(cart, "cocoa", 1));
      askCarts(CARTS, shop::awaitProjection);
      ProjectionManagement management = ProjectionManagement.get(system);

      forAllInstances(management::pause);
      Machines.get(system)
          .init(Popularity.TYPE)
          .refFor("tea")
          .ask(new Popularity.Clear())
          .toCompletableFuture()
          .join();
      assertEquals(0, quantityOf(shop, "tea"));
      forAllInstances(management::clearOffset);
      forAllInstances(management::resume);

      askCarts(CARTS, shop::awaitProjection);
      assertEquals(2 * CARTS, quantityOf(shop, "tea"));
      assertEquals(CARTS, quantityOf(shop, "cocoa"));
    }
  }

  private static void forAllInstances(Function<ProjectionId, CompletionStage<Done>> operation) {
    Stream.of("0-255", "256-511", "512-767", "768-1023")
        .forEach(
            key ->
                operation.apply(ProjectionId.of("popularity", key)).toCompletableFuture().join());
  }
}
