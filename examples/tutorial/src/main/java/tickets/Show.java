package tickets;

import io.tidemark.machine.Command;
import io.tidemark.machine.Effect;
import io.tidemark.machine.Effects;
import io.tidemark.machine.MachineType;
import org.pcollections.HashTreePMap;
import org.pcollections.PMap;

/** The seats of one show. A seat is sold once. */
final class Show {
  record Buy(int seat, String customer) implements Command<Seats, Boolean> {}

  record Sold(int seat, String customer) {}

  record Seats(PMap<Integer, String> owners) {}

  static final MachineType<Sold, Seats> TYPE =
      MachineType.<Sold, Seats>of("show", new Seats(HashTreePMap.empty()))
          .onCommand(Buy.class, Show::buy)
          .onEvent(Sold.class, Show::sold);

  /** Replies whether the customer owns the seat now. */
  private static Effect<Sold, Seats, Boolean> buy(
      Seats seats, Buy buy, Effects<Sold, Seats> effect) {
    String owner = seats.owners().get(buy.seat());
    if (owner != null) {
      return effect.reply(owner.equals(buy.customer()));
    }
    return effect.persist(new Sold(buy.seat(), buy.customer())).thenReply(after -> true);
  }

  private static Seats sold(Seats seats, Sold sold) {
    return new Seats(seats.owners().plus(sold.seat(), sold.customer()));
  }
}
