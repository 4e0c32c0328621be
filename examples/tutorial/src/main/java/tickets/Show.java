package tickets;

import io.tidemark.machine.Command;
import io.tidemark.machine.Effect;
import io.tidemark.machine.Effects;
import io.tidemark.machine.MachineType;
import org.pcollections.HashTreePMap;
import org.pcollections.PMap;

/** The seats of one show. A seat is sold once. */
final class Show {
  enum BuyResult {
    CONFIRMED,
    SEAT_TAKEN
  }

  record Buy(int seat, String customer) implements Command<Seats, BuyResult> {}

  record Sold(int seat, String customer) {}

  record Seats(PMap<Integer, String> owners) {}

  static final MachineType<Sold, Seats> TYPE =
      MachineType.<Sold, Seats>of("show", new Seats(HashTreePMap.empty()))
          .onCommand(Buy.class, Show::buy)
          .onEvent(Sold.class, Show::sold);

  /** Confirms the seat again to its owner, so that a customer can safely repeat a request. */
  private static Effect<Sold, Seats, BuyResult> buy(
      Seats seats, Buy command, Effects<Sold, Seats> effects) {
    String owner = seats.owners().get(command.seat());
    if (owner != null) {
      return effects.reply(
          owner.equals(command.customer()) ? BuyResult.CONFIRMED : BuyResult.SEAT_TAKEN);
    }
    return effects
        .persist(new Sold(command.seat(), command.customer()))
        .thenReply(updatedSeats -> BuyResult.CONFIRMED);
  }

  private static Seats sold(Seats seats, Sold sold) {
    return new Seats(seats.owners().plus(sold.seat(), sold.customer()));
  }
}
