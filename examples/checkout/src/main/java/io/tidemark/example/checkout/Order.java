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
          .onCommand(Place.class, (o, it, e) -> o.cart == null ? place(it, e) : e.reply(done()))
          .onResult(Stock.Reserve.class, (o, sent, ok, e) -> ok ? o.debit(e) : cancel(e))
          .onResult(Wallet.Debit.class, (o, sent, ok, e) -> ok ? o.charge(e) : o.release(e))
          .onResult(Payments.Charge.class, (o, sent, ok, e) -> ok ? o.pay(e) : o.refund(e))
          .onQuery(Get.class, (o, it) -> o.status)
          .onEvent(Placed.class, (o, it) -> new Order(it.cart, it.deadline, Status.OPEN))
          .onEvent(Ended.class, (o, it) -> new Order(o.cart, o.deadline, it.status))
          .withList("open", o -> o.status == Status.OPEN);

  static final MachineType<Event, Order> TYPE = STEPS.onCommand(Expire.class, Order::expire);

  static Effect<Event, Order, Done> place(Place it, Effects<Event, Order> e) {
    return e.persist(new Placed(it.cart, e.now().plus(it.limit)))
        .send(Stock.TYPE, it.cart.article, new Stock.Reserve(it.cart.pieces))
        .thenReply(after -> done());
  }

  Builder<Event, Order> debit(Effects<Event, Order> e) {
    return e.none().send(Wallet.TYPE, cart.buyer, new Wallet.Debit(cart.cents));
  }

  Builder<Event, Order> charge(Effects<Event, Order> e) {
    return e.none()
        .call("card", new Payments.Charge(e.machineId(), cart.card))
        .startTimerAt("deadline", new Expire(), deadline);
  }

  Builder<Event, Order> pay(Effects<Event, Order> e) {
    return e.persist(new Ended(Status.PAID))
        .send(Wallet.TYPE, cart.seller, new Wallet.Credit(cart.cents))
        .cancelTimer("deadline");
  }

  /** The same key ends the charge, so its result can no longer arrive. */
  Effect<Event, Order, Done> expire(Expire it, Effects<Event, Order> e) {
    return refund(e).call("card", new Payments.Annul(e.machineId())).thenReply(after -> done());
  }

  Builder<Event, Order> refund(Effects<Event, Order> e) {
    return release(e).send(Wallet.TYPE, cart.buyer, new Wallet.Credit(cart.cents));
  }

  Builder<Event, Order> release(Effects<Event, Order> e) {
    return cancel(e).send(Stock.TYPE, cart.article, new Stock.Supply(cart.pieces));
  }

  static Builder<Event, Order> cancel(Effects<Event, Order> e) {
    return e.persist(new Ended(Status.CANCELLED)).cancelTimer("deadline");
  }
}
