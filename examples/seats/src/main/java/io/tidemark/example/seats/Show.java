package io.tidemark.example.seats;

import akka.Done;
import io.tidemark.machine.Command;
import io.tidemark.machine.Effect;
import io.tidemark.machine.Effects;
import io.tidemark.machine.MachineType;
import io.tidemark.machine.Query;
import java.time.Duration;
import org.pcollections.HashTreePMap;
import org.pcollections.PMap;

/**
 * A state machine for the seats of one show. A customer first holds a seat, and must pay before a
 * timer frees the seat again.
 *
 * <p>Invariant: a sold seat stays with its customer, because the payment and the cancellation of
 * the timer are committed together.
 */
final class Show {
  record Booking(String customer, boolean paid) {}

  record Seats(PMap<Integer, Booking> taken) {}

  enum HoldResult {
    HELD,
    SEAT_TAKEN
  }

  enum PayResult {
    PAID,
    NOT_HELD
  }

  record Hold(int seat, String customer) implements Command<Seats, HoldResult> {}

  record Pay(int seat, String customer) implements Command<Seats, PayResult> {}

  /** Sent only by the timer of an unpaid hold. */
  record Expire(int seat) implements Command<Seats, Done> {}

  record GetSeats() implements Query<Seats, Seats> {}

  sealed interface Event {}

  record Booked(int seat, Booking booking) implements Event {}

  record Freed(int seat) implements Event {}

  private Show() {}

  static MachineType<Event, Seats> type(Duration holdTime) {
    return MachineType.<Event, Seats>of("show", new Seats(HashTreePMap.empty()))
        .onCommand(Hold.class, (seats, command, effects) -> hold(seats, command, holdTime, effects))
        .onCommand(Pay.class, Show::pay)
        .onCommand(Expire.class, Show::expire)
        .onQuery(GetSeats.class, (seats, query) -> seats)
        .onEvent(Booked.class, Show::booked)
        .onEvent(Freed.class, Show::freed)
        .withPartitions(1);
  }

  private static Effect<Event, Seats, HoldResult> hold(
      Seats seats, Hold command, Duration holdTime, Effects<Event, Seats> effects) {
    if (seats.taken().containsKey(command.seat())) {
      return effects.reply(HoldResult.SEAT_TAKEN);
    }
    return effects
        .persist(new Booked(command.seat(), new Booking(command.customer(), false)))
        .startTimer(timerKey(command.seat()), new Expire(command.seat()), holdTime)
        .thenReply(updatedSeats -> HoldResult.HELD);
  }

  private static Effect<Event, Seats, PayResult> pay(
      Seats seats, Pay command, Effects<Event, Seats> effects) {
    Booking booking = seats.taken().get(command.seat());
    if (booking == null || booking.paid() || !booking.customer().equals(command.customer())) {
      return effects.reply(PayResult.NOT_HELD);
    }
    return effects
        .persist(new Booked(command.seat(), new Booking(command.customer(), true)))
        .cancelTimer(timerKey(command.seat()))
        .thenReply(updatedSeats -> PayResult.PAID);
  }

  private static Effect<Event, Seats, Done> expire(
      Seats seats, Expire command, Effects<Event, Seats> effects) {
    return effects.persist(new Freed(command.seat())).thenReply(updatedSeats -> Done.done());
  }

  private static Seats booked(Seats seats, Booked event) {
    return new Seats(seats.taken().plus(event.seat(), event.booking()));
  }

  private static Seats freed(Seats seats, Freed event) {
    return new Seats(seats.taken().minus(event.seat()));
  }

  private static String timerKey(int seat) {
    return "seat-" + seat;
  }
}
