package io.tidemark.example.cart;

import akka.Done;
import io.tidemark.machines.Command;
import io.tidemark.machines.Effect;
import io.tidemark.machines.Effects;
import io.tidemark.machines.MachineType;
import io.tidemark.machines.Query;

/** The read model: a state machine for each item, which sums the item's quantity over all carts. */
record Popularity(long quantity) {
  record Adjust(int difference) implements Command<Popularity, Done> {}

  record GetQuantity() implements Query<Popularity, Long> {}

  record Adjusted(int difference) {}

  static final MachineType<Adjusted, Popularity> TYPE =
      MachineType.<Adjusted, Popularity>of("popularity", new Popularity(0))
          .onCommand(Adjust.class, Popularity::adjust)
          .onQuery(GetQuantity.class, (popularity, query) -> popularity.quantity())
          .onEvent(Adjusted.class, Popularity::adjusted);

  private Effect<Adjusted, Popularity, Done> adjust(
      Adjust command, Effects<Adjusted, Popularity> effects) {
    return effects.persist(new Adjusted(command.difference())).thenReply(updated -> Done.done());
  }

  private Popularity adjusted(Adjusted event) {
    return new Popularity(quantity + event.difference());
  }
}
