package io.tidemark.internal.cli;

import io.tidemark.machines.Command;
import io.tidemark.machines.ExternalCall;
import io.tidemark.machines.ExternalCalls;
import io.tidemark.machines.MachineType;
import io.tidemark.machines.Machines;
import java.net.ConnectException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Orders whose payment always fails. */
final class ShopOrders {
  record Place(String buyer, String show) implements Command<Order, Boolean> {}

  record Expire() implements Command<Order, Boolean> {}

  record Charge(String order, int cents) implements ExternalCall<Boolean> {}

  record Placed(String buyer, String show) {}

  record Order(String buyer, String show) {}

  static final MachineType<Placed, Order> TYPE =
      MachineType.<Placed, Order>of("order", new Order("", ""))
          .onCommand(
              Place.class,
              (order, it, effect) ->
                  effect
                      .persist(new Placed(it.buyer(), it.show()))
                      .startTimer("deadline", new Expire(), Duration.ofHours(1))
                      .call("card", new Charge(effect.machineId(), 4_200))
                      .thenReply(after -> true))
          .onResult(
              Charge.class, (order, sent, isPaid, effect) -> effect.none().cancelTimer("deadline"))
          .onFailure(Charge.class, (order, sent, failure, effect) -> effect.none())
          .onCommand(Expire.class, (order, it, effect) -> effect.reply(true))
          .onEvent(Placed.class, (order, it) -> new Order(it.buyer(), it.show()))
          .withPartitions(1);

  private ShopOrders() {}

  static void start(Machines machines) {
    machines.init(TYPE, ExternalCalls.on(Charge.class, ShopOrders::charge));
  }

  private static CompletionStage<Boolean> charge(Charge it) {
    return CompletableFuture.failedFuture(new ConnectException("the bank is closed"));
  }
}
