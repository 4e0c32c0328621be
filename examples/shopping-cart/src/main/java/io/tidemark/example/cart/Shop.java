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
import io.tidemark.entities.JournalSharding;
import io.tidemark.serialization.Serializer;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Starts the sharded carts, a reader that sums the quantity of each item in all carts, and a reader
 * that publishes an order for each checkout. Create one instance on every node.
 */
public final class Shop {
  static final String ORDERS = "orders";

  private static final Duration ASK_TIMEOUT = Duration.ofSeconds(1);
  private static final Duration TOTAL_TIMEOUT = Duration.ofSeconds(60);

  private final ActorSystem<?> system;
  private final PopularityModel popularity;
  private final Producer<String, String> producer;

  Shop(ActorSystem<?> system) {
    this.system = system;
    JournalSharding.init(system, Entity.of(Cart.TYPE, entity -> new Cart(entity.getEntityId())));
    popularity = new PopularityModel(system);
    producer =
        Producer.create(
            ProducerSettings.create(
                Tidemark.get(system).client(), Serializer.string(), Serializer.string()));
    new EventReader<Cart.Event>(system, "popularity", "Cart", popularity::update).start();
    new EventReader<Cart.Event>(system, ORDERS, "Cart", this::publishOrder).start();
  }

  /** Publishes a checkout at least once. Consumers recognize a repeated order by its cart's ID. */
  private CompletionStage<Done> publishOrder(EventEnvelope<Cart.Event> envelope) {
    if (!(envelope.event() instanceof Cart.CheckedOut checkedOut)) {
      return CompletableFuture.completedFuture(Done.done());
    }
    String cart = envelope.persistenceId();
    return producer
        .send(new ProducerRecord<>(ORDERS, cart, cart + " " + checkedOut.items()))
        .thenApply(metadata -> Done.done());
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
