package io.tidemark.example.cart;

import akka.actor.typed.ActorRef;
import akka.cluster.sharding.typed.javadsl.EntityTypeKey;
import akka.persistence.typed.PersistenceId;
import akka.persistence.typed.javadsl.CommandHandler;
import akka.persistence.typed.javadsl.Effect;
import akka.persistence.typed.javadsl.EventHandler;
import akka.persistence.typed.javadsl.EventSourcedBehavior;
import java.util.Map;
import java.util.TreeMap;

/**
 * An ordinary event-sourced entity: nothing in it names Tidemark. Each command is safe to repeat.
 */
public final class Cart extends EventSourcedBehavior<Cart.Command, Cart.Event, Cart.Contents> {
  public static final EntityTypeKey<Command> TYPE = EntityTypeKey.create(Command.class, "Cart");

  /** shop.conf binds it to Akka's serializer for JSON. */
  public interface Json {}

  public sealed interface Command extends Json {}

  public record SetQuantity(String item, int quantity, ActorRef<Contents> replyTo)
      implements Command {}

  public record CheckOut(ActorRef<Contents> replyTo) implements Command {}

  public sealed interface Event extends Json {}

  public record QuantitySet(String item, int quantity) implements Event {}

  public record CheckedOut(Map<String, Integer> items) implements Event {}

  public record Contents(Map<String, Integer> items, boolean checkedOut) implements Json {}

  Cart(String cartId) {
    super(PersistenceId.of(TYPE.name(), cartId));
  }

  @Override
  public Contents emptyState() {
    return new Contents(Map.of(), false);
  }

  @Override
  public CommandHandler<Command, Event, Contents> commandHandler() {
    return newCommandHandlerBuilder()
        .forAnyState()
        .onCommand(
            SetQuantity.class,
            (cart, it) -> change(cart, new QuantitySet(it.item(), it.quantity()), it.replyTo()))
        .onCommand(
            CheckOut.class, (cart, it) -> change(cart, new CheckedOut(cart.items()), it.replyTo()))
        .build();
  }

  private Effect<Event, Contents> change(Contents cart, Event event, ActorRef<Contents> replyTo) {
    return cart.checkedOut()
        ? Effect().reply(replyTo, cart)
        : Effect().persist(event).thenReply(replyTo, changed -> changed);
  }

  @Override
  public EventHandler<Contents, Event> eventHandler() {
    return (cart, event) -> {
      Map<String, Integer> items = new TreeMap<>(cart.items());
      if (event instanceof QuantitySet it) {
        items.put(it.item(), it.quantity());
      }
      return new Contents(items, event instanceof CheckedOut);
    };
  }
}
