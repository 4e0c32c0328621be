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
 * A shopping cart as an event-sourced entity that uses only Akka's API. Its commands are
 * idempotent, because callers retry them after a timeout.
 */
public final class Cart extends EventSourcedBehavior<Cart.Command, Cart.Event, Cart.Contents> {
  public static final EntityTypeKey<Command> TYPE = EntityTypeKey.create(Command.class, "Cart");

  /** Marks the classes that {@code shop.conf} binds to the JSON serializer. */
  public interface Json {}

  public sealed interface Command extends Json {}

  public record SetQuantity(String item, int quantity, ActorRef<Contents> replyTo)
      implements Command {}

  public record CheckOut(ActorRef<Contents> replyTo) implements Command {}

  public sealed interface Event extends Json {}

  public record QuantitySet(String item, int quantity, int previousQuantity) implements Event {}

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
        .onCommand(SetQuantity.class, this::setQuantity)
        .onCommand(CheckOut.class, this::checkOut)
        .build();
  }

  private Effect<Event, Contents> setQuantity(Contents cart, SetQuantity command) {
    int previous = cart.items().getOrDefault(command.item(), 0);
    return persistIfOpen(
        cart, new QuantitySet(command.item(), command.quantity(), previous), command.replyTo());
  }

  private Effect<Event, Contents> checkOut(Contents cart, CheckOut command) {
    return persistIfOpen(cart, new CheckedOut(cart.items()), command.replyTo());
  }

  private Effect<Event, Contents> persistIfOpen(
      Contents cart, Event event, ActorRef<Contents> replyTo) {
    if (cart.checkedOut()) {
      return Effect().reply(replyTo, cart);
    }
    return Effect().persist(event).thenReply(replyTo, updatedCart -> updatedCart);
  }

  @Override
  public EventHandler<Contents, Event> eventHandler() {
    return newEventHandlerBuilder()
        .forAnyState()
        .onEvent(QuantitySet.class, Cart::quantitySet)
        .onEvent(CheckedOut.class, Cart::checkedOut)
        .build();
  }

  private static Contents quantitySet(Contents cart, QuantitySet event) {
    Map<String, Integer> items = new TreeMap<>(cart.items());
    items.put(event.item(), event.quantity());
    return new Contents(items, cart.checkedOut());
  }

  private static Contents checkedOut(Contents cart, CheckedOut event) {
    return new Contents(event.items(), true);
  }
}
