package io.tidemark.example.cart;

import static io.tidemark.example.cart.CartExample.CARTS;
import static io.tidemark.example.cart.CartExample.askCarts;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.testkit.TidemarkTestKit;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Restores a shop that has lost all three disks, and sends requests while the restore runs. */
class RestoredShopTest {
  private static final String SHOP = "include required(classpath(\"shop.conf\"))\n";

  @TempDir private Path dir;

  @Test
  void requests_sent_during_a_restore_see_the_restored_carts_and_each_order_is_published()
      throws Exception {
    // The variable may name a bucket in S3.
    String store =
        System.getenv().getOrDefault("TIDEMARK_TEST_STORE", dir.toString())
            + "/"
            + UUID.randomUUID();
    String settings = SHOP + "tidemark.backup.url = \"" + store + "\"";
    runAndLoseShop(settings);
    Map<Integer, Shop> shops = new ConcurrentHashMap<>();
    List<CompletionStage<Cart.Contents>> early = new CopyOnWriteArrayList<>();

    try (TidemarkTestKit nodes =
        TidemarkTestKit.threeNodes()
            .withSettings(settings)
            .withSettings("tidemark.restore.from = \"" + store + "\"")
            .onStart(
                (id, node) -> {
                  Shop shop = new Shop(node);
                  shops.put(id, shop);
                  IntStream.range(0, CARTS / 2)
                      .forEach(index -> early.add(shop.checkOut("cart-" + index)));
                })
            .start()) {
      assertEquals(
          Collections.nCopies(3 * CARTS / 2, new Cart.Contents(Map.of("tea", 2), true)),
          early.stream().map(reply -> reply.toCompletableFuture().join()).toList());
      askCarts(CARTS, cart -> shops.get(1).setQuantity(cart, "cocoa", 1))
          .forEach(cart -> assertEquals(2, cart.items().get("tea")));
      nodes
          .client()
          .admin()
          .backups()
          .finishRestore()
          .toCompletableFuture()
          .get(1, TimeUnit.MINUTES);
      CartExample.awaitQuantity(shops.get(1), "tea", 2 * CARTS);
      CartExample.awaitQuantity(shops.get(1), "cocoa", CARTS / 2);
      assertEquals(2 * CARTS, CartExample.quantityOf(shops.get(1), "tea"));
      assertEquals(CARTS / 2, CartExample.quantityOf(shops.get(1), "cocoa"));
      assertEquals(
          IntStream.range(0, CARTS / 2)
              .mapToObj("Cart|cart-%s {tea=2}"::formatted)
              .sorted()
              .toList(),
          CartExample.orders(nodes).stream().sorted().toList());
    }
  }

  /** At the backup, the two readers may be at any point of their work. */
  private static void runAndLoseShop(String settings) throws Exception {
    try (TidemarkTestKit nodes = TidemarkTestKit.threeNodes().withSettings(settings).start()) {
      nodes.createTopic(Shop.ORDERS, 1);
      Shop shop = Stream.of(1, 2, 3).map(id -> new Shop(nodes.node(id))).toList().get(0);
      askCarts(CARTS, cart -> shop.setQuantity(cart, "tea", 2));
      askCarts(CARTS / 3, shop::checkOut);
      nodes
          .client()
          .admin()
          .backups()
          .take(progress -> {})
          .toCompletableFuture()
          .get(3, TimeUnit.MINUTES);
    }
  }
}
