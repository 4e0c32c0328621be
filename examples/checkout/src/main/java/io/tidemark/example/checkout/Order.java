package io.tidemark.example.checkout;

import io.tidemark.example.checkout.PaymentGateway.CancelCharge;
import io.tidemark.example.checkout.PaymentGateway.Charge;
import io.tidemark.example.checkout.PaymentGateway.ChargeResult;
import io.tidemark.machines.Command;
import io.tidemark.machines.Effect;
import io.tidemark.machines.Effects;
import io.tidemark.machines.ExternalCalls;
import io.tidemark.machines.MachineType;
import io.tidemark.machines.Query;
import io.tidemark.machines.RequestFailure;
import io.tidemark.machines.RetryPolicy;
import java.time.Duration;
import java.time.Instant;

/**
 * A saga that reserves the stock, debits the price from the buyer's wallet, charges the postage to
 * a card, and credits the seller.
 *
 * <p>No transaction covers these steps, so the result of each step starts the next. If a step is
 * refused, or the charge fails or misses the deadline, the order compensates the earlier steps.
 *
 * <p>Invariant: once the compensations have run, a cancelled order holds no stock and no money.
 *
 * @param cart what was ordered, or null until the order is placed
 * @param deadline when to stop waiting for the card's charge, or null until the order is placed
 */
record Order(Cart cart, Instant deadline, Status status) {
  private static final String CHARGE_CALL = "charge";
  private static final String DEADLINE_TIMER = "deadline";

  enum Status {
    NEW,
    OPEN,
    PAID,
    CANCELLED
  }

  record Cart(
      String article,
      int quantity,
      String buyer,
      String seller,
      long priceCents,
      String cardToken) {
    Cart {
      if (quantity < 1 || priceCents < 0) {
        throw new IllegalArgumentException(
            "A cart needs a positive quantity and a price of at least 0, but has %s and %s."
                .formatted(quantity, priceCents));
      }
    }
  }

  /** Starts the saga. Repeating this command only returns the current status. */
  record Place(Cart cart, Duration timeLimit) implements Command<Order, Status> {}

  /** Sent only by the deadline's timer, which exists only while the charge is pending. */
  record Expire() implements Command<Order, Status> {}

  record GetStatus() implements Query<Order, Status> {}

  sealed interface Event {}

  record Placed(Cart cart, Instant deadline) implements Event {}

  record Ended(Status status) implements Event {}

  static final MachineType<Event, Order> TYPE =
      MachineType.<Event, Order>of("order", new Order(null, null, Status.NEW))
          .onCommand(Place.class, Order::place)
          .onCommand(Expire.class, Order::expire)
          .onResult(Stock.Reserve.class, Order::onReserveResult)
          .onResult(Wallet.Debit.class, Order::onDebitResult)
          .onResult(Charge.class, Order::onChargeResult)
          .onFailure(Charge.class, Order::onChargeFailure)
          .onQuery(GetStatus.class, (order, query) -> order.status())
          .onEvent(Placed.class, Order::placed)
          .onEvent(Ended.class, Order::ended)
          .withList("open", order -> order.status == Status.OPEN);

  /**
   * Binds the order's external calls to the payment gateway. A charge is attempted at most three
   * times, but its cancellation is retried until it succeeds.
   */
  static ExternalCalls calls(PaymentGateway gateway) {
    RetryPolicy chargePolicy =
        RetryPolicy.defaults().withTimeout(Duration.ofSeconds(25)).withMaxAttempts(3);
    return ExternalCalls.on(Charge.class, chargePolicy, gateway::charge)
        .on(CancelCharge.class, gateway::cancelCharge);
  }

  private Effect<Event, Order, Status> place(Place command, Effects<Event, Order> effects) {
    if (status != Status.NEW) {
      return effects.reply(status);
    }
    Cart ordered = command.cart();
    return effects
        .persist(new Placed(ordered, effects.now().plus(command.timeLimit())))
        .send(Stock.TYPE, ordered.article(), new Stock.Reserve(ordered.quantity()))
        .thenReply(Order::status);
  }

  private Effect.Builder<Event, Order> onReserveResult(
      Stock.Reserve request, Stock.ReserveResult result, Effects<Event, Order> effects) {
    return switch (result) {
      case RESERVED -> debitBuyer(effects);
      case OUT_OF_STOCK -> cancel(effects);
    };
  }

  private Effect.Builder<Event, Order> onDebitResult(
      Wallet.Debit request, Wallet.DebitResult result, Effects<Event, Order> effects) {
    return switch (result) {
      case DEBITED -> chargeCard(effects);
      case INSUFFICIENT_FUNDS -> cancelAndRestock(effects);
    };
  }

  private Effect.Builder<Event, Order> onChargeResult(
      Charge request, ChargeResult result, Effects<Event, Order> effects) {
    return switch (result) {
      case CHARGED -> creditSeller(effects);
      case DECLINED -> cancelRestockAndRefund(effects);
    };
  }

  /**
   * Cancels the order after all attempts to charge the card have failed. It also cancels the
   * charge, because the gateway may have charged the card despite the errors.
   */
  private Effect.Builder<Event, Order> onChargeFailure(
      Charge request, RequestFailure failure, Effects<Event, Order> effects) {
    return cancelRestockAndRefund(effects).call(new CancelCharge(request.orderId()));
  }

  /**
   * Cancels the order when its deadline has passed. A cancellation replaces the pending charge, so
   * that a late result cannot complete the cancelled order.
   */
  private Effect<Event, Order, Status> expire(Expire command, Effects<Event, Order> effects) {
    return cancelRestockAndRefund(effects)
        .replaceCall(CHARGE_CALL, new CancelCharge(effects.machineId()))
        .thenReply(Order::status);
  }

  private Effect.Builder<Event, Order> debitBuyer(Effects<Event, Order> effects) {
    return effects.none().send(Wallet.TYPE, cart.buyer(), new Wallet.Debit(cart.priceCents()));
  }

  /**
   * Starts the external call that charges the card, and the timer for the order's deadline. The
   * call has a key only because {@link #expire} must be able to replace it.
   */
  private Effect.Builder<Event, Order> chargeCard(Effects<Event, Order> effects) {
    return effects
        .none()
        .call(CHARGE_CALL, new Charge(effects.machineId(), cart.cardToken()))
        .startTimerAt(DEADLINE_TIMER, new Expire(), deadline);
  }

  private Effect.Builder<Event, Order> creditSeller(Effects<Event, Order> effects) {
    return effects
        .persist(new Ended(Status.PAID))
        .send(Wallet.TYPE, cart.seller(), new Wallet.Credit(cart.priceCents()))
        .cancelTimer(DEADLINE_TIMER);
  }

  private Effect.Builder<Event, Order> cancelRestockAndRefund(Effects<Event, Order> effects) {
    return cancelAndRestock(effects)
        .send(Wallet.TYPE, cart.buyer(), new Wallet.Credit(cart.priceCents()))
        .cancelTimer(DEADLINE_TIMER);
  }

  private Effect.Builder<Event, Order> cancelAndRestock(Effects<Event, Order> effects) {
    return cancel(effects).send(Stock.TYPE, cart.article(), new Stock.Restock(cart.quantity()));
  }

  private Effect.Builder<Event, Order> cancel(Effects<Event, Order> effects) {
    return effects.persist(new Ended(Status.CANCELLED));
  }

  private Order placed(Placed event) {
    return new Order(event.cart(), event.deadline(), Status.OPEN);
  }

  private Order ended(Ended event) {
    return new Order(cart, deadline, event.status());
  }
}
