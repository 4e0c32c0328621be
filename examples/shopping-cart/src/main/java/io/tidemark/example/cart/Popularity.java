package io.tidemark.example.cart;

import akka.Done;
import io.tidemark.machines.Command;
import io.tidemark.machines.Effect;
import io.tidemark.machines.Effects;
import io.tidemark.machines.MachineType;
import io.tidemark.machines.Query;
import java.util.HashMap;
import java.util.Map;

/**
 * The read model: a state machine for each item, which sums the item's quantity over all carts.
 *
 * @param counted the sequence number of the last counted event of each cart that has had the item
 */
record Popularity(long quantity, Map<String, Long> counted) {
  record Adjust(int difference, String cart, long sequenceNr)
      implements Command<Popularity, Done> {}

  /** Empties the model of one item before a rebuild. */
  record Clear() implements Command<Popularity, Done> {}

  record GetQuantity() implements Query<Popularity, Long> {}

  sealed interface Event {}

  record Adjusted(int difference, String cart, long sequenceNr) implements Event {}

  record Cleared() implements Event {}

  private static final Popularity EMPTY = new Popularity(0, Map.of());

  static final MachineType<Event, Popularity> TYPE =
      MachineType.<Event, Popularity>of("popularity", EMPTY)
          .onCommand(Adjust.class, Popularity::adjust)
          .onCommand(Clear.class, Popularity::clear)
          .onQuery(GetQuantity.class, (popularity, query) -> popularity.quantity())
          .onEvent(Adjusted.class, Popularity::adjusted)
          .onEvent(Cleared.class, (popularity, event) -> EMPTY);

  private Effect<Event, Popularity, Done> adjust(
      Adjust command, Effects<Event, Popularity> effects) {
    if (command.sequenceNr() <= counted.getOrDefault(command.cart(), 0L)) {
      // The reader repeats this event, for example after a crash.
      return effects.reply(Done.done());
    }
    return effects
        .persist(new Adjusted(command.difference(), command.cart(), command.sequenceNr()))
        .thenReply(updated -> Done.done());
  }

  private Popularity adjusted(Adjusted event) {
    Map<String, Long> sequenceNrs = new HashMap<>(counted);
    sequenceNrs.put(event.cart(), event.sequenceNr());
    return new Popularity(quantity + event.difference(), Map.copyOf(sequenceNrs));
  }

  private Effect<Event, Popularity, Done> clear(Clear command, Effects<Event, Popularity> effects) {
    return effects.persist(new Cleared()).thenReply(updated -> Done.done());
  }
}
