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

/**
 * Starts the sharded carts, a projection that tracks the open carts in a compacted topic, and an
 * outbox that publishes an order for each checkout. Create one instance on every node.
 */
public final class Shop {
  static final String ORDERS = "orders";
  static final String OPEN_CARTS = "open-carts";

  private static final Duration ASK_TIMEOUT = Duration.ofSeconds(1);
  private static final Duration TOTAL_TIMEOUT = Duration.ofSeconds(60);

  private final ActorSystem<?> system;
  private final JournalProjection openCarts;

  Shop(ActorSystem<?> system) {
    this.system = system;
    ClusterSharding.get(system)
        .init(Entity.of(Cart.TYPE, entity -> new Cart(entity.getEntityId())));
    ProducerSettings<String, String> producerSettings =
        ProducerSettings.create(
            Tidemark.get(system).client(), Serializer.string(), Serializer.string());

    // At least once is enough here: a repeated record of a compacted topic changes nothing.
    Producer<String, String> producer = Producer.create(producerSettings);
    openCarts =
        JournalProjection.<Cart.Event>start(
            system, OPEN_CARTS, "Cart", envelope -> producer.send(toOpenCartRecord(envelope)));

    // An order must not be repeated, so it goes through the outbox.
    Outbox.<Cart.Event, String, String>start(
        system, ORDERS, "Cart", producerSettings, Shop::toOrderRecords);
  }

  /** Returns a record with the item that changed, or a tombstone if the cart was checked out. */
  private static ProducerRecord<String, String> toOpenCartRecord(
      EventEnvelope<Cart.Event> envelope) {
    String item = envelope.event() instanceof Cart.QuantitySet set ? set.item() : null;
    return new ProducerRecord<>(OPEN_CARTS, envelope.persistenceId(), item);
  }

  private static List<ProducerRecord<String, String>> toOrderRecords(
      EventEnvelope<Cart.Event> envelope) {
    if (envelope.event() instanceof Cart.CheckedOut checkedOut) {
      String cart = envelope.persistenceId();
      return List.of(new ProducerRecord<>(ORDERS, cart, cart + " " + checkedOut.items()));
    }
    return List.of();
  }

  CompletionStage<Cart.Contents> setQuantity(String cartId, String item, int quantity) {
    return ask(cartId, replyTo -> new Cart.SetQuantity(item, quantity, replyTo));
  }

  CompletionStage<Cart.Contents> checkOut(String cartId) {
    return ask(cartId, Cart.CheckOut::new);
  }

  /** Completes when the topic of open carts reflects all changes of this cart so far. */
  CompletionStage<Done> awaitProjection(String cartId) {
    return openCarts.awaitEventsOf("Cart|" + cartId, TOTAL_TIMEOUT);
  }

  /** Retries after a timeout, because Akka loses commands that are sent to a crashed node. */
  private CompletionStage<Cart.Contents> ask(
      String cartId, akka.japi.function.Function<ActorRef<Cart.Contents>, Cart.Command> command) {
    return Patterns.retry(
        () -> ClusterSharding.get(system).entityRefFor(Cart.TYPE, cartId).ask(command, ASK_TIMEOUT),
        (int) TOTAL_TIMEOUT.dividedBy(ASK_TIMEOUT),
        system.executionContext());
  }
}
