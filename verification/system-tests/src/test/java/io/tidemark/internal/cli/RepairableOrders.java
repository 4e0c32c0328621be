package io.tidemark.internal.cli;

import akka.Done;
import io.tidemark.machines.Command;
import io.tidemark.machines.Effect;
import io.tidemark.machines.Effects;
import io.tidemark.machines.ExternalCall;
import io.tidemark.machines.MachineType;
import java.time.Duration;
import java.util.List;

/** A saga that reserves an item, charges the customer and ships, and compensates if it cannot. */
final class RepairableOrders {
  enum Status {
    NEW,
    RESERVING,
    CHARGING,
    SHIPPING,
    COMPLETED,
    CANCELLED
  }

  enum Outcome {
    ACCEPTED,
    NOT_SHIPPING
  }

  record Order(Status status, String address) {
    boolean isOpen() {
      return status != Status.COMPLETED && status != Status.CANCELLED;
    }
  }

  sealed interface Event {}

  record AddressSet(String address) implements Event {}

  record StatusChanged(Status status) implements Event {}

  record Place(String item, int quantity, String address) implements Command<Order, Done> {}

  record Remind() implements Command<Order, Done> {}

  record ChangeAddress(String address) implements Command<Order, Outcome> {}

  record Cancel() implements Command<Order, Outcome> {}

  record Reserve(String order, int quantity) implements Command<Integer, Done> {}

  record Charge(String order, int cents) implements ExternalCall<Done> {}

  record Ship(String order, String address) implements ExternalCall<Done> {}

  record Refund(String order) implements ExternalCall<Done> {}

  static final MachineType<Integer, Integer> STOCK =
      MachineType.<Integer, Integer>of("stock", 0)
          .onCommand(Reserve.class, RepairableOrders::reserve)
          .onEvent(Integer.class, Integer::sum);

  static final MachineType<Event, Order> ORDER =
      MachineType.<Event, Order>of("order", new Order(Status.NEW, ""))
          .onCommand(Place.class, RepairableOrders::place)
          .onCommand(Remind.class, (order, command, effects) -> effects.reply(Done.done()))
          .onResult(
              Reserve.class,
              (order, sent, done, effects) ->
                  effects
                      .persist(new StatusChanged(Status.CHARGING))
                      .call(new Charge(sent.order(), 4_200)))
          .onResult(
              Charge.class,
              (order, sent, done, effects) ->
                  effects
                      .persist(new StatusChanged(Status.SHIPPING))
                      .call("parcel", new Ship(sent.order(), order.address())))
          .onResult(Ship.class, (order, sent, done, effects) -> end(Status.COMPLETED, effects))
          .onFailure(
              Reserve.class, (order, sent, failure, effects) -> end(Status.CANCELLED, effects))
          .onFailure(Ship.class, (order, sent, failure, effects) -> refund(effects))
          .onCommand(ChangeAddress.class, RepairableOrders::changeAddress)
          .onCommand(Cancel.class, RepairableOrders::cancel)
          .withOperatorCommand(ChangeAddress.class)
          .withOperatorCommand(Cancel.class)
          .withList("open", Order::isOpen)
          .withList("cancelled", order -> order.status() == Status.CANCELLED)
          .withEventRetention(Duration.ofDays(7))
          .onEvent(AddressSet.class, (order, event) -> new Order(order.status(), event.address()))
          .onEvent(
              StatusChanged.class, (order, event) -> new Order(event.status(), order.address()));

  private RepairableOrders() {}

  private static Effect<Integer, Integer, Done> reserve(
      Integer reserved, Reserve command, Effects<Integer, Integer> effects) {
    if (command.quantity() < 0) {
      throw new IllegalArgumentException("negative quantity in " + command.order());
    }
    return effects.persist(command.quantity()).thenReply(after -> Done.done());
  }

  private static Effect<Event, Order, Done> place(
      Order order, Place command, Effects<Event, Order> effects) {
    return effects
        .persistAll(List.of(new AddressSet(command.address()), new StatusChanged(Status.RESERVING)))
        .send(STOCK, command.item(), new Reserve(effects.machineId(), command.quantity()))
        .startTimer("reminder", new Remind(), Duration.ofHours(2))
        .thenReply(after -> Done.done());
  }

  private static Effect<Event, Order, Outcome> changeAddress(
      Order order, ChangeAddress command, Effects<Event, Order> effects) {
    if (order.status() != Status.SHIPPING) {
      return effects.reply(Outcome.NOT_SHIPPING);
    }
    return effects
        .persist(new AddressSet(command.address()))
        .replaceCall("parcel", new Ship(effects.machineId(), command.address()))
        .thenReply(after -> Outcome.ACCEPTED);
  }

  private static Effect<Event, Order, Outcome> cancel(
      Order order, Cancel command, Effects<Event, Order> effects) {
    if (order.status() != Status.SHIPPING) {
      return effects.reply(Outcome.NOT_SHIPPING);
    }
    return refund(effects).cancelCall("parcel").thenReply(after -> Outcome.ACCEPTED);
  }

  private static Effect.Builder<Event, Order> refund(Effects<Event, Order> effects) {
    return end(Status.CANCELLED, effects).call(new Refund(effects.machineId()));
  }

  private static Effect.Builder<Event, Order> end(Status status, Effects<Event, Order> effects) {
    return effects.persist(new StatusChanged(status)).cancelTimer("reminder");
  }
}
