package io.tidemark.example.checkout;

import static akka.Done.done;

import akka.Done;
import io.tidemark.machine.Command;
import io.tidemark.machine.Effect;
import io.tidemark.machine.Effect.Builder;
import io.tidemark.machine.Effects;
import io.tidemark.machine.MachineType;
import io.tidemark.machine.Query;
import java.time.Duration;
import java.time.Instant;

/**
 * An order reserves the stock, debits the buyer, charges the postage to a card, and credits the
 * seller. A refusal or the deadline undoes the earlier steps.
 */
record Order(Cart cart, Instant deadline, Status status) {
  enum Status {
    NONE,
    OPEN,
    PAID,
    CANCELLED
  }

  record Cart(String article, int pieces, String buyer, String seller, long cents, String card) {}

  record Place(Cart cart, Duration limit) implements Command<Order, Done> {}

  record Expire() implements Command<Order, Done> {}

  record Get() implements Query<Order, Status> {}

  sealed interface Event {}

  record Placed(Cart cart, Instant deadline) implements Event {}

  record Ended(Status status) implements Event {}

  /** Without the deadline's handler, so that a test can plant a bug there. */
  static final MachineType<Event, Order> STEPS =
      MachineType.<Event, Order>of("order", new Order(null, null, Status.NONE))
          .onCommand(
              Place.class,
              (order, it, effects) ->
                  order.cart == null ? place(it, effects) : effects.reply(done()))
          .onResult(
              Stock.Reserve.class,
              (order, sent, ok, effects) -> ok ? order.debit(effects) : cancel(effects))
          .onResult(
              Wallet.Debit.class,
              (order, sent, ok, effects) -> ok ? order.charge(effects) : order.release(effects))
          .onResult(
              Payments.Charge.class,
              (order, sent, ok, effects) -> ok ? order.pay(effects) : order.refund(effects))
          .onFailure(Payments.Charge.class, (order, sent, failure, effects) -> order.annul(effects))
          .onQuery(Get.class, (order, it) -> order.status)
          .onEvent(Placed.class, (order, it) -> new Order(it.cart, it.deadline, Status.OPEN))
          .onEvent(Ended.class, (order, it) -> new Order(order.cart, order.deadline, it.status))
          .withList("open", order -> order.status == Status.OPEN);

  static final MachineType<Event, Order> TYPE = STEPS.onCommand(Expire.class, Order::expire);

  static Effect<Event, Order, Done> place(Place command, Effects<Event, Order> effects) {
    return effects
        .persist(new Placed(command.cart, effects.now().plus(command.limit)))
        .send(Stock.TYPE, command.cart.article, new Stock.Reserve(command.cart.pieces))
        .thenReply(after -> done());
  }

  Builder<Event, Order> debit(Effects<Event, Order> effects) {
    return effects.none().send(Wallet.TYPE, cart.buyer, new Wallet.Debit(cart.cents));
  }

  Builder<Event, Order> charge(Effects<Event, Order> effects) {
    return effects
        .none()
        .call("card", new Payments.Charge(effects.machineId(), cart.card))
        .startTimerAt("deadline", new Expire(), deadline);
  }

  Builder<Event, Order> pay(Effects<Event, Order> effects) {
    return effects
        .persist(new Ended(Status.PAID))
        .send(Wallet.TYPE, cart.seller, new Wallet.Credit(cart.cents))
        .cancelTimer("deadline");
  }

  Effect<Event, Order, Done> expire(Expire it, Effects<Event, Order> effects) {
    return annul(effects).thenReply(after -> done());
  }

  /** The card may or may not have been charged. Replacing the charge also drops its result. */
  Builder<Event, Order> annul(Effects<Event, Order> effects) {
    return refund(effects).replaceCall("card", new Payments.Annul(effects.machineId()));
  }

  Builder<Event, Order> refund(Effects<Event, Order> effects) {
    return release(effects).send(Wallet.TYPE, cart.buyer, new Wallet.Credit(cart.cents));
  }

  Builder<Event, Order> release(Effects<Event, Order> effects) {
    return cancel(effects).send(Stock.TYPE, cart.article, new Stock.Supply(cart.pieces));
  }

  static Builder<Event, Order> cancel(Effects<Event, Order> effects) {
    return effects.persist(new Ended(Status.CANCELLED)).cancelTimer("deadline");
  }
}
