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

  record Hold(int seat, String customer) implements Command<Seats, Boolean> {}

  record Pay(int seat, String customer) implements Command<Seats, Boolean> {}

  record Expire(int seat) implements Command<Seats, Boolean> {}

  record GetSeats() implements Query<Seats, Seats> {}

  sealed interface Event {}

  record Booked(int seat, Booking booking) implements Event {}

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
                        .persist(new Booked(hold.seat(), new Booking(hold.customer(), false)))
                        .startTimer("seat-" + hold.seat(), new Expire(hold.seat()), holdTime)
                        .thenReply(after -> true))
        .onCommand(
            Pay.class,
            (seats, pay, effect) ->
                !new Booking(pay.customer(), false).equals(seats.taken().get(pay.seat()))
                    ? effect.reply(false)
                    : effect
                        .persist(new Booked(pay.seat(), new Booking(pay.customer(), true)))
                        .cancelTimer("seat-" + pay.seat())
                        .thenReply(after -> true))
        .onCommand(
            Expire.class,
            (seats, it, effect) -> effect.persist(new Freed(it.seat())).thenReply(after -> true))
        .onQuery(GetSeats.class, (seats, get) -> seats)
        .onEvent(Booked.class, (old, it) -> new Seats(old.taken().plus(it.seat(), it.booking())))
        .onEvent(Freed.class, (old, it) -> new Seats(old.taken().minus(it.seat())))
        .withPartitions(1);
  }
}
