package tickets;

import akka.Done;
import io.tidemark.machines.Command;
import io.tidemark.machines.Effect;
import io.tidemark.machines.Effects;
import io.tidemark.machines.MachineType;
import java.time.Duration;
import org.pcollections.HashTreePMap;
import org.pcollections.PMap;

/** The seats of one show. A seat is sold once, and can be reserved for a while before that. */
final class Show {
  static final Duration RESERVATION_TIME = Duration.ofMinutes(10);

  enum Result {
    CONFIRMED,
    SEAT_TAKEN
  }

  record Buy(int seat, String customer) implements Command<Seats, Result> {}

  record Reserve(int seat, String customer) implements Command<Seats, Result> {}

  record Expire(int seat) implements Command<Seats, Done> {}

  sealed interface Event {}

  record Sold(int seat, String customer) implements Event {}

  record Reserved(int seat, String customer) implements Event {}

  record Expired(int seat) implements Event {}

  record Seats(PMap<Integer, String> owners, PMap<Integer, String> reservations) {}

  static final MachineType<Event, Seats> TYPE =
      MachineType.<Event, Seats>of("show", new Seats(HashTreePMap.empty(), HashTreePMap.empty()))
          .onCommand(Buy.class, Show::buy)
          .onCommand(Reserve.class, Show::reserve)
          .onCommand(Expire.class, Show::expire)
          .onEvent(Sold.class, Show::sold)
          .onEvent(Reserved.class, Show::reserved)
          .onEvent(Expired.class, Show::expired);

  /** Confirms the seat again to its owner, so that a customer can safely repeat a request. */
  private static Effect<Event, Seats, Result> buy(
      Seats seats, Buy command, Effects<Event, Seats> effects) {
    String owner = seats.owners().get(command.seat());
    if (owner != null) {
      return effects.reply(owner.equals(command.customer()) ? Result.CONFIRMED : Result.SEAT_TAKEN);
    }
    String reservedBy = seats.reservations().get(command.seat());
    if (reservedBy != null && !reservedBy.equals(command.customer())) {
      return effects.reply(Result.SEAT_TAKEN);
    }
    return effects
        .persist(new Sold(command.seat(), command.customer()))
        .cancelTimer("seat-" + command.seat())
        .thenReply(updatedSeats -> Result.CONFIRMED);
  }

  private static Effect<Event, Seats, Result> reserve(
      Seats seats, Reserve command, Effects<Event, Seats> effects) {
    String holder =
        seats.owners().getOrDefault(command.seat(), seats.reservations().get(command.seat()));
    if (holder != null) {
      return effects.reply(
          holder.equals(command.customer()) ? Result.CONFIRMED : Result.SEAT_TAKEN);
    }
    return effects
        .persist(new Reserved(command.seat(), command.customer()))
        .startTimer("seat-" + command.seat(), new Expire(command.seat()), RESERVATION_TIME)
        .thenReply(updatedSeats -> Result.CONFIRMED);
  }

  private static Effect<Event, Seats, Done> expire(
      Seats seats, Expire command, Effects<Event, Seats> effects) {
    return effects.persist(new Expired(command.seat())).thenReply(updatedSeats -> Done.done());
  }

  private static Seats sold(Seats seats, Sold sold) {
    return new Seats(
        seats.owners().plus(sold.seat(), sold.customer()), seats.reservations().minus(sold.seat()));
  }

  private static Seats reserved(Seats seats, Reserved reserved) {
    return new Seats(
        seats.owners(), seats.reservations().plus(reserved.seat(), reserved.customer()));
  }

  private static Seats expired(Seats seats, Expired expired) {
    return new Seats(seats.owners(), seats.reservations().minus(expired.seat()));
  }
}
