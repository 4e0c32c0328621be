package io.tidemark.example.cart;

import static io.tidemark.example.cart.CartExample.CARTS;
import static io.tidemark.example.cart.CartExample.each;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.client.Restore;
import io.tidemark.common.Backup;
import io.tidemark.testkit.TidemarkTestKit;
import java.nio.file.Path;
import java.util.Collections;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A shop on one node is lost, and continues on three new ones from its backup. */
class RestoredShopTest {
  private static final String SHOP = "include required(classpath(\"shop.conf\"))\n";

  @TempDir private Path dir;

  @Test
  void carts_return_as_they_were_and_each_order_is_published_once() throws Exception {
    // The variable may name a bucket in S3.
    String store =
        System.getenv().getOrDefault("TIDEMARK_TEST_STORE", dir.toString())
            + "/"
            + UUID.randomUUID();
    Backup backup = runAndLoseShop(store);

    try (TidemarkTestKit nodes = TidemarkTestKit.threeNodes().withSettings(SHOP).start()) {
      Restore restore = Restore.from(store).at(backup.time());
      await(nodes.client().admin().backups().restore(restore, progress -> {}));
      Shop shop = Stream.of(1, 2, 3).map(id -> new Shop(nodes.node(id))).toList().get(0);

      assertEquals(
          Collections.nCopies(CARTS / 2, new Cart.Contents(Map.of("tea", 2), true)),
          each(CARTS / 2, shop::checkOut));
      each(CARTS, cart -> shop.setQuantity(cart, "cocoa", 1));
      each(CARTS, shop::awaitProjection);
      assertEquals(CARTS / 2, CartExample.openCarts(nodes));
      assertEquals(
          IntStream.range(0, CARTS / 2)
              .mapToObj("Cart|cart-%d {tea=2}"::formatted)
              .sorted()
              .toList(),
          CartExample.orders(nodes).stream().sorted().toList());
    }
  }

  /** At the backup, the outbox may be at any point of its work on the first orders. */
  private static Backup runAndLoseShop(String store) throws Exception {
    String settings = SHOP + "tidemark.backup.url = \"" + store + "\"";
    try (TidemarkTestKit node = TidemarkTestKit.singleNode().withSettings(settings).start()) {
      node.createTopic(Shop.ORDERS, 1);
      node.createTopic(Shop.OPEN_CARTS, 1, Map.of("cleanup-policy", "compact"));
      Shop shop = new Shop(node.node(1));
      each(CARTS, cart -> shop.setQuantity(cart, "tea", 2));
      each(CARTS / 3, shop::checkOut);
      Backup backup = await(node.client().admin().backups().take(progress -> {}));
      each(CARTS, cart -> shop.setQuantity(cart, "a mistake", 1));
      await(node.client().admin().backups().take(progress -> {}));
      return backup;
    }
  }

  private static <T> T await(CompletionStage<T> call) throws Exception {
    return call.toCompletableFuture().get(3, TimeUnit.MINUTES);
  }
}
