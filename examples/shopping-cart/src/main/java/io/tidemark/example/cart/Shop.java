package io.tidemark.example.cart;

import akka.Done;
import akka.actor.typed.ActorRef;
import akka.actor.typed.ActorSystem;
import akka.cluster.sharding.typed.javadsl.ClusterSharding;
import akka.cluster.sharding.typed.javadsl.Entity;
import akka.pattern.Patterns;
import akka.persistence.query.typed.EventEnvelope;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.ProducerSettings;
import io.tidemark.cluster.Tidemark;
import io.tidemark.entities.JournalSharding;
import io.tidemark.entities.Outbox;
import io.tidemark.serialization.Serializer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionStage;

/**
 * Starts the sharded carts, a projection that sums the quantity of each item in all carts, and an
 * outbox that publishes an order for each checkout. Create one instance on every node.
 */
public final class Shop {
  static final String ORDERS = "orders";

  private static final Duration ASK_TIMEOUT = Duration.ofSeconds(1);
  private static final Duration TOTAL_TIMEOUT = Duration.ofSeconds(60);
  private static final int PROJECTION_RETRIES = 5;

  private final ActorSystem<?> system;
  private final PopularityProjection popularity;

  Shop(ActorSystem<?> system) {
    this.system = system;
    JournalSharding.init(system, Entity.of(Cart.TYPE, entity -> new Cart(entity.getEntityId())));
    popularity = new PopularityProjection(system);

    // An order must not be repeated, so it goes through the outbox.
    ProducerSettings<String, String> producerSettings =
        ProducerSettings.create(
            Tidemark.get(system).client(), Serializer.string(), Serializer.string());
    Outbox.<Cart.Event, String, String>start(
        system, ORDERS, "Cart", producerSettings, Shop::toOrderRecords);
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

  /** Returns the item's quantity in all carts, according to the read model. */
  CompletionStage<Long> quantityOf(String item) {
    return popularity.quantityOf(item);
  }

  /**
   * Returns a stage that completes when the read model reflects all changes of this cart so far. It
   * retries, because an instance of the projection does not respond while it is moving to another
   * node.
   */
  CompletionStage<Done> awaitProjection(String cartId) {
    return Patterns.retry(
        () -> popularity.awaitEventsOf("Cart|" + cartId, TOTAL_TIMEOUT),
        PROJECTION_RETRIES,
        system.executionContext());
  }

  /**
   * Sends a command to a cart and returns the reply. It retries after a timeout, because Akka loses
   * commands that are sent to a crashed node.
   */
  private CompletionStage<Cart.Contents> ask(
      String cartId, akka.japi.function.Function<ActorRef<Cart.Contents>, Cart.Command> command) {
    return Patterns.retry(
        () -> ClusterSharding.get(system).entityRefFor(Cart.TYPE, cartId).ask(command, ASK_TIMEOUT),
        (int) TOTAL_TIMEOUT.dividedBy(ASK_TIMEOUT),
        system.executionContext());
  }
}
