package io.tidemark.example.seats;

import io.tidemark.machine.Command;
import io.tidemark.machine.MachineType;
import io.tidemark.machine.Query;
import java.time.Duration;
import org.pcollections.HashTreePMap;
import org.pcollections.PMap;

/** The seats of one show. A seat is free, held or sold. */
final class Show {
  record Booking(String customer, boolean paid) {}

  record Seats(PMap<Integer, Booking> taken) {}

  record Hold(int seat, String customer) implements Command<Boolean> {}

  record Pay(int seat, String customer) implements Command<Boolean> {}

  record Expire(int seat) implements Command<Boolean> {}

  record GetSeats() implements Query<Seats> {}

  sealed interface Event {}

  record Held(int seat, String customer) implements Event {}

  record Sold(int seat, String customer) implements Event {}

  record Freed(int seat) implements Event {}

  private Show() {}

  static MachineType<Event, Seats> type(Duration holdTime) {
    return MachineType.<Event, Seats>of("show", new Seats(HashTreePMap.empty()))
        .onCommand(
            Hold.class,
            (seats, hold, effect) ->
                seats.taken().containsKey(hold.seat())
                    ? effect.reply(false)
                    : effect
                        .persist(new Held(hold.seat(), hold.customer()))
                        .startTimer("seat-" + hold.seat(), new Expire(hold.seat()), holdTime)
                        .thenReply(after -> true))
        .onCommand(
            Pay.class,
            (seats, pay, effect) ->
                !new Booking(pay.customer(), false).equals(seats.taken().get(pay.seat()))
                    ? effect.reply(false)
                    : effect
                        .persist(new Sold(pay.seat(), pay.customer()))
                        .cancelTimer("seat-" + pay.seat())
                        .thenReply(after -> true))
        .onCommand(
            Expire.class,
            (seats, expire, effect) ->
                effect.persist(new Freed(expire.seat())).thenReply(after -> true))
        .onQuery(GetSeats.class, (seats, get) -> seats)
        .onEvent(Held.class, (seats, held) -> book(seats, held.seat(), held.customer(), false))
        .onEvent(Sold.class, (seats, sold) -> book(seats, sold.seat(), sold.customer(), true))
        .onEvent(Freed.class, (seats, freed) -> new Seats(seats.taken().minus(freed.seat())))
        .withPartitions(1);
  }

  private static Seats book(Seats seats, int seat, String customer, boolean paid) {
    return new Seats(seats.taken().plus(seat, new Booking(customer, paid)));
  }
}
