package io.tidemark.internal.cli;

import akka.Done;
import io.tidemark.machines.Command;
import io.tidemark.machines.Effect;
import io.tidemark.machines.Effects;
import io.tidemark.machines.MachineType;
import java.time.Duration;

/** Orders whose timer fails, and is therefore parked, unless they are for the show "hamlet". */
final class ShopOrders {
  record Place(String buyer, String show) implements Command<Order, Done> {}

  record Confirm() implements Command<Order, Done> {}

  record Placed(String buyer, String show) {}

  record Order(String buyer, String show) {}

  static final MachineType<Placed, Order> TYPE =
      MachineType.<Placed, Order>of("order", new Order("", ""))
          .onCommand(Place.class, ShopOrders::place)
          .onCommand(Confirm.class, ShopOrders::confirm)
          .onEvent(Placed.class, (order, event) -> new Order(event.buyer(), event.show()))
          .withPartitions(3);

  private ShopOrders() {}

  private static Effect<Placed, Order, Done> place(
      Order order, Place command, Effects<Placed, Order> effects) {
    return effects
        .persist(new Placed(command.buyer(), command.show()))
        .startTimer("confirmation", new Confirm(), Duration.ZERO)
        .thenReply(after -> Done.done());
  }

  private static Effect<Placed, Order, Done> confirm(
      Order order, Confirm command, Effects<Placed, Order> effects) {
    if (!order.show().equals("hamlet")) {
      throw new IllegalStateException("no price for the show " + order.show());
    }
    return effects.reply(Done.done());
  }
}
