package io.tidemark.example.cart;

import akka.Done;
import akka.actor.typed.ActorRef;
import akka.actor.typed.ActorSystem;
import akka.cluster.sharding.typed.javadsl.ClusterSharding;
import akka.cluster.sharding.typed.javadsl.Entity;
import akka.pattern.Patterns;
import akka.persistence.query.typed.EventEnvelope;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.ProducerSettings;
import io.tidemark.cluster.Tidemark;
import io.tidemark.entities.JournalProjection;
import io.tidemark.entities.Outbox;
import io.tidemark.serialization.Serializer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionStage;

/** Each node runs the carts, a projection of the open ones, and an outbox for orders. */
public final class Shop {
  static final String ORDERS = "orders";
  static final String OPEN_CARTS = "open-carts";

  private static final Duration ATTEMPT = Duration.ofSeconds(1);
  private static final Duration PATIENCE = Duration.ofSeconds(60);

  private final ActorSystem<?> system;
  private final JournalProjection openCarts;

  Shop(ActorSystem<?> system) {
    this.system = system;
    ClusterSharding.get(system).init(Entity.of(Cart.TYPE, it -> new Cart(it.getEntityId())));
    ProducerSettings<String, String> texts =
        ProducerSettings.create(
            Tidemark.get(system).client(), Serializer.string(), Serializer.string());

    // At least once is enough here: a repeated record of a compacted topic changes nothing.
    Producer<String, String> producer = Producer.create(texts);
    openCarts =
        JournalProjection.<Cart.Event>start(
            system, OPEN_CARTS, "Cart", it -> producer.send(lastItem(it)));

    // An order must not be repeated, so it goes through the outbox.
    Outbox.<Cart.Event, String, String>start(system, ORDERS, "Cart", texts, Shop::order);
  }

  /** The item that an open cart has changed last; a tombstone for a cart that is checked out. */
  private static ProducerRecord<String, String> lastItem(EventEnvelope<Cart.Event> it) {
    String item = it.event() instanceof Cart.QuantitySet set ? set.item() : null;
    return new ProducerRecord<>(OPEN_CARTS, it.persistenceId(), item);
  }

  private static List<ProducerRecord<String, String>> order(EventEnvelope<Cart.Event> it) {
    return it.event() instanceof Cart.CheckedOut out
        ? List.of(
            new ProducerRecord<>(
                ORDERS, it.persistenceId(), it.persistenceId() + " " + out.items()))
        : List.of();
  }

  CompletionStage<Cart.Contents> setQuantity(String cartId, String item, int quantity) {
    return ask(cartId, replyTo -> new Cart.SetQuantity(item, quantity, replyTo));
  }

  CompletionStage<Cart.Contents> checkOut(String cartId) {
    return ask(cartId, Cart.CheckOut::new);
  }

  /** Completes when the topic of open carts reflects all changes of this cart so far. */
  CompletionStage<Done> awaitProjection(String cartId) {
    return openCarts.awaitEventsOf("Cart|" + cartId, PATIENCE);
  }

  /** A command on its way to a node that dies is lost, so the caller retries. */
  private CompletionStage<Cart.Contents> ask(
      String cartId, akka.japi.function.Function<ActorRef<Cart.Contents>, Cart.Command> command) {
    return Patterns.retry(
        () -> ClusterSharding.get(system).entityRefFor(Cart.TYPE, cartId).ask(command, ATTEMPT),
        (int) PATIENCE.dividedBy(ATTEMPT),
        system.executionContext());
  }
}
